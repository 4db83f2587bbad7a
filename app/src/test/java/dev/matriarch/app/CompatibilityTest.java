package dev.matriarch.app;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.event.EventLog;
import dev.matriarch.app.client.Dialect;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.http.control.ControlApi;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.exchange.Identity;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks the manual's tables of Patroni endpoints and commands against the program. */
final class CompatibilityTest {
  private static final Path PAGE = Path.of("../docs/migration/compatibility.md");
  private static final Pattern CALL =
      Pattern.compile("(?m)^\\| `(POST|PUT|PATCH|DELETE) (/\\w+)` \\| (\\S+) \\|");
  private static final Pattern COMMAND =
      Pattern.compile("(?m)^\\| `([a-z-]+)` \\| (yes|differs|no) \\|([^|]*)\\|[^|]*\\|$");
  private static final Pattern OPTION = Pattern.compile("`(-[^`]+)`");

  private static List<MatchResult> rows(Pattern pattern) throws IOException {
    return pattern.matcher(Files.readString(PAGE)).results().toList();
  }

  @Test
  void ordersAreTakenAsTheManualSays() throws IOException {
    var api =
        new ControlApi(
            new AgentAccess(
                new Identity("test", "main", new NodeId("db1")),
                Optional::empty,
                () -> Duration.ZERO,
                () -> CompletableFuture.completedFuture(Optional.empty()),
                () -> DynamicSettingsReader.read(Map.of()).settings(),
                request -> CompletableFuture.failedFuture(new AssertionError(request)),
                () -> {},
                () -> CompletableFuture.completedStage(OperatorAnswer.notPossible("no launcher")),
                Optional.empty(),
                Map::of,
                () -> CompletableFuture.completedStage(Answer.text(501, "no host checks")),
                _ -> CompletableFuture.completedFuture(OperatorAnswer.agentIsStarting()),
                _ -> CompletableFuture.completedFuture(Answer.text(404, "no certificates")),
                new EventLog(_ -> {})));

    assertThat(rows(CALL))
        .hasSizeGreaterThan(10)
        .allSatisfy(it ->
            assertThat(api.handles(it.group(1), it.group(2)))
                .as(it.group())
                .isEqualTo(!it.group(3).equals("no")));
  }

  @Test
  void commandsAndTheirOptionsAreThereAsTheManualSays() throws IOException {
    var commands = Matriarch.commandLine(Dialect.PATRONICTL).getSubcommands();
    var options = new TreeSet<String>();
    commands.forEach((name, command) ->
        command
            .getCommandSpec()
            .options()
            .forEach(
                it -> List.of(it.names()).forEach(option -> options.add(name + " " + option))));

    assertThat(rows(COMMAND))
        .hasSizeGreaterThan(15)
        .allSatisfy(it -> {
          assertThat(commands.containsKey(it.group(1)))
              .as(it.group())
              .isEqualTo(!it.group(2).equals("no"));
          assertThat(options)
              .containsAll(
                  OPTION
                      .matcher(it.group(3))
                      .results()
                      .map(option -> it.group(1) + " " + option.group(1))
                      .toList());
        });
  }
}
