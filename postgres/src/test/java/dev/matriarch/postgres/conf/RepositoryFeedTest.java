package dev.matriarch.postgres.conf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.timeline.ArchivedRange;
import dev.matriarch.protocol.timeline.TimelineHistory;
import dev.matriarch.protocol.timeline.WalGap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RepositoryFeedTest {
  private static final long SEGMENT = 16 << 20;

  /** Timeline 2 lies within segment 3, and the number 3 was skipped. */
  @Test
  void onlyRemovedSegmentsOfTheLeadersHistoryReachTheRepository() throws Exception {
    var command = command("1 0/3000100\n2 0/3000200\n", 4, 5).replace("%f", "$name");
    var script =
        """
        pgbackrest() { echo "$t/$n"; }
        for t in 1 2 3 4 5; do
          n=history; name=0000000$t.history; (COMMAND)
          for n in 2 3 4 5; do name=0000000${t}000000000000000$n; [ $t$n = 42 ] || (COMMAND); done
        done
        """
            .replace("COMMAND", command);

    try (var output = new ProcessBuilder("sh", "-c", script).start().inputReader()) {
      assertThat(output.lines()).containsExactly("1/2", "4/3", "4/4");
    }
  }

  @Test
  void aLongHistoryFitsPostgresLimit() {
    var history =
        IntStream.range(1, 50)
            .mapToObj(it -> "%d 0/%X000100\n".formatted(it, it + 2))
            .collect(Collectors.joining());

    assertThat(command(history, 50, 60).replaceAll("%[fp]", "0".repeat(24))).hasSizeLessThan(990);
  }

  private static String command(String history, int timeline, int retained) {
    var gap = new WalGap(new Lsn(2 * SEGMENT + 40), new Lsn(retained * SEGMENT));
    var range = ArchivedRange.of(gap, timeline, TimelineHistory.parse(history), SEGMENT);
    return new RepositoryFeed("s".repeat(128), range, SEGMENT).command();
  }
}
