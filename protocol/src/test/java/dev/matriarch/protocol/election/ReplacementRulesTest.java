package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.SYSTEM;
import static dev.matriarch.protocol.election.Bench.TTL_MS;
import static dev.matriarch.protocol.election.Bench.ballot;
import static dev.matriarch.protocol.election.Bench.promise;
import static dev.matriarch.protocol.election.Bench.record;
import static dev.matriarch.protocol.election.Bench.store;
import static dev.matriarch.protocol.election.Bench.stored;
import static dev.matriarch.protocol.election.Bench.value;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.Version;
import dev.matriarch.protocol.record.VoterState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReplacementRulesTest {
  private static final long ID = 42;
  private static final RecordChange.Replace UPGRADE =
      new RecordChange.Replace(ID, "8002", 17, 1, List.of(A));
  private static final RecordChange.Replace RESTORE =
      new RecordChange.Replace(ID, SYSTEM, 15, 2, List.of(A));

  private static ClusterRecord paused(NodeId leader) {
    return record(5, leader, 3).withConfig(Map.of("pause", true), TTL_MS);
  }

  private static Bench knowing(ClusterRecord record, LocalPostgres local) {
    var bench = new Bench(stored(value(ballot(5, record.elected().orElse(A)), 1, record)));
    bench.now = bench.now.plusSeconds(60);
    return bench.reports(local);
  }

  private static LocalPostgres data(String identifier, long generation, int timeline) {
    return new LocalPostgres(
        true,
        Optional.of(true),
        Optional.empty(),
        Optional.of(new Position(timeline, new Lsn(10))),
        Optional.of(identifier),
        1,
        1000,
        LocalPostgres.Replication.NONE,
        Optional.empty(),
        false,
        generation,
        false,
        0,
        0,
        false);
  }

  private static Bench proposes(Bench node, RecordChange change) {
    return node.takes(new ElectionInput.Propose(node.now, 7, change));
  }

  private static String refusal(Bench node) {
    return node.decided().getFirst().verdict().toString();
  }

  @Test
  void theRecordKeepsItsTimelineAndItsHistoryAndEndsThePause() {
    var before = paused(B);
    var after = UPGRADE.apply(before);
    assertThat(after.systemIdentifier()).contains("8002");
    assertThat(after.timeline()).isEqualTo(3);
    assertThat(after.isPaused()).isFalse();
    assertThat(after.history()).isEmpty();
    assertThat(after.wholeHistory()).isEqualTo(before.history());
    assertThat(UPGRADE.apply(after)).isEqualTo(after);
    assertThat(new RecordChange.Replace(ID, SYSTEM, 15, 9, List.of(A)).apply(before).timeline())
        .isEqualTo(9);
  }

  @Test
  void onlyTheClustersOwnEarlierDataIsSuperseded() {
    assertThat(paused(B).supersedes(SYSTEM, ID))
        .as("an ID from another cluster's backup")
        .isFalse();
    assertThat(RESTORE.apply(paused(B)).supersedes(SYSTEM, Generation.NONE)).isTrue();
    assertThat(RESTORE.apply(paused(B)).supersedes(SYSTEM, ID)).isFalse();
    assertThat(UPGRADE.apply(paused(B)).supersedes(SYSTEM, Generation.NONE)).isTrue();
    assertThat(UPGRADE.apply(paused(B)).supersedes("9003", Generation.NONE)).isFalse();
  }

  @Test
  void aProposerThatMissedATimelineCannotReplaceIt() {
    assertThat(RESTORE.upTo(3).obstacle(paused(B))).isEmpty();
    assertThat(RESTORE.upTo(2).obstacle(paused(B))).contains(RecordChange.Replace.OVERTAKEN);
  }

  @Test
  void aReplacementNeedsAPauseAndTheNewData() {
    assertThat(refusal(proposes(knowing(record(5, B, 3), data("8002", ID, 1)), UPGRADE)))
        .contains("not paused");
    assertThat(refusal(proposes(knowing(paused(B), data("8002", 0, 1)), UPGRADE)))
        .contains("has not found the new data");
  }

  @Test
  void aReplacementWaitsForThePromiseOfTheLastLeader() {
    var node = proposes(knowing(paused(B), data("8002", ID, 1)), UPGRADE);
    node.hears(promise(C, node.ballot(), Optional.empty()));
    assertThat(node.sent(C, ElectionMessage.Accept.class)).isEmpty();
    node.hears(promise(B, node.ballot(), Optional.empty()));
    assertThat(node.sent(C, ElectionMessage.Accept.class)).hasSize(1);
    assertThat(node.last.save().flatMap(VoterState::record).filter(UPGRADE::isIn)).isPresent();
  }

  @Test
  void aLeaderGivesUpItsLeaseWithTheProposalOfAnUpgrade() {
    var leader = knowing(record(5, A, 3), Bench.primary(3)).ticksAfter(100);
    var term = leader.ballot().term();
    leader.hears(promise(B, leader.ballot(), Optional.empty()));
    leader.hears(new ElectionMessage.Accepted(B, store(B), new Version(leader.ballot(), 1)));
    leader.reports(data(SYSTEM, 0, 3));

    proposes(leader, new RecordChange.Upgrade(UPGRADE, term));

    assertThat(leader.view()).isInstanceOf(LeaseView.Vacant.class);
    leader.hears(promise(B, leader.ballot(), Optional.empty()));
    assertThat(leader.state.voter().record().filter(UPGRADE::isIn)).isPresent();
  }

  @Test
  void anUpgradeAppliesOnlyToTheRecordOfItsTerm() {
    var upgrade = new RecordChange.Upgrade(UPGRADE, 5);

    assertThat(ChangeRules.outdated(record(5, A, 3), upgrade)).isEmpty();
    assertThat(ChangeRules.outdated(record(6, B, 4), upgrade)).isPresent();
    assertThat(ChangeRules.outdated(paused(A), upgrade)).isPresent();
    assertThat(refusal(proposes(knowing(record(5, A, 3), data(SYSTEM, 0, 3)), upgrade)))
        .contains("lease was lost");
  }

  @Test
  void aLeaderResignsOnlyIfItsPrimaryHasStopped() {
    var leader = knowing(paused(A), Bench.primary(3)).ticksAfter(100);
    leader.hears(promise(B, leader.ballot(), Optional.empty()));
    leader.hears(new ElectionMessage.Accepted(B, store(B), new Version(leader.ballot(), 1)));
    var prepare = new ElectionMessage.Prepare(ballot(9, C), Optional.empty(), false, true, true);
    assertThat(leader.hears(prepare).view()).isInstanceOf(LeaseView.Mine.class);
    leader.reports(data(SYSTEM, 0, 3));
    assertThat(leader.hears(prepare).view()).isInstanceOf(LeaseView.Vacant.class);
  }

  @Test
  void aCandidateWithEarlierDataLosesOnceItLearnsOfTheReplacement() {
    var node = knowing(record(5, B, 3), data(SYSTEM, Generation.NONE, 3)).stands();
    var newer = value(ballot(5, C), 2, RESTORE.apply(paused(B)));
    node.hears(promise(C, node.ballot(), Optional.of(newer)));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
    assertThat(node.sent(C, ElectionMessage.Yield.class)).as("to the holder").hasSize(1);
  }

  @Test
  void theHolderWinsAgainstMoreWalOfEarlierDataOnTheRecordsNextTimeline() {
    var node = knowing(RESTORE.apply(paused(B)), data(SYSTEM, ID, 2)).stands();
    var more = Optional.of(new Position(3, new Lsn(1_000_000)));
    node.hears(
        new ElectionMessage.Promise(
            B, store(B), node.ballot(), new Incarnation(B, 1), Optional.empty(), more, true, true));
    var first = node.sent(B, ElectionMessage.Accept.class).getFirst().value().record();
    assertThat(first.timeline()).isEqualTo(4);
    assertThat(first.history().getLast().reason()).contains("replaced", SYSTEM);
  }

  @Test
  void aDemotionDropsTheGenerationButNotBeforeItsFirstLeader() {
    var demotion =
        new RecordChange.Configure(Map.of(StandbyCluster.KEY, Map.of("host", "x")), TTL_MS);
    var replaced = RESTORE.apply(paused(B));
    assertThat(ChangeRules.outdated(replaced, demotion)).isPresent();
    assertThat(ChangeRules.outdated(replaced.ledBy(6, A, 4), demotion)).isEmpty();
    assertThat(demotion.apply(replaced.ledBy(6, A, 4)).generation()).isEmpty();
  }
}
