package dev.matriarch.app.cli.top;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.matriarch.app.cli.top.Terminal.Size;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class TopScreenTest {
  private static final String PICTURE =
      """
      {"seen_by": "db2",
       "wellbeing": {"weight": "warning", "headline": "It works, and one thing needs you",
         "concerns": [{"weight": "warning", "text": "db3 is being copied", "advice": "Wait"}],
         "members": {"db2": {"weight": "warning", "state": "no primary"}}},
       "disks": {"db1": [{"free_bytes": 90, "size_bytes": 100}, {"free_bytes": 3, "size_bytes": 8}]},
       "cluster": {"scope": "main", "if_leader_lost": {"text": "If db1 were lost now, db2 would lead"},
         "members": [
         {"name": "db1", "role": "leader", "state": "running", "timeline": 3, "host": "10.0.0.1", "port": 5432},
         {"name": "db2", "role": "quorum_standby", "state": "streaming", "timeline": 3, "host": "10.0.0.2",
          "port": 5432, "receive_lag": 1572864},
         {"name": "db3", "role": "replica", "state": "creating replica", "host": "10.0.0.3", "port": 5432,
          "progress": {"from": "db1", "because": "no \\u001b[31m data", "percent": 25,
            "copied_bytes": 1073741824, "total_bytes": 4294967296}}]},
       "failovers": [{"to": "db1", "from": "db2", "cause": "the leader is lost", "until_writable_ms": 830,
         "phases_ms": {"suspected": 511, "promoted": 319}}],
       "happened": [{"text": "db3 is heard"}]}\
      """;

  private static List<String> shown(Size size, Optional<String> question) {
    return TopScreen.lines(picture(), Optional.empty(), "db2", question, size);
  }

  private static JsonNode picture() {
    try {
      return new ObjectMapper().readTree(PICTURE);
    } catch (JsonProcessingException e) {
      throw new AssertionError(e);
    }
  }

  private static String plain(List<String> lines) {
    return String.join("\n", lines).replaceAll("\033\\[\\d+m", "");
  }

  @Test
  void theMostImportantInformationComesFirst() {
    assertThat(plain(shown(new Size(100, 24), Optional.empty())))
        .startsWith(
            """
            main: It works, and one thing needs you (live from db2)
            ! db3 is being copied. Wait
            If db1 were lost now, db2 would lead

            MEMBER  ROLE           STATE                  TL       LAG DISK  ADDRESS
            db1     leader         running                 3            63%  10.0.0.1:5432
            db2     quorum standby no primary              3    1.5 MB       10.0.0.2:5432
            db3     replica        creating replica                          10.0.0.3:5432
              from db1: [#####---------------] 25% of 4.0 GB; no  [31m data
            """)
        .contains("db1 took over from db2 after 830 ms: the leader was lost")
        .contains("detection 511, promotion 319")
        .contains("db3 is heard")
        .endsWith("q quit");
  }

  @Test
  void anOutdatedStatusHasNoHeadline() {
    var trouble = Optional.of("no member is reachable");
    assertThat(plain(TopScreen.lines(picture(), trouble, "", Optional.empty(), new Size(100, 24))))
        .startsWith("main: State unknown (no member is reachable)")
        .doesNotContain("It works");
  }

  @Test
  void beforeTheFirstStatusTheScreenSaysThatItIsConnecting() {
    var nothing = MissingNode.getInstance();
    var lines = TopScreen.lines(nothing, Optional.empty(), "", Optional.empty(), new Size(80, 24));
    assertThat(lines.getFirst()).isEqualTo("connecting to the agents …");
  }

  @Test
  void theScreenFitsAnyTerminalAndKeepsThePrompt() {
    for (var size : List.of(new Size(20, 5), new Size(3, 1), new Size(200, 60))) {
      var lines = shown(size, Optional.of("Restart db2? [y/N]"));
      assertThat(lines).hasSize(size.rows());
      assertThat(plain(lines).lines()).allMatch(it -> it.length() <= size.columns());
      assertThat(plain(lines)).endsWith(size.columns() < 18 ? "…" : "Restart db2? [y/N]");
    }
  }

  @Test
  void forecastHintsAndAnswersAreWrapped() {
    var answer = "refused: the candidate is not a synchronous standby";
    var text = plain(shown(new Size(30, 24), Optional.of(answer)));

    assertThat(text.lines()).hasSize(24).allMatch(it -> it.length() <= 30);
    assertThat(text.replace("\n  ", " "))
        .contains("If db1 were lost now, db2 would lead", "one thing needs you (live from db2)")
        .endsWith(answer);
  }
}
