package dev.matriarch.actors.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.Statuses;
import dev.matriarch.actors.postgres.Upstream;
import dev.matriarch.actors.postgres.guardian.Watchdog;
import dev.matriarch.config.settings.WatchdogSettings;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Against;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.timeline.Rejoin;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** What is known, step by step, and what the election is told of it. */
public class NodeStateTest {
  private static final NodeId ME = new NodeId("a");
  private static final NodeId OTHER = new NodeId("b");
  private static final String ID = "7000000000000000001";
  private static final int TIMELINE = 3;
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Seen DOWN =
      new Seen.Down(ID, new Position(TIMELINE, Lsn.ZERO), Instance.Shutdown.PRIMARY_UNCLEAN);

  private final NodeState knowledge = new NodeState(ME, false, Set.of(ME), Map.of());
  private Duration now = Duration.ofHours(1);
  private LocalPostgres told = LocalPostgres.NOTHING;

  // --- who answers ------------------------------------------------------------------------------

  @Test
  void aMemberThatHasToldOfNoPostgresIsAWitnessAlsoWhenItIsSilent() {
    assertThat(knowledge.members().witnesses().contains(OTHER)).isFalse();
    knowledge.heard(new TreeMap<>(Map.of(OTHER, Statuses.of(OTHER))));
    knowledge.heard(new TreeMap<>());
    assertThat(knowledge.members().witnesses().contains(OTHER)).isTrue();
    var server = new Endpoint("10.0.0.2", 5432);
    knowledge.heard(new TreeMap<>(Map.of(OTHER, Statuses.primary(OTHER, server, TIMELINE))));
    assertThat(knowledge.members().witnesses().contains(OTHER)).isFalse();
  }

  // --- crashes ----------------------------------------------------------------------------------

  @Test
  void crashesInARowAreCountedAlsoAfterALongLife() {
    see(primary());
    now = now.plus(Duration.ofHours(5));
    see(primary());
    for (var crash = 1; crash <= HaView.CRASHES_MAX; crash++) {
      see(DOWN);
      see(DOWN);
      assertThat(knowledge.crashes()).isEqualTo(crash);
      run(new Decision.StartPrimary(TIMELINE, "test"));
      end();
      see(primary());
      now = now.plus(SECOND);
    }
    assertThat(tell().able()).as("others go first").isFalse();
  }

  @Test
  void aMinuteWithoutACrashIsANewBeginning() {
    see(primary());
    see(DOWN);
    run(new Decision.StartPrimary(TIMELINE, "test"));
    end();
    see(primary());
    now = now.plus(SECOND.multipliedBy(61));
    see(primary());
    assertThat(knowledge.crashes()).isZero();
  }

  @Test
  void anEndIsCountedOnceWhoeverSeesItFirst() {
    see(primary());
    knowledge.postmasterGone(false, now);
    see(DOWN);
    knowledge.postmasterGone(false, now);
    assertThat(knowledge.crashes()).isOne();
  }

  @Test
  void theEndOfAStandbyIsNoCrash() {
    see(primary());
    see(standby());
    see(DOWN);
    assertThat(knowledge.crashes()).isZero();
  }

  // --- what may be a primary --------------------------------------------------------------------

  @Test
  void thePromotionIsToldFromBeforeItsBeginUntilItsResultWasSeen() {
    leads(TIMELINE);
    see(standby());
    assertThat(tell().primaryOn()).isEmpty();
    run(new Decision.Promote(TIMELINE, TIMELINE, "test"));
    assertThat(tell().primaryOn()).contains(TIMELINE);
    see(standby());
    assertThat(tell().primaryOn()).contains(TIMELINE);
    end();
    assertThat(knowledge.instance(now)).isInstanceOf(Instance.Unseen.class);
    assertThat(tell().primaryOn()).contains(TIMELINE);
    see(primary());
    assertThat(tell().primaryOn()).contains(TIMELINE);
  }

