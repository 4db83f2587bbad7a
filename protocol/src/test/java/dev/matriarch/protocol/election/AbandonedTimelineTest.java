package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.MajorityRecovery;
import dev.matriarch.protocol.record.VersionedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The survivor a is still on timeline 3, because its promotion to 24 was interrupted. */
class AbandonedTimelineTest {
  private static final long RECOVERED = 1_000_000_001L;
  private static final Optional<Position> ON_TIMELINE_7 =
      Optional.of(new Position(7, new Lsn(90_000)));

  @Test
  void aLostMembersTimelineDoesNotPreventTheSurvivorsElection() {
    assertThat(MajorityRecovery.count(RECOVERED)).isOne();
    assertThat(afterAPromiseOnTimeline7(entry(RECOVERED, 24, 3)))
        .isInstanceOf(ElectionRole.Accepting.class);
  }

  @Test
  void itDoesWithoutARecovery() {
    assertThat(afterAPromiseOnTimeline7(entry(5, 24, 3))).isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void itDoesIfALaterLeaderHasContinuedIt() {
    assertThat(afterAPromiseOnTimeline7(entry(RECOVERED, 24, 3), entry(RECOVERED + 1, 25, 7)))
        .isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void theLastPositionOfALostLeaderDoesNotPreventACampaign() {
    assertThat(afterAHeartbeatOnTimeline7(entry(RECOVERED, 24, 3)))
        .isInstanceOf(ElectionRole.Preparing.class);
    assertThat(afterAHeartbeatOnTimeline7(entry(6, 24, 3))).isInstanceOf(ElectionRole.Idle.class);
  }

  private static ElectionRole afterAHeartbeatOnTimeline7(HistoryEntry later) {
    var lost = Bench.value(Bench.ballot(5, C), 1, Bench.record(5, C, 7));
    var node = new Bench(Bench.stored(lost)).reports(Bench.standby(100));
    node.hears(new ElectionMessage.Beat(C, lost.version(), 1, Bench.TTL_MS, ON_TIMELINE_7, true));
    node.hears(new ElectionMessage.Accept(recordWith(later)));
    node.now = node.now.plusSeconds(60);
    return node.stands().state.role();
  }

  private static VersionedRecord recordWith(HistoryEntry... later) {
    var last = List.of(later).getLast();
    var record = Bench.record(last.term(), B, last.timeline());
    var history = new ArrayList<>(record.history());
    history.addAll(List.of(later));
    return Bench.value(Bench.ballot(last.term(), B), 1, record.withHistory(history));
  }

  private static ElectionRole afterAPromiseOnTimeline7(HistoryEntry... later) {
    var value = recordWith(later);
    var node = new Bench(Bench.stored(value)).reports(Bench.standby(100)).stands();
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    node.hears(
        new ElectionMessage.Promise(
            C,
            Bench.store(C),
            node.ballot(),
            new Incarnation(C, 1),
            Optional.of(value),
            ON_TIMELINE_7,
            true,
            true));
    return node.state.role();
  }

  private static HistoryEntry entry(long term, int timeline, int parent) {
    return new HistoryEntry(
        term, timeline, new Lsn(100), A, Optional.empty(), "a failover", Optional.of(parent));
  }
}
