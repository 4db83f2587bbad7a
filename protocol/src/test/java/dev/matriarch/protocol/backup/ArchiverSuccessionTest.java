package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ArchiverSuccessionTest {
  @ParameterizedTest
  @CsvSource({
    "STOPPING, PRIMARY, 5, true",
    "STOPPING, PRIMARY, 6, false",
    "STOPPING, REPLICA, 0, false",
    "STOPPED, PRIMARY, 0, false"
  })
  void aSuccessorWaitsBrieflyForAPrimaryThatIsStopping(
      PgState state, PgRole role, int seconds, boolean waits) {
    var other = MemberStatus.builder(new NodeId("a")).state(state).role(role).build();

    assertThat(ArchiverSuccession.awaitsPredecessor(List.of(other), Duration.ofSeconds(seconds)))
        .isEqualTo(waits);
  }

  @ParameterizedTest
  @CsvSource({"0/3000000", "0/30000A0", "0/3FFFFF8"})
  void theFirstSegmentIsThatOfTheLatestFork(String fork) {
    var history = TimelineHistory.parse("1\t0/1000028\n2\t" + fork);

    assertThat(ArchiverSuccession.endOfFirstSegment(history, 16 << 20))
        .contains(Lsn.parse("0/4000000"));
  }
}
