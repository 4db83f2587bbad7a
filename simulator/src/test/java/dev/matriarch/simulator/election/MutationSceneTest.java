package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.protocol.election.ElectionMachine;
import dev.matriarch.protocol.election.state.Candidacy;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.Version;
import dev.matriarch.protocol.record.VersionedRecord;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.record.VoterState;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncSetting;
import dev.matriarch.simulator.mutation.MutantRules;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.stage.Stage;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the mutations that random runs are unlikely to detect. Each test shows that a node behaves
 * differently with and without the rule.
 */
class MutationSceneTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");
  private static final long TTL_MS = 10_000;
  private static final Position HELD = new Position(3, new Lsn(100));
  private static final Position BEHIND = new Position(3, new Lsn(90));

  /** One voter: a standby of {@code b} that has had no heartbeat for a long time. */
  private static final class Scene {
    private final MutantRules rules;
    private final VersionedRecord record;
    private ElectionState state;
    private Duration now = Duration.ofHours(1);
    private ElectionStep last;

    Scene(Mutation mutation) {
      this(mutation, record());
    }

    Scene(Mutation mutation, VersionedRecord record) {
      this.record = record;
      var members = new TreeSet<>(List.of(A, B, C));
      var bootstrap = new BootstrapConfig(TTL_MS, Map.of());
      var machine = new ElectionMachine(A, members, ElectionTiming.FAST, bootstrap);
      rules = new MutantRules(machine, mutation);
      var stored = VoterState.fresh(A, store(A), 1);
      state = rules.booted(stored.accepting(record), now);
      last = new ElectionStep(state, Optional.empty(), List.of());
      now = now.plusSeconds(60);
      reports(Optional.empty());
    }

    Scene asks(Ballot ballot) {
      return takes(new ElectionMessage.Prepare(ballot, Optional.empty(), true));
    }

    Scene hearsItsLeader() {
      var version = new Version(ballot(5, B), 1);
      return takes(new ElectionMessage.Beat(B, version, 1, TTL_MS, Optional.of(HELD), true));
    }

    private Scene takes(ElectionMessage message) {
      return takes(new ElectionInput.Received(now, message, Duration.ZERO));
    }

    Scene reports(Optional<Ballot> fencedFor) {
      return reports(fencedFor, HELD);
    }

    Scene reports(Optional<Ballot> fencedFor, Position position) {
      var replication =
          new LocalPostgres.Replication(
              Optional.of(1L), fencedFor, Optional.empty(), false, Set.of(), Optional.empty());
      var local =
          new LocalPostgres(
              true,
              Optional.of(true),
              Optional.empty(),
              Optional.of(position),
              Optional.of("7001"),
              1,
              0,
              replication);
      return takes(new ElectionInput.LocalChanged(now, local));
    }

    Scene losesItsLeader() {
      now = now.plusSeconds(10);
      return takes(new ElectionInput.Tick(now, Duration.ZERO));
    }

    private Scene takes(ElectionInput input) {
      var step = rules.step(state, input);
      state = step.state();
      last = step;
      return this;
    }

    /** Campaigns after c has confirmed the loss of the leader, up to its own fence and promise. */
    Ballot stands() {
      for (var i = 0; i < 100 && !(state.role() instanceof ElectionRole.Preparing); i++) {
        now = now.plusMillis(50);
        takes(new ElectionInput.Tick(now, Duration.ZERO));
        if (state.role() instanceof ElectionRole.PreVoting preVoting) {
          var c = new Candidacy(C, true, Optional.of(true), false, Optional.of(BEHIND), 1, false);
          takes(new ElectionMessage.Opinion(C, preVoting.round(), true, 5, c));
        }
      }
      var ballot = ((ElectionRole.Preparing) state.role()).ballot();
      reports(Optional.of(ballot));
      return ballot;
    }

    Scene isPromised(Ballot ballot, Incarnation by) {
      return isPromised(ballot, by, true);
    }

    Scene isPromised(Ballot ballot, Incarnation by, boolean fenced) {
      return isPromised(ballot, by, fenced, BEHIND);
    }

    Scene isPromised(Ballot ballot, Incarnation by, boolean fenced, Position position) {
      return takes(
          new ElectionMessage.Promise(
              by.node(),
              store(by.node()),
              ballot,
              by,
              Optional.of(record),
              Optional.of(position),
              true,
              fenced));
    }

    Scene wins() {
      var ballot = stands();
      return isPromised(ballot, new Incarnation(C, 1))
          .takes(new ElectionMessage.Accepted(C, store(C), new Version(ballot, 1)));
    }

    ElectionRole.Leading leading() {
      return (ElectionRole.Leading) state.role();
    }

    /** Returns the number of the next heartbeat. */
    long beats() {
      now = now.plus(ElectionTiming.FAST.heartbeat());
      for (var effect : takes(new ElectionInput.Tick(now, Duration.ZERO)).last.effects()) {
        if (effect instanceof ElectionEffect.Send(_, ElectionMessage.Beat beat)) {
          return beat.number();
        }
      }
      throw new AssertionError("no heartbeat was sent");
    }

    Scene isGranted(long number, StoreId storeOfC) {
      var version = leading().chosen().version();
      return takes(
          new ElectionMessage.Granted(C, storeOfC, version.ballot(), number, version, true));
    }

    boolean sends(Predicate<ElectionMessage> what) {
      return last.effects().stream()
          .anyMatch(it -> it instanceof ElectionEffect.Send(_, var message) && what.test(message));
    }

    boolean promisesFenced() {
      return sends(it -> it instanceof ElectionMessage.Promise promise && promise.fenced());
    }
  }

  @Test
  void aFenceForAnotherBallotDoesNotCount() {
    assertThat(isPromisedWithTheFenceOfAnother(Mutation.NONE)).isFalse();
    assertThat(isPromisedWithTheFenceOfAnother(Mutation.FENCE_OF_ANOTHER_BALLOT)).isTrue();
  }

  private static boolean isPromisedWithTheFenceOfAnother(Mutation mutation) {
    var scene = new Scene(mutation).asks(ballot(7, C));
    return scene.reports(Optional.of(ballot(6, B))).promisesFenced();
  }

  @Test
  void aWithdrawnFenceDoesNotCount() {
    assertThat(isPromisedWithAFenceOfBefore(Mutation.NONE)).isFalse();
    assertThat(isPromisedWithAFenceOfBefore(Mutation.FENCE_THAT_WAS_TAKEN_BACK)).isTrue();
  }

  private static boolean isPromisedWithAFenceOfBefore(Mutation mutation) {
    var ballot = ballot(6, C);
    var scene = new Scene(mutation).asks(ballot).hearsItsLeader();
    assertThat(scene.rules.view(scene.state, scene.now).orders().fenceFor()).isEmpty();
    scene.reports(Optional.of(ballot)); // a delayed report
    return scene.losesItsLeader().asks(ballot).promisesFenced();
  }

  @Test
  void aVoterThatHasPromisedANewerBallotGrantsNothing() {
    assertThat(isGrantedBelowThePromise(Mutation.NONE)).isFalse();
    assertThat(isGrantedBelowThePromise(Mutation.GRANTS_DESPITE_A_NEWER_PROMISE)).isTrue();
  }

  private static boolean isGrantedBelowThePromise(Mutation mutation) {
    var scene = new Scene(mutation).asks(ballot(6, C)).reports(Optional.of(ballot(6, C)));
    assertThat(scene.promisesFenced()).isTrue();
    scene.hearsItsLeader();
    var granted =
        scene.sends(it -> it instanceof ElectionMessage.Granted answer && answer.number() == 1);
    assertThat(scene.state.voter().fenced()).as("it stays fenced").isNotEqualTo(granted);
    return granted;
  }

  @Test
  void aRecordBelowThePromiseIsRefused() {
    assertThat(storesAnOlderBallot(Mutation.NONE)).isFalse();
    assertThat(storesAnOlderBallot(Mutation.ACCEPTS_AN_OLDER_BALLOT)).isTrue();
  }

  private static boolean storesAnOlderBallot(Mutation mutation) {
    var scene = new Scene(mutation).asks(ballot(6, C)).reports(Optional.of(ballot(6, C)));
    var late = new VersionedRecord(new Version(ballot(5, B), 2), record().record());
    return scene
        .takes(new ElectionMessage.Accept(late))
        .sends(ElectionMessage.Accepted.class::isInstance);
  }

  @Test
  void aPromiseIsSavedInTheStepThatSendsIt() {
    assertThat(promisesUnsaved(Mutation.NONE)).isFalse();
    assertThat(promisesUnsaved(Mutation.PROMISE_NOT_SAVED)).isTrue();
  }

  private static boolean promisesUnsaved(Mutation mutation) {
    var scene = new Scene(mutation).asks(ballot(6, C)).reports(Optional.of(ballot(6, C)));
    assertThat(scene.promisesFenced()).isTrue();
    return scene.last.save().filter(it -> it.promised().equals(ballot(6, C))).isEmpty();
  }

  @Test
  void aLateAnswerDoesNotExtendTheLease() {
    assertThat(outlastsTheGrant(Mutation.NONE)).isFalse();

    assertThat(outlastsTheGrant(Mutation.LEASE_FROM_THE_ANSWER)).isTrue();
  }

  private static boolean outlastsTheGrant(Mutation mutation) {
    var scene = new Scene(mutation, withHistory(List.of()));
    var first = scene.wins().beats();
    var grantEnds = scene.now.plusMillis(TTL_MS);
    scene.now = scene.now.plusSeconds(1);
    return scene.isGranted(first, store(C)).leading().lease().until().compareTo(grantEnds) > 0;
  }

  @Test
  void aDuplicateOfAnOldAnswerRenewsNoLease() {
    assertThat(isRenewedByADuplicate(Mutation.NONE)).isFalse();
    assertThat(isRenewedByADuplicate(Mutation.BEAT_NUMBERS_REPEAT)).isTrue();
  }

  private static boolean isRenewedByADuplicate(Mutation mutation) {
    var scene = new Scene(mutation, withHistory(List.of())).wins();
    var first = scene.beats();
    scene.isGranted(first, store(C));
    scene.isGranted(scene.beats(), store(C));
    scene.isGranted(scene.beats(), store(C));
    scene.beats();
    var lease = scene.leading().lease();
    return !scene.isGranted(first, store(C)).leading().lease().equals(lease);
  }

  @Test
  void aDeposedPrimaryIsNotReelected() {
    assertThat(resumesItsTimeline(Mutation.NONE)).isFalse();
    assertThat(resumesItsTimeline(Mutation.GOES_ON_DESPITE_ANOTHER_ELECTION)).isTrue();
  }

  private static boolean resumesItsTimeline(Mutation mutation) {
    var newer = withHistory(List.of());
    var scene =
        new Scene(
            mutation,
            new VersionedRecord(new Version(ballot(4, A), 1), newer.record().ledBy(4, A, 3)));
    var primary =
        new LocalPostgres(
            true,
            Optional.of(true),
            Optional.of(3),
            Optional.of(HELD),
            Optional.of("7001"),
            1,
            0,
            scene.state.local().replication());
    scene.takes(new ElectionMessage.PreVote(C, 1, 5));
    scene.takes(new ElectionInput.LocalChanged(scene.now, primary)).losesItsLeader();
    var ballot = ((ElectionRole.Preparing) scene.state.role()).ballot();
    return scene
        .takes(
            new ElectionMessage.Promise(
                C,
                store(C),
                ballot,
                new Incarnation(C, 1),
                Optional.of(newer),
                Optional.of(BEHIND),
                true,
                false))
        .sends(ElectionMessage.Accept.class::isInstance);
  }

  @Test
  void aGrantFromANodeWithoutAVoteRenewsNoLease() {
    assertThat(isRenewedByAMinority(Mutation.NONE)).isFalse();
    assertThat(isRenewedByAMinority(Mutation.LEASE_FROM_A_MINORITY)).isTrue();
  }

  private static boolean isRenewedByAMinority(Mutation mutation) {
    var scene = new Scene(mutation, withHistory(List.of())).wins();
    var lease = scene.leading().lease();
    return !scene.isGranted(scene.beats(), new StoreId("c-2")).leading().lease().equals(lease);
  }

  @Test
  void aNewVoterDoesNotChooseItsOwnVote() {
    assertThat(isChosenByTheNewVoters(Mutation.NONE)).isFalse();
    assertThat(isChosenByTheNewVoters(Mutation.OUTGOING_VOTERS_NOT_ASKED)).isTrue();
  }

  private static boolean isChosenByTheNewVoters(Mutation mutation) {
    var scene = new Scene(mutation, withHistory(List.of())).wins();
    var fresh = new StoreId("c-2");
    scene.isGranted(scene.beats(), fresh).beats();
    var version = scene.leading().proposal().orElseThrow().value().version();
    return scene
        .takes(new ElectionMessage.Accepted(C, fresh, version))
        .leading()
        .chosen()
        .version()
        .equals(version);
  }

  @Test
  void aPausedVoterPromisesNothing() {
    assertThat(promisesInAPause(Mutation.NONE)).isFalse();
    assertThat(promisesInAPause(Mutation.PROMISED_IN_A_PAUSE)).isTrue();
  }

  private static boolean promisesInAPause(Mutation mutation) {
    var paused = record().record().withConfig(Map.of("pause", true), TTL_MS);
    var scene = new Scene(mutation, new VersionedRecord(record().version(), paused));
    return scene.asks(ballot(6, C)).reports(Optional.of(ballot(6, C))).promisesFenced();
  }

  @Test
  void aTermIsPromisedToOneCandidate() {
    assertThat(isPromisedTwice(Mutation.NONE)).isFalse();
    assertThat(isPromisedTwice(Mutation.TERM_PROMISED_TWICE)).isTrue();
  }

  private static boolean isPromisedTwice(Mutation mutation) {
    var scene = new Scene(mutation).asks(ballot(6, B)).reports(Optional.of(ballot(6, B)));
    assertThat(scene.promisesFenced()).isTrue();
    var other = ballot(6, C);
    return scene.asks(other).reports(Optional.of(other)).promisesFenced();
  }

  @Test
  void aStandbyThatIsLeavingTheSetCannotConfirmACommitAlone() {
    assertThat(isOneThatLeavesEnough(Mutation.NONE)).isFalse();
    assertThat(isOneThatLeavesEnough(Mutation.VALUES_MIXED)).isTrue();
  }

  /**
   * One of two required standbys is removed. Returns whether it can release a commit, by the old
   * value's names and the new value's count.
   */
  private static boolean isOneThatLeavesEnough(Mutation mutation) {
    var leader =
        new ElectionWorld(Stage.drawn(1, mutation), mutation, Optional.empty()).hosts().getFirst();
    var inForce = leader.postgres.replication.inForce;
    var me = new Incarnation(leader.id, 1);
    var stays = new Incarnation(B, 2);
    var leaves = new Incarnation(C, 3);
    inForce.configured(
        StandbyNames.of(
            new SyncSetting.Members(new SyncSet(Set.of(me, stays, leaves), 3), false), leader.id));
    inForce.set(
        StandbyNames.of(
            new SyncSetting.Members(new SyncSet(Set.of(me, stays), 2), false), leader.id));
    return inForce
        .waiting()
        .filter(it -> it.awaited() == 1 && it.named().contains(leaves))
        .isPresent();
  }

  @Test
  void dataWithLessWalThanWasReportedIsAnotherIncarnation() {
    assertThat(isTheSameMemberWithLess(Mutation.NONE)).isFalse();
    assertThat(isTheSameMemberWithLess(Mutation.SHORTER_WAL_KEEPS_ITS_NAME)).isTrue();
  }

  private static boolean isTheSameMemberWithLess(Mutation mutation) {
    var scene = new Scene(mutation).asks(ballot(6, C)).reports(Optional.of(ballot(6, C)));
    scene.reports(Optional.of(ballot(6, C)), BEHIND);
    return scene.state.voter().incarnation().equals(new Incarnation(A, 1));
  }

  @Test
  void aTermThatWasPromisedToOneIsNotInheritedByAnother() {
    assertThat(storesAnInheritance(Mutation.NONE)).isFalse();
    assertThat(storesAnInheritance(Mutation.INHERITS_A_PROMISED_TERM)).isTrue();
  }

  private static boolean storesAnInheritance(Mutation mutation) {
    var scene = new Scene(mutation).asks(ballot(6, C)).reports(Optional.of(ballot(6, C)));
    var version = new Version(ballot(6, B), 1);
    scene.takes(new ElectionMessage.Inherit(new VersionedRecord(version, record().record())));
    return scene.state.voter().version().equals(version);
  }

  @Test
  void aPromiseWithoutAFenceDoesNotCount() {
    assertThat(winsWithoutAFence(Mutation.NONE)).isFalse();
    assertThat(winsWithoutAFence(Mutation.PROMISE_WITHOUT_A_FENCE)).isTrue();
  }

  private static boolean winsWithoutAFence(Mutation mutation) {
    var scene = new Scene(mutation);
    return scene
        .isPromised(scene.stands(), new Incarnation(C, 1), false)
        .sends(ElectionMessage.Accept.class::isInstance);
  }

  @Test
  void aReinitializedDirectoryIsNotTheMemberItReplaces() {
    var madeAnew = new Incarnation(C, 2);
    assertThat(winsWith(madeAnew, Mutation.NONE)).isFalse();
    assertThat(winsWith(madeAnew, Mutation.INCARNATION_IGNORED)).isTrue();
    assertThat(winsWith(new Incarnation(C, 1), Mutation.NONE)).isTrue();
  }

  private static boolean winsWith(Incarnation other, Mutation mutation) {
    var scene = new Scene(mutation);
    return scene.isPromised(scene.stands(), other).sends(ElectionMessage.Accept.class::isInstance);
  }

  @Test
  void walThatANewerTimelineWentOnFromCountsThoughItsNumberIsOlder() {
    assertThat(winsOverAnOlderTimeline(Mutation.NONE)).isFalse();
    assertThat(winsOverAnOlderTimeline(Mutation.OLDER_TIMELINES_IGNORED)).isTrue();
  }

  /**
   * Timeline 3 forked from 2 at 50. After its leader a had failed, b forked timeline 4 from 2 at
   * 90.
   */
  private static boolean winsOverAnOlderTimeline(Mutation mutation) {
    var history = List.of(entry(2, B, 10, 1), entry(3, A, 50, 2), entry(4, B, 90, 2));
    var scene = new Scene(mutation, withHistory(history));
    return scene
        .isPromised(scene.stands(), new Incarnation(C, 1), false, new Position(2, new Lsn(90)))
        .sends(ElectionMessage.Accept.class::isInstance);
  }

  private static HistoryEntry entry(int timeline, NodeId leader, long fork, int parent) {
    return new HistoryEntry(
        timeline, timeline, new Lsn(fork), leader, Optional.empty(), "", Optional.of(parent));
  }

  private static VersionedRecord withHistory(List<HistoryEntry> history) {
    var asynchronous = record().record().withSync(Optional.empty());
    return new VersionedRecord(
        record().version(), asynchronous.ledBy(5, B, 4).withHistory(history));
  }

  @Test
  void aCandidateThatHasPromisedANewerBallotDoesNotBeginToLead() {
    assertThat(leadsBelowItsPromise(Mutation.NONE)).isFalse();
    assertThat(leadsBelowItsPromise(Mutation.PROMOTED_UNDER_A_NEWER_PROMISE)).isTrue();
  }

  private static boolean leadsBelowItsPromise(Mutation mutation) {
    var scene = new Scene(mutation);
    var ballot = scene.stands();
    var newer = ballot(ballot.term() + 1, C);
    scene.isPromised(ballot, new Incarnation(C, 1));
    assertThat(scene.state.role()).isInstanceOf(ElectionRole.Accepting.class);
    assertThat(scene.asks(newer).reports(Optional.of(newer)).promisesFenced()).isTrue();
    scene.takes(new ElectionMessage.Accepted(C, store(C), new Version(ballot, 1)));
    return scene.state.role() instanceof ElectionRole.Leading;
  }

  @Test
  void dataThatWasConvertedBeforeAnElectionIsNotProposed() {
    assertThat(proposesAnUpgrade(Mutation.NONE, 0)).isTrue();
    assertThat(proposesAnUpgrade(Mutation.NONE, 2)).isFalse();
    assertThat(proposesAnUpgrade(Mutation.UPGRADED_AFTER_AN_ELECTION, 2)).isTrue();
  }

  /** The member leads again when its request of an earlier term arrives. */
  private static boolean proposesAnUpgrade(Mutation mutation, int termsAgo) {
    var scene = new Scene(mutation);
    var won = scene.stands();
    scene.isPromised(won, new Incarnation(C, 1));
    scene.takes(new ElectionMessage.Accepted(C, store(C), new Version(won, 1)));
    var replace = new RecordChange.Replace(1, "7002", 18, 1, List.of(A, C));
    var upgrade = new RecordChange.Upgrade(replace, won.term() - termsAgo);
    scene.takes(new ElectionInput.Propose(scene.now, 1, upgrade));
    var ballot = ((ElectionRole.Preparing) scene.state.role()).ballot();
    scene.reports(Optional.of(ballot)).isPromised(ballot, new Incarnation(C, 1));
    return scene.state.voter().record().filter(replace::isIn).isPresent();
  }

  /** {@link ScenarioTest} plays the same files with all rules. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          BETTER_WAL_NOT_FETCHED      | synchronous-holder-may-not-lead             | expected
          CONFIRMED_WAL_FORGOTTEN     | synchronous-standby-is-reverted             | was acknowledged
          FOLLOWS_UNMEASURED          | synchronous-diverged-member-returns         | was acknowledged
          REWOUND_WITHOUT_KEEPING_WAL | planner-leader-dies-during-a-rewind         | nobody leads
          RESTORED_PAST_THE_FORK      | synchronous-old-leader-fills-the-archive    | was acknowledged
          LAST_STANDBY_GIVEN_UP       | planner-last-standby-is-cloned-again        | in strict mode
          PRIMARY_RUNS_ON_WHEN_FENCED | synchronous-primary-is-fenced               | was acknowledged
          INHERITS_FROM_ONE_THAT_WROTE_NOTHING | successor-is-still-the-primary-before | goes back
          END_OF_THE_LEADER_IGNORED   | leader-tells-its-end-and-is-gone            | no leader
          REPLACED_LEADER_CAMPAIGNS   | synchronous-deposed-leader-returns          | was an election
          STOPPED_FOR_A_DEPOSED_PRIMARY | synchronous-deposed-leader-restarts       | but PostgreSQL
          """)
  void aScenarioFailsWithoutItsRule(Mutation off, String file, String how) throws IOException {
    var situation = ScenarioTest.read(file);
    assertThatThrownBy(() -> Scenario.play(situation, off))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining(how);
  }

  private static Ballot ballot(long term, NodeId candidate) {
    return new Ballot(term, candidate, store(candidate));
  }

  private static StoreId store(NodeId node) {
    return new StoreId(node + "-1");
  }

  private static VersionedRecord record() {
    var stores = new TreeMap<NodeId, StoreId>();
    List.of(A, B, C).forEach(it -> stores.put(it, store(it)));
    var members = Set.of(new Incarnation(A, 1), new Incarnation(B, 1), new Incarnation(C, 1));
    var record =
        new ClusterRecord(
            5,
            Optional.of(B),
            Optional.of(B),
            3,
            new VoterSet(stores),
            Optional.empty(),
            Optional.of(new SyncSet(members, 2)),
            List.of(),
            TTL_MS,
            Optional.of("7001"),
            Map.of());
    return new VersionedRecord(new Version(ballot(5, B), 1), record);
  }
}
