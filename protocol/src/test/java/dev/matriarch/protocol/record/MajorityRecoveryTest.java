package dev.matriarch.protocol.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.matriarch.protocol.election.Bench;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MajorityRecoveryTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");
  private static final Endpoint ELSEWHERE = new Endpoint("elsewhere", 7400);
  private static final VoterState FRESH = VoterState.fresh(A, new StoreId("a-1"), 7);

  private static VoterState survivor() {
    return survivor(Optional.of("7001"));
  }

  private static VoterState survivor(Optional<String> systemIdentifier) {
    var voters = VoterSet.withUnknownStores(Set.of(A, B, C));
    var record =
        new ClusterRecord(
            4,
            Optional.of(B),
            Optional.of(B),
            3,
            voters,
            Optional.of(voters),
            Optional.of(new SyncSet(Set.of(new Incarnation(A, 7), new Incarnation(B, 9)), 2)),
            List.of(),
            5_000,
            systemIdentifier,
            Map.of("pause", true, "ttl", 5));
    return FRESH.accepting(
        new VersionedRecord(new Version(new Ballot(4, B, new StoreId("b-1")), 2), record));
  }

  @Test
  void theSurvivorBecomesTheOnlyVoterInANewRangeOfTerms() {
    var recovered = MajorityRecovery.of(survivor(), Bench.known(A));
    var record = recovered.record().orElseThrow();
    assertThat(record.voters().hasMajority(Set.of(survivor().voter()))).isTrue();
    assertThat(record.outgoing()).isEmpty();
    assertThat(record.sync()).isEmpty();
    assertThat(record.timeline()).isGreaterThan(3);
    assertThat(record.config()).isEqualTo(Map.of("ttl", 5));
    assertThat(MajorityRecovery.isBegunBy(record)).isTrue();
    assertThat(MajorityRecovery.count(record.term())).isEqualTo(1);
    assertThat(MajorityRecovery.count(survivor().promised().term())).isZero();
    var again = MajorityRecovery.of(recovered, Bench.known(A)).record().orElseThrow();
    assertThat(MajorityRecovery.count(again.term())).isEqualTo(2);
  }

  @Test
  void aMemberThatWouldInitializeAnEmptyDatabaseCannotRecoverTheCluster() {
    var unidentified = survivor(Optional.empty());
    assertThat(MajorityRecovery.usableRecord(unidentified, false)).isEmpty();
    assertThat(MajorityRecovery.usableRecord(unidentified, true)).isPresent();
    assertThat(MajorityRecovery.usableRecord(survivor(), false)).isPresent();
    assertThat(MajorityRecovery.usableRecord(FRESH, true)).isEmpty();
  }

  @Test
  void aResumeDoesNotWaitForALeaderThatTheRecoveryHasDeclaredLost() {
    var history = List.of(new HistoryEntry(4, 3, Lsn.ZERO, B, Optional.empty(), "test"));
    var before = survivor().record().orElseThrow().withHistory(history);
    var after =
        MajorityRecovery.of(survivor(), Bench.known(A)).record().orElseThrow().withHistory(history);
    assertThat(MajorityRecovery.lastLeader(before)).contains(B);
    assertThat(MajorityRecovery.lastLeader(after)).isEmpty();
    assertThat(MajorityRecovery.lastLeader(after.ledBy(after.term() + 1, A, after.timeline())))
        .contains(A);
  }

  @Test
  void aNodeWithoutARecordCannotRecoverTheCluster() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> MajorityRecovery.of(FRESH, Bench.known(A)));
  }

  @Test
  void lostMembersAnswerASurvivorThatDoesNotKnowOfItsRemoval() {
    var lost = changed(Bench.known(B), A, Optional.empty());
    assertThat(lost.addresses()).doesNotContainKey(A);

    var survivor = recovered(Bench.known(A)).withChosen(lost.chosen());

    assertThat(survivor.list().hasRemoved(A)).isFalse();
    assertThat(lost.withChosen(survivor.chosen()).addresses()).containsKey(A);
  }

  @Test
  void removedMembersOtherThanTheSurvivorStayRemoved() {
    var leader = changed(changed(Bench.known(B), A, Optional.empty()), C, Optional.empty());

    var survivor = recovered(Bench.known(A).withChosen(leader.chosen()));

    assertThat(survivor.list().hasRemoved(A)).isFalse();
    assertThat(survivor.withHeard(C, ELSEWHERE).addresses()).containsOnlyKeys(A, B);
  }

  @Test
  void aMemberThatTheSurvivorHasMissedIsAnsweredAndEntersTheNextList() {
    var added = new NodeId("d");
    var survivor = recovered(Bench.known(A)).withHeard(added, ELSEWHERE);
    assertThat(survivor.addresses()).containsEntry(added, ELSEWHERE);

    var later = changed(survivor, C, Optional.empty());

    assertThat(later.list().addresses()).containsEntry(added, ELSEWHERE);
    assertThat(later.withHeard(new NodeId("e"), new Endpoint("e", 7400)).addresses())
        .containsOnlyKeys(A, B, added);
  }

  private static KnownMembers changed(
      KnownMembers leader, NodeId node, Optional<Endpoint> address) {
    return leader.withChosen(leader.change(node, address, 9).list());
  }

  private static KnownMembers recovered(KnownMembers known) {
    return known.withRecord(MajorityRecovery.of(survivor(), known).record().orElseThrow(), false);
  }
}