  @Test
  void aPromotionThatCameToNothingIsOverOnceThatWasSeen() {
    for (var result : List.of(standby(), DOWN)) {
      see(standby());
      run(new Decision.Promote(TIMELINE, TIMELINE, "test"));
      end();
      assertThat(tell().primaryOn()).contains(TIMELINE);
      see(result);
      assertThat(tell().primaryOn()).isEmpty();
    }
  }

  @Test
  void aPrimaryThatStartsForLongIsToldAllTheTime() {
    leads(TIMELINE);
    see(DOWN);
    assertThat(tell().primaryOn()).isEmpty();
    run(new Decision.StartPrimary(TIMELINE, "test"));
    end();
    for (var seen :
        List.of(
            new Seen.Starting(Optional.empty(), true),
            new Seen.Silent(Optional.empty(), "", true),
            new Seen.Starting(Optional.empty(), true))) {
      see(seen);
      assertThat(tell().primaryOn()).as("%s", seen).contains(TIMELINE);
    }
    see(primary());
    assertThat(tell().primaryOn()).contains(TIMELINE);
  }

  @Test
  void anAgentThatFindsAPrimaryStartingOrHangingTellsTheRecordsTimeline() {
    Hears.lease(knowledge, new LeaseView.Vacant(Optional.of(record(TIMELINE))));
    for (var seen :
        List.of(
            new Seen.Starting(Optional.empty(), true),
            new Seen.Silent(Optional.empty(), "", true),
            new Seen.Promoting())) {
      told = LocalPostgres.NOTHING;
      see(seen);
      assertThat(tell().primaryOn()).as("%s", seen).contains(TIMELINE);
    }
  }

  @Test
  void whatRunsIsNotTakenForStoppedWhateverItsFilesSay() {
    see(primary());
    tell();
    for (var seen : List.of(DOWN, new Seen.NoData(false), new Seen.Unusable("cannot be read"))) {
      knowledge.saw(new Observation(0, seen, Optional.empty(), false, Optional.empty()), true, now);
      assertThat(knowledge.instance(now))
          .isEqualTo(new Instance.Silent(Optional.empty(), true, Duration.ZERO));
      assertThat(tell().primaryOn()).contains(TIMELINE);
      assertThat(knowledge.crashes()).isZero();
    }
  }

  /** Else its lease could not be released. */
  @Test
  void whatWasKilledIsNoPrimaryThoughItsProcessIsStillThere() {
    leads(TIMELINE);
    see(primary());
    assertThat(tell().primaryOn()).contains(TIMELINE);
    var killed = new Observation(0, new Seen.Killed(), Optional.empty(), false, Optional.empty());
    knowledge.saw(killed, true, now);
    assertThat(knowledge.instance(now)).isEqualTo(new Instance.Killed());
    assertThat(tell().primaryOn()).isEmpty();
    assertThat(tell().position()).isEmpty();
    assertThat(tell().hasData()).contains(true);
    assertThat(tell().able()).isFalse();
  }

  @Test
  void aStandbyThatLetsNobodyInAnyMoreDoesNotStand() {
    see(standby());
    assertThat(tell().able()).isTrue();
    var ending = new Observation(0, standby(), Optional.empty(), true, Optional.empty());
    knowledge.saw(ending, true, now);
    assertThat(tell().able()).isFalse();
    assertThat(ElectionReport.ability(knowledge, now).hindrances())
        .containsExactly(Hindrance.STOPPING);
    see(standby());
    assertThat(tell().able()).isTrue();
    run(new Decision.Fence("test"));
    knowledge.saw(ending, true, now);
    assertThat(tell().able()).as("an operation of its own ends it and starts it again").isTrue();
  }

  @Test
  void aStandbyThatHangsIsNoPrimary() {
    see(primary());
    see(DOWN);
    see(new Seen.Silent(Optional.empty(), "", false));
    assertThat(tell().primaryOn()).isEmpty();
    assertThat(knowledge.instance(now))
        .isEqualTo(new Instance.Silent(Optional.empty(), false, Duration.ZERO));
  }

