package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Any role can put such text into the name of a database, a role or a table. */
class ControlCharactersTest {
  private static final String NAME = "a\033[2J\233b\nc\td\re";

  private static Invoked run(String command) throws IOException {
    var name = new ObjectMapper().writeValueAsString(NAME);
    var cluster =
        """
        {"scope": "main", "members": [{"name": "db1", "role": "leader", "state": %s, "api_url": "http://AGENT/patroni"}]}
        """
            .formatted(name);
    try (var agent =
        RecordedAgent.start(
            Map.of(
                "/cluster",
                cluster,
                "POST /reload",
                "500 " + NAME,
                "POST /certificates",
                "412 " + NAME))) {
      return Invoked.run(
          Stream.concat(Stream.of(command.split(" ")), Stream.of("--url", agent.url()))
              .toArray(String[]::new));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "list",
        "list -f tsv",
        "list -f json",
        "topology",
        "reload db1 --force",
        "certificate list"
      })
  void noneReachesTheTerminal(String command) throws IOException {
    var invoked = run(command);

    assertThat(invoked.out() + invoked.err()).contains("[2J").doesNotContain("\033", "\233", "\r");
  }

  @Test
  void aRowStaysOneLineAndJsonKeepsTheValue() throws IOException {
    assertThat(run("list -f tsv").out().lines().map(it -> it.split("\t", -1).length))
        .hasSize(2)
        .satisfies(it -> assertThat(it.getLast()).isEqualTo(it.getFirst()));
    assertThat(run("list").out().lines().map(String::length).distinct()).hasSize(1);
    assertThat(new ObjectMapper().readTree(run("list -f json").out()).findValuesAsText("State"))
        .containsExactly(NAME);
  }
}
