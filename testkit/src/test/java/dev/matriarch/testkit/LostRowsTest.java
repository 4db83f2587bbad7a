package dev.matriarch.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * Rows 1 to 5 are node1's, which then crashes; rows 6 to 9 are node2's. Each has 100 bytes of WAL.
 */
class LostRowsTest {
  private static final List<LostRows.Crash> CRASH = List.of(new LostRows.Crash("node1", 45));

  private static AcknowledgedRow row(long id) {
    var timeline = id <= 5 ? 1 : 2;
    return new AcknowledgedRow(
        "writer", "node" + timeline, 1, id, timeline, id * 100, id * 10 - 1, id * 10);
  }

  /** Row 10 is stored without an acknowledgment, which is no fault. */
  private static LostRows without(Long... missing) {
    var stored =
        LongStream.rangeClosed(1, 10).boxed().collect(Collectors.toCollection(HashSet::new));
    stored.removeAll(Set.of(missing));
    return new LostRows(LongStream.rangeClosed(1, 9).mapToObj(LostRowsTest::row).toList(), stored);
  }

  @Test
  void nothingMissingPasses() {
    assertThat(without().keys()).isEmpty();
    assertThat(without().judge(CRASH, 0)).isEqualTo(new LostRows.Verdict(0, List.of()));
  }

  @Test
  void theLastRowsOfTheCrashedPrimaryMayBeMissingWithinTheLimit() {
    assertThat(without(4L, 5L).keys()).containsExactly(4L, 5L);
    assertThat(without(4L, 5L).judge(CRASH, 200)).isEqualTo(new LostRows.Verdict(200, List.of()));
  }

  @Test
  void moreWalThanTheLimitFails() {
    assertThat(without(4L, 5L).judge(CRASH, 199).faults())
        .containsExactly(
            "2 rows with 200 bytes of WAL were lost in one failover; the limit is 199 bytes");
  }

  @Test
  void aRowBeforeOneThatSurvivedFails() {
    assertThat(without(3L, 5L).judge(CRASH, 1000).faults())
        .containsExactly("1 acknowledged rows are missing, and no failover explains it: [3]");
  }

  @Test
  void aRowOfTheNewPrimaryFails() {
    assertThat(without(6L).judge(CRASH, 1000).faults()).hasSize(1);
    assertThat(without(9L).judge(CRASH, 1000).faults()).hasSize(1);
  }

  @Test
  void withoutACrashNoRowMayBeMissing() {
    assertThat(without(5L).judge(List.of(), 1000).faults()).hasSize(1);
  }
}
