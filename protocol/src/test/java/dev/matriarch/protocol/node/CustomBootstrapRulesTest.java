package dev.matriarch.protocol.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.HaView.GuardianDeadline;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.Voter;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.timeline.TimelineOwnership;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Bootstrapping a cluster from a backup. */
class CustomBootstrapRulesTest extends HaPolicySpace {
  private static final GuardianDeadline NO_GUARDIAN = new GuardianDeadline.None();
  private static final Instance TO_RESTORE = new Instance.Empty(false, true, false);

  private static final ClusterRecord FOUNDED_JUST_NOW =
      new ClusterRecord(
          5,
          Optional.of(ME),
          Optional.of(ME),
          1,
          VoterSet.withUnknownStores(Set.of(ME)).with(new Voter(ME, new StoreId("s"))),
          Optional.empty(),
          Optional.empty(),
          List.of(new HistoryEntry(5, 1, Lsn.ZERO, ME, Optional.empty(), "a new cluster")),
          5_000,
          Optional.empty(),
          Map.of());

  private static LeaseView mine(ClusterRecord record) {
    return new LeaseView.Mine(new Ballot(5, ME, new StoreId("s")), Duration.ofSeconds(9), record);
  }

  @Test
  void theLeaderFillsTheDirectoryBeforeItStartsPostgres() {
    assertThat(decide(TO_RESTORE, mine(Optional.empty()))).isInstanceOf(Decision.Restore.class);
    assertThat(decide(new Instance.Empty(true), mine(Optional.empty())))
        .isInstanceOf(Decision.Initialise.class);
    assertThat(decide(TO_RESTORE, mine(Optional.of(OURS))))
        .as("a cluster that has data")
        .isInstanceOf(Decision.ReleaseLease.class);
  }

  @Test
  void aLongBootstrapOutlastsTheLeaseUnlessAnotherMemberBootstraps() {
    var lost = view(TO_RESTORE, new LeaseView.Vacant(Optional.of(FOUNDED_JUST_NOW)), NO_GUARDIAN);
    lost.busy = Optional.of(Operation.CUSTOM_BOOTSTRAP);
    assertThat(HaPolicy.decide(lost.build())).isInstanceOf(Decision.Stay.class);

    var taken = view(TO_RESTORE, new LeaseView.Theirs(OTHER, FOUNDED_JUST_NOW), NO_GUARDIAN);
    taken.busy = Optional.of(Operation.CUSTOM_BOOTSTRAP);
    assertThat(HaPolicy.decide(taken.build())).isInstanceOf(Decision.Stop.class);
  }

  @Test
  void theRecordLearnsTheTimelineThatRecoveryBegan() {
    var primary = new Instance.Primary(OURS, new Position(4, new Lsn(7)));
    var decision = decide(primary, mine(FOUNDED_JUST_NOW));
    assertThat(decision).isInstanceOf(Decision.Identify.class);

    var identified = ((Decision.Identify) decision).change().apply(FOUNDED_JUST_NOW);
    assertThat(identified.timeline()).isEqualTo(4);
    assertThat(identified.systemIdentifier()).contains(OURS);
    assertThat(decide(primary, mine(identified))).isInstanceOf(Decision.Stay.class);
    assertThat(TimelineOwnership.isAssigned(ME, OURS, 4, Optional.empty(), Optional.of(identified)))
        .isTrue();
    assertThat(
            TimelineOwnership.isAssigned(OTHER, OURS, 4, Optional.empty(), Optional.of(identified)))
        .as("the same backup, restored by another member that did not make the cluster")
        .isFalse();
  }
}
