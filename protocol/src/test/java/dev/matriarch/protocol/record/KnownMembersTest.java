package dev.matriarch.protocol.record;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.Bench;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class KnownMembersTest {
  private static final NodeId D = new NodeId("d");
  private static final Endpoint FIRST = new Endpoint("first", 7400);
  private static final Endpoint SECOND = new Endpoint("second", 7400);

  private KnownMembers leader = Bench.known(A);

  private MemberList change(NodeId node, Optional<Endpoint> address) {
    leader = leader.withChosen(leader.change(node, address, 5).list());
    return leader.chosen();
  }

  @Test
  void theNewestListIsEnoughAfterSeveralMissedChanges() {
    var older = change(D, Optional.of(FIRST));
    change(B, Optional.empty());
    var newest = change(D, Optional.of(SECOND));
    assertThat(Bench.known(C).withChosen(newest).withChosen(older).addresses())
        .containsOnlyKeys(A, C, D)
        .containsEntry(D, SECOND);
  }

  @Test
  void anEditedFileStillAddsAndMovesMembers() {
    var list = change(C, Optional.empty());
    var file = new TreeMap<>(leader.file());
    file.putAll(Map.of(B, FIRST, D, SECOND));
    assertThat(list.merged(A, file)).containsOnlyKeys(A, B, D).containsEntry(B, FIRST);
  }

  @Test
  void aMoveThatMayNotBeChosenYieldsToWhereTheMemberIsHeard() {
    var old = Objects.requireNonNull(leader.file().get(C));
    var moved = leader.change(C, Optional.of(FIRST), 5).apply(Bench.record(5, A, 3));
    var unsure = leader.withRecord(moved, false).withHeard(C, old);

    assertThat(unsure.addresses()).containsEntry(C, old);
    assertThat(unsure.withHeard(C, FIRST).addresses()).containsEntry(C, FIRST);
    assertThat(unsure.withRecord(moved, true).addresses()).containsEntry(C, FIRST);
  }

  @Test
  void aMoveThatOnlyAnotherAgentHasRecordedAppliesOnceTheMemberIsHeardThere() {
    var old = Objects.requireNonNull(leader.file().get(C));
    var moved = leader.change(C, Optional.of(FIRST), 5).apply(Bench.record(5, A, 3));
    var missed = Bench.known(B).withUnconfirmed(leader.withRecord(moved, false).unconfirmed());

    assertThat(missed.addresses()).containsEntry(C, old);
    assertThat(missed.withHeard(C, SECOND).addresses()).containsEntry(C, old);
    assertThat(missed.withHeard(C, FIRST).addresses()).containsEntry(C, FIRST);

    change(D, Optional.of(SECOND));
    assertThat(missed.withHeard(C, FIRST).withChosen(leader.chosen()).addresses())
        .containsEntry(C, old);
  }

  @Test
  void aMemberCanReturnToAFormerAddress() {
    change(C, Optional.of(FIRST));
    change(C, Optional.empty());
    assertThat(change(C, Optional.of(FIRST)).hasRetired(C, FIRST)).isFalse();
    assertThat(leader.addresses()).containsEntry(C, FIRST);
  }

  @Test
  void anAddressIsVacantAfterAMoveByCommandOrByEdit() {
    var old = Objects.requireNonNull(leader.file().get(C));
    var record = Bench.record(5, A, 3);
    var file = new TreeMap<>(leader.file());
    file.put(C, FIRST);
    var edited = KnownMembers.atStart(A, file, MemberList.NONE).withRecord(record, true);
    var commanded = leader.withRecord(leader.change(C, Optional.of(FIRST), 5).apply(record), true);

    assertThat(leader.withRecord(record, true).isVacant(old)).isFalse();
    assertThat(List.of(edited, commanded)).allMatch(it -> it.isVacant(old) && !it.isVacant(FIRST));
  }

  @Test
  void noAddressIsVacantWhileItMayBelongToAVoter() {
    var file = new TreeMap<>(leader.file());
    var missing = Objects.requireNonNull(file.remove(C));
    var outdated = KnownMembers.atStart(A, file, MemberList.NONE);

    assertThat(outdated.isVacant(missing)).isFalse();
    assertThat(outdated.withRecord(Bench.record(5, A, 3), false).isVacant(missing)).isFalse();
    assertThat(leader.withRecord(Bench.record(5, A, 3), false).withHeard(C, FIRST).isVacant(FIRST))
        .isFalse();
  }

  @Test
  void aRemovedMemberIsReachableUntilTheJointConsensusEnds() {
    var joint = leader.change(C, Optional.empty(), 5).apply(Bench.record(5, A, 3));
    assertThat(leader.withRecord(joint, true).addresses()).containsKey(C);
    assertThat(
            leader
                .withRecord(new RecordChange.LeaveJointConsensus().apply(joint), true)
                .addresses())
        .containsOnlyKeys(A, B);
  }

  @Test
  void onlyAChosenListSurvivesARecordWithoutIt() {
    var plain = Bench.record(5, A, 3);
    var listed = leader.change(D, Optional.of(FIRST), 5).apply(plain);
    assertThat(leader.withRecord(listed, true).withRecord(plain, true).addresses()).containsKey(D);
    assertThat(leader.withRecord(listed, false).addresses()).containsKey(D);
    assertThat(leader.withRecord(listed, false).withRecord(plain, true).addresses())
        .doesNotContainKey(D);
  }
}
