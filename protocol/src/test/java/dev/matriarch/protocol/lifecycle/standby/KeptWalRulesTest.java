package dev.matriarch.protocol.lifecycle.standby;

import static dev.matriarch.protocol.lifecycle.DrivenNode.A;
import static dev.matriarch.protocol.lifecycle.DrivenNode.B;
import static dev.matriarch.protocol.lifecycle.DrivenNode.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.HaPolicy;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.KeptWal;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.StatusBuilder;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Member a is the former primary, b the leader, and c the other standby. */
class KeptWalRulesTest {
  private static final int OLD_TIMELINE = Samples.TIMELINE - 1;
  private static final long ID = 1;
  private static final long NO_ID = 0;
  private static final KeptWal KEPT = new KeptWal(ID, new Position(OLD_TIMELINE, new Lsn(500)));
  private static final Observation.Seen STOPPED = Samples.down(Instance.Shutdown.PRIMARY_CLEAN);
  private static final MemberStatus LEADER =
      Statuses.primary(B, new Endpoint("10.0.0.2", 5432), Samples.TIMELINE);
  private static final MemberStatus SLOW =
      new StatusBuilder(C)
          .running(PgRole.REPLICA, OLD_TIMELINE)
          .postgres(Optional.of(new Endpoint("10.0.0.3", 5432)))
          .received(400)
          .replayed(300)
          .build();

  private final DrivenNode node = DrivenNode.undecided();

  @Test
  void theCopyBeginsAtTheReplayOfTheSlowestStandby() {
    follows(SLOW, A, B, C);
    node.see(STOPPED);

    assertThat(KeptWalRules.beforeRewind(node.state))
        .contains(new KeptWalRules.Keep(ID, Optional.of(new Lsn(300))));
  }

  @Test
  void aSilentStandbyMayNeedAllWal() {
    follows(LEADER, A, B, C);
    node.see(STOPPED);

    assertThat(KeptWalRules.beforeRewind(node.state))
        .contains(new KeptWalRules.Keep(ID, Optional.empty()));
  }

  @Test
  void nothingIsKeptOutsideTheSet() {
    follows(SLOW, B, C);
    node.see(STOPPED);

    assertThat(KeptWalRules.beforeRewind(node.state)).isEmpty();
  }

  @Test
  void nothingIsKeptBesideAWitness() {
    follows(Statuses.of(C), A, B);
    node.see(STOPPED);

    assertThat(KeptWalRules.beforeRewind(node.state)).isEmpty();
  }

  @Test
  void aSecondAttemptDoesNotReplaceTheCopy() {
    follows(SLOW, A, B, C);
    keepsBeside(STOPPED, ID);

    assertThat(KeptWalRules.beforeRewind(node.state)).isEmpty();
    assertThat(KeptWalRules.isObsolete(node.state)).isFalse();
  }

  @Test
  void theCopyStandsForTheDataWhateverTheDirectoryHolds() {
    follows(SLOW, A, B, C);
    keepsBeside(Samples.streaming(Samples.TIMELINE), NO_ID);

    var report = node.report();
    assertThat(report.replication().kept()).contains(KEPT);
    assertThat(report.replication().incarnation()).contains(ID);
    assertThat(report.position()).isEmpty();
    assertThat(report.promotable()).isFalse();
  }

  @Test
  void dataThatHasAllKeptWalTakesOverItsId() {
    follows(SLOW, A, B, C);
    keepsBeside(Samples.streaming(Samples.TIMELINE), NO_ID);

    assertThat(assignedId()).contains(ID);
  }

  @Test
  void dataThatLacksKeptWalDoesNot() {
    follows(SLOW, A, B, C);
    keepsBeside(Samples.streaming(OLD_TIMELINE), NO_ID);

    assertThat(assignedId()).isEmpty();
  }

  @Test
  void anObsoleteCopyIsDeletedWithoutPassingOnItsId() {
    follows(SLOW, B, C);
    keepsBeside(Samples.streaming(OLD_TIMELINE), NO_ID);

    assertThat(assignedId()).contains(NO_ID);
  }

  @Test
  void aCopyDoesNotKeepRestoredDataFromLeading() {
    var record =
        Samples.quorumRecord(
            B, new SyncSet(Set.of(new Incarnation(A, ID), new Incarnation(B, ID)), 2));
    var restore = new RecordChange.Replace(9, "restored", 15, Samples.TIMELINE, List.of(A));
    node.lease(new LeaseView.Theirs(B, record));
    keepsBeside(STOPPED, NO_ID);
    assertThat(KeptWalRules.isObsolete(node.state)).isFalse();

    node.lease(
        new LeaseView.Vacant(Optional.of(restore.apply(record.withoutLeader(record.term() + 1)))));

    assertThat(KeptWalRules.isObsolete(node.state)).isTrue();
  }

  private Optional<Long> assignedId() {
    return HaPolicy.decide(node.view()) instanceof Decision.AssignDataId(var id, _)
        ? Optional.of(id)
        : Optional.empty();
  }

  private void follows(MemberStatus other, NodeId... set) {
    var members = Stream.of(set).map(it -> new Incarnation(it, ID)).collect(Collectors.toSet());
    node.members(LEADER, other);
    node.lease(new LeaseView.Theirs(B, Samples.quorumRecord(B, new SyncSet(members, 2))));
  }

  private void keepsBeside(Observation.Seen seen, long id) {
    var look =
        new Observation(node.state.work().epoch(), seen, Optional.empty(), false, Optional.of(id));
    node.take(new NodeInput.Observed(node.now, look.keeping(Optional.of(KEPT)), false));
  }
}