  // --- positions --------------------------------------------------------------------------------

  @Test
  void dataThatAreRemadeHaveNoPosition() {
    for (var decision :
        List.of(new Decision.Clone(OTHER, "test"), new Decision.Rewind(OTHER, "test"))) {
      see(standby());
      assertThat(tell().position()).isPresent();
      run(decision);
      assertThat(tell().position()).isEmpty();
      assertThat(tell().able()).isFalse();
      end();
      see(new Seen.Starting(Optional.empty(), false));
      assertThat(tell().position()).as("not the one from before").isEmpty();
      assertThat(tell().able()).isFalse();
      see(standby());
      assertThat(tell().position()).contains(new Position(TIMELINE, new Lsn(9)));
    }
  }

  @Test
  void aNodeWithoutTheWatchdogThatIsRequiredDoesNotStand() {
    see(standby());
    for (var mode : WatchdogSettings.Mode.values()) {
      knowledge
          .guardian()
          .use(
              new Watchdog(
                  new WatchdogSettings(
                      mode, Path.of("/nowhere/dog"), Duration.ofSeconds(-1), false)));
      assertThat(tell().able()).isEqualTo(mode != WatchdogSettings.Mode.REQUIRED);
    }
  }

  @Test
  void aNodeWhosePositionIsNotKnownDoesNotStand() {
    see(DOWN);
    assertThat(tell().able()).isFalse();
    see(new Seen.Starting(Optional.empty(), false));
    assertThat(tell().able()).isFalse();
    see(standby());
    assertThat(tell().able()).isTrue();
    see(new Seen.NoData(false));
    assertThat(tell().able()).as("it may make a new cluster").isTrue();
  }

  /** The next leader need not wait until it is started. */
  @Test
  void aPrimaryThatHasShutDownTellsWhatItHoldsAndDoesNotStand() {
    var end = new Position(TIMELINE, new Lsn(8));
    for (var how : Instance.Shutdown.values()) {
      see(new Seen.Down(ID, new Position(TIMELINE, new Lsn(7)), how));
      Hears.lease(knowledge, new LeaseView.Vacant(Optional.of(record(TIMELINE))));
      assertThat(tell().position()).as("asynchronous, %s", how).isEmpty();
      var sync = new SyncSet(Set.of(new Incarnation(ME, 1), new Incarnation(OTHER, 2)), 2);
      Hears.lease(
          knowledge,
          new LeaseView.Vacant(Optional.of(record(TIMELINE).withSync(Optional.of(sync)))));
      assertThat(tell().position())
          .as("synchronous, %s", how)
          .isEqualTo(Optional.of(end).filter(_ -> how == Instance.Shutdown.PRIMARY_CLEAN));
      assertThat(tell().able()).isFalse();
    }
  }

  // --- leaders ----------------------------------------------------------------------------------

  @Test
  void theAddressOfASilentLeaderIsKept() {
    var address = new Endpoint("10.0.0.2", 5432);
    Hears.lease(knowledge, new LeaseView.Theirs(OTHER, record(TIMELINE)));
    assertThat(knowledge.view(now).leaderAddressed()).isFalse();
    knowledge.heard(new TreeMap<>(Map.of(OTHER, Statuses.primary(OTHER, address, TIMELINE))));
    knowledge.heard(new TreeMap<>());
    assertThat(knowledge.upstreamOf(OTHER))
        .contains(new Upstream(OTHER, address, RestoreLimit.NONE));
    assertThat(knowledge.view(now).leaderAddressed()).isTrue();
    assertThat(knowledge.view(now).leaderReady()).isFalse();
  }

  @Test
  void whatCannotBeRecoveredIsToBeCloned() {
    Hears.lease(knowledge, new LeaseView.Theirs(OTHER, record(TIMELINE)));
    knowledge.recovered(false, now);
    knowledge.recovered(true, now);
    knowledge.recovered(false, now);
    knowledge.recovered(false, now);
    assertThat(knowledge.view(now).rejoin()).isEmpty();
    knowledge.recovered(false, now);
    assertThat(knowledge.view(now).rejoin()).contains(Rejoin.CLONE);
  }

