package dev.matriarch.protocol.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterSet;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class GuardianRulesTest {
  private static final Optional<Duration> FENCE = Optional.of(Duration.ofSeconds(2));
  private static final Duration NOW = Duration.ofSeconds(99);
  private static final LeaseView VACANT = new LeaseView.Vacant(Optional.empty());
  private static final Instance STANDBY =
      HaPolicySpace.standby("7", new Position(1, new Lsn(1)), Optional.empty(), Duration.ZERO);
  private static final Instance PRIMARY = new Instance.Primary("7", new Position(1, new Lsn(1)));

  private static LeaseView mine(Duration until, Optional<SyncSet> sync) {
    return mine(until, sync, VoterSet.withUnknownStores(Set.of(HaPolicySpace.ME)));
  }

  private static LeaseView mine(Duration until, Optional<SyncSet> sync, VoterSet voters) {
    var it = HaPolicySpace.record(Optional.empty());
    var record =
        new ClusterRecord(
            it.term(),
            it.leader(),
            it.elected(),
            it.timeline(),
            voters,
            it.outgoing(),
            sync,
            it.history(),
            it.ttlMs(),
            it.systemIdentifier(),
            it.config());
    return new LeaseView.Mine(new Ballot(5, HaPolicySpace.ME, StoreId.UNKNOWN), until, record);
  }

  @Test
  void aStandbyRunsWithoutADeadline() {
    assertThat(GuardianRules.order(VACANT, STANDBY, Optional.empty(), false, FENCE, NOW))
        .isEqualTo(new GuardianRules.Order.LetRun());
  }

  @Test
  void theDeadlineOfAPrimaryIsNeverLifted() {
    assertThat(GuardianRules.order(VACANT, PRIMARY, Optional.empty(), false, FENCE, NOW))
        .isEqualTo(new GuardianRules.Order.Nothing());
  }

  @Test
  void theLeaseMayOutlastTheDeadlineInSynchronousModeOnly() {
    var until = Duration.ofSeconds(100);

    assertThat(
            GuardianRules.order(
                mine(until, Optional.empty()), PRIMARY, Optional.empty(), false, FENCE, NOW))
        .isEqualTo(new GuardianRules.Order.StopBefore(until, Duration.ofSeconds(5), Duration.ZERO));
    var alone = new SyncSet(Set.of(new Incarnation(HaPolicySpace.ME, 1)), 1);
    assertThat(
            GuardianRules.order(
                mine(until, Optional.of(alone)), PRIMARY, Optional.empty(), false, FENCE, NOW))
        .isEqualTo(
            new GuardianRules.Order.StopBefore(
                until, Duration.ofSeconds(5), Duration.ofMillis(2950)));
  }

  @Test
  void aLeaseThatNoFenceTimeoutHasShortenedNeverOutlastsTheDeadline() {
    var alone = Optional.of(new SyncSet(Set.of(new Incarnation(HaPolicySpace.ME, 1)), 1));
    var until = NOW.plusSeconds(4);
    var exact = new GuardianRules.Order.StopBefore(until, Duration.ofSeconds(5), Duration.ZERO);

    for (var fence : List.of(Optional.<Duration>empty(), FENCE)) {
      assertThat(
              GuardianRules.order(mine(until, alone), PRIMARY, Optional.empty(), false, fence, NOW))
          .isEqualTo(exact);
    }
  }

  /**
   * With etcd, the guardian's deadline is the end of the lease, so the watchdog must not fire
   * later.
   */
  @Test
  void aLeaseInEtcdNeverOutlastsTheDeadline() {
    var until = Duration.ofSeconds(100);
    var alone = Optional.of(new SyncSet(Set.of(Incarnation.ofMember(HaPolicySpace.ME)), 1));
    var withEtcd = mine(until, alone, VoterSet.withUnknownStores(Set.of()));

    assertThat(GuardianRules.order(withEtcd, PRIMARY, Optional.empty(), false, FENCE, NOW))
        .isEqualTo(new GuardianRules.Order.StopBefore(until, Duration.ofSeconds(5), Duration.ZERO));
  }

  @ParameterizedTest
  @EnumSource(names = {"INITDB", "START_PRIMARY", "PROMOTE"})
  void aStandbyThatMayBeBecomingPrimaryKeepsItsDeadline(Operation operation) {
    assertThat(GuardianRules.order(VACANT, STANDBY, Optional.of(operation), false, FENCE, NOW))
        .isEqualTo(new GuardianRules.Order.Nothing());
  }
}
