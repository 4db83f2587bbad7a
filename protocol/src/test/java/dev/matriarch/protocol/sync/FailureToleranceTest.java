package dev.matriarch.protocol.sync;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailureToleranceTest {
  @ParameterizedTest
  @CsvSource({"1,0,1", "2,0,1", "3,1,1", "4,0,1", "5,0,2", "5,1,2", "5,2,2", "5,3,1", "7,0,3"})
  void theCountFollowsTheQuorumAsFarAsThereAreStandbys(int members, int witnesses, int count) {
    assertThat(new FailureTolerance(members, witnesses).nodeCount()).isEqualTo(count);
  }

  @Test
  void aGrownClusterGetsAdviceToRaiseTheCount() {
    assertThat(advice(5, 1, SyncMode.QUORUM, 1).orElseThrow())
        .contains("after 2 of its 5 members", "synchronous_node_count=2");
    assertThat(advice(4, 0, SyncMode.QUORUM, 1)).isEmpty();
    assertThat(advice(5, 2, SyncMode.PRIORITY, 2)).isEmpty();
    assertThat(advice(5, 0, SyncMode.OFF, 1)).isEmpty();
  }

  @Test
  void aShrunkClusterGetsAdviceToLowerTheCountOnceNoStandbyIsSpare() {
    assertThat(advice(4, 0, SyncMode.QUORUM, 2)).isEmpty();
    assertThat(advice(3, 0, SyncMode.QUORUM, 2).orElseThrow())
        .contains("every standby", "synchronous_node_count=1");
    assertThat(advice(3, 1, SyncMode.QUORUM, 2)).isEmpty();
  }

  private static Optional<String> advice(int members, int witnesses, SyncMode mode, int count) {
    return new FailureTolerance(members, witnesses)
        .advice(new SyncPolicy(mode, false, count, OptionalLong.empty(), SyncPolicy.GRACE_PERIOD));
  }
}