  @Test
  void whoStreamsWasJudgedWronglyIfItShouldNotFollow() {
    Hears.lease(knowledge, new LeaseView.Theirs(OTHER, record(TIMELINE)));
    for (var rejoin : Rejoin.values()) {
      var judged =
          new Learned.Judged(rejoin, new Against(OTHER, knowledge.term()), Optional.empty());
      var result = new OperationResult(Operation.JUDGE, new Outcome.Done(""), judged);
      OperationRules.of(result, knowledge, now);
      see(standby());
      assertThat(knowledge.view(now).rejoin()).contains(rejoin);
      see(streaming(TIMELINE));
      assertThat(knowledge.view(now).rejoin().filter(it -> it != Rejoin.FOLLOW)).isEmpty();
    }
  }

  @Test
  void whatHasJustComeFromThePrimaryIsTold() {
    Hears.lease(knowledge, new LeaseView.Theirs(OTHER, record(TIMELINE)));
    see(streaming(TIMELINE, Duration.ofMillis(10)));
    assertThat(tell().replication().receives()).isTrue();
    run(new Decision.Fence("test"));
    assertThat(tell().replication().receives()).as("it is being shut off").isFalse();
    end();
    see(streaming(TIMELINE, Duration.ofMillis(600)));
    assertThat(tell().replication().receives()).isFalse();
    see(standby());
    assertThat(tell().replication().receives()).isFalse();
  }

  // ----------------------------------------------------------------------------------------------

  private void leads(int timeline) {
    Hears.lease(knowledge, new LeaseView.Mine(Ballot.NONE, now.plus(SECOND), record(timeline)));
  }

  private void run(Decision decision) {
    knowledge.begins(decision);
  }

  private void end() {
    var operation = knowledge.work().busy().orElseThrow();
    OperationRules.of(OperationResult.of(operation, new Outcome.Done("")), knowledge, now);
  }

  private void see(Seen seen) {
    knowledge.saw(new Observation(0, seen, Optional.empty(), false, Optional.empty()), false, now);
  }

  private LocalPostgres tell() {
    told = ElectionReport.of(knowledge, Tags.NONE, told, now);
    return told;
  }

  public static Seen primary() {
    return up(new InstanceStatus.Primary(TIMELINE, new Lsn(9), new Lsn(9)));
  }

  public static Seen standby() {
    return standby(TIMELINE, Optional.empty());
  }

  static Seen streaming(int timeline) {
    return streaming(timeline, Duration.ZERO);
  }

  private static Seen streaming(int timeline, Duration silence) {
    var none = Optional.<Lsn>empty();
    return standby(
        timeline,
        Optional.of(
            new InstanceStatus.WalReceiver(
                "streaming",
                timeline,
                none,
                none,
                Optional.empty(),
                Optional.empty(),
                Optional.of(silence))));
  }

  private static Seen standby(int timeline, Optional<InstanceStatus.WalReceiver> receiver) {
    return up(
        new InstanceStatus.Standby(
            timeline,
            Optional.of(new Lsn(9)),
            Optional.of(new Lsn(8)),
            Optional.empty(),
            false,
            InstanceStatus.UpstreamSetting.of(""),
            receiver));
  }

  private static Seen up(InstanceStatus.Role role) {
    return new Seen.Up(
        new InstanceStatus(ID, 150_000, Instant.EPOCH, role, List.of(), List.of(), List.of()),
        false);
  }

  public static ClusterRecord record(int timeline) {
    return new ClusterRecord(
        5,
        Optional.of(OTHER),
        Optional.of(OTHER),
        timeline,
        new VoterSet(new TreeMap<>()),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        5_000,
        Optional.of(ID),
        Map.of());
  }
}
