package dev.matriarch.actors.upkeep;

import static dev.matriarch.postgres.sync.SyncScene.A;
import static dev.matriarch.postgres.sync.SyncScene.B;
import static dev.matriarch.postgres.sync.SyncScene.BOTH;
import static dev.matriarch.postgres.sync.SyncScene.FOR_B;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.sync.SyncScene;
import dev.matriarch.postgres.sync.SyncSettingRollout;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.lifecycle.sync.StandbyProvisions;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncSetting;
import dev.matriarch.protocol.sync.SyncView;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The order in which PostgreSQL and the record are changed, and what is verified in between, on a
 * real primary and standby.
 */
@Tag("postgres")
class SyncKeeperTest {
  private static final Map<String, Object> OFF = Map.of();
  private static final Map<String, Object> IN_ORDER = Map.of("synchronous_mode", true);

  /** Strict, so that a slow host does not make the leader propose a set without standbys. */
  private static final Map<String, Object> QUORUM =
      Map.of("synchronous_mode", "quorum", "synchronous_mode_strict", true);

  private static final String WAITS_FOR_B = "ANY 1 (\"Bob's \"\"other\"\", b_000000000000000b\")";
  private static final String HOLDS = "ANY 1 (\"matriarch holds commits\")";
  private static final SyncSetting MEMBERS = new SyncSetting.Members(BOTH, false);

  /** Longer than a standby may be silent, and than the retry delay of a failed step. */
  private static final Duration A_WHILE = Duration.ofMillis(1_200);

  private static SyncScene scene;

  @BeforeAll
  static void open() throws Exception {

    scene = new SyncScene();
  }

  @AfterAll
  static void close() throws Exception {
    scene.thaw();

    scene.close();
  }

  @BeforeEach
  void settle() throws Exception {
    scene.settle();
  }

  @Test
  void theRecordIsAskedOnceCommitsWaitAndEarlierOnesAreThere() throws Exception {
    scene.write().get(10, TimeUnit.SECONDS);
    var written = Lsn.parse(scene.primary.query("SELECT pg_current_wal_flush_lsn()"));
    var keeper = leader(QUORUM);
    untilAsked(keeper);
    assertThat(scene.shown()).isEqualTo(WAITS_FOR_B).isEqualTo(FOR_B.format());
    assertThat(scene.confirmed()).isGreaterThanOrEqualTo(written);

    // While the proposal's outcome is unknown, nothing changes, even if the standby stops
    // responding.
    scene.freezeReceiver();
    var commit = scene.write();
    scene.awaitHeld();
    keeper.during(
        A_WHILE, "one change at a time", () -> keeper.asked().size() == 1 && !keeper.isSettled());
    assertThat(scene.shown()).isEqualTo(WAITS_FOR_B);
    assertThat(commit).isNotDone();
    scene.thaw();
    commit.get(10, TimeUnit.SECONDS);

    keeper.chosen();
    keeper.until("all is as it should be", keeper::isSettled);
    assertThat(keeper.asked()).containsExactly(Optional.of(BOTH));
    assertThat(keeper.problems()).isEmpty();
  }

  @Test
  void theTimeBeforeTheFirstStandbyIsOneEvent() throws Exception {
    assertThat(settled().events)
        .extracting(it -> it.get("kind"))
        .containsExactly("commits_unreplicated");
  }

  /** Commits must keep waiting for the standby as long as the record relies on that. */
  @Test
  void switchedOffTheRecordGoesFirst() throws Exception {
    var keeper = settled();
    keeper.leads(1, OFF, Optional.of(BOTH));
    keeper.until("the record is asked again", () -> keeper.asked().size() == 2);
    keeper.during(A_WHILE, "commits wait", () -> scene.shown().equals(WAITS_FOR_B));
    assertThat(keeper.asked()).containsExactly(Optional.of(BOTH), Optional.empty());
    keeper.chosen();
    keeper.until("commits wait for nobody", () -> scene.shown().isEmpty() && keeper.isSettled());
  }

  @Test
  void noSetIsProposedWhileTheStandbyLacksEarlierCommits() throws Exception {
    scene.freezeReceiver();
    scene.write().get(10, TimeUnit.SECONDS);
    bring(FOR_B);
    var keeper = leader(QUORUM);
    keeper.during(A_WHILE, "nothing is asked", () -> keeper.asked().isEmpty());
    scene.thaw();
    untilAsked(keeper);
  }

  /**
   * The restarted agent knows that all processes use the value, but not which commits the standby
   * has.
   */
  @Test
  void anAgentThatStartsBetweenTheSettingAndTheRecordCompletesTheChange() throws Exception {
    bring(FOR_B);
    var keeper = leader(QUORUM);
    untilAsked(keeper);
    assertThat(scene.shown()).isEqualTo(WAITS_FOR_B);
  }

  @Test
  void aRefusedChangeIsAskedForAgainAndNotAtOnce() throws Exception {
    var keeper = leader(QUORUM);
    untilAsked(keeper);
    var refused = System.nanoTime();
    keeper.decided(new ElectionEffect.Verdict.Refused("not now"));
    keeper.until("it is asked again", () -> keeper.asked().size() == 2);
    assertThat(Duration.ofNanos(System.nanoTime() - refused)).isGreaterThan(Duration.ofMillis(490));
    assertThat(keeper.asked()).containsOnly(Optional.of(BOTH));
  }

  @Test
  void aChangeWithAnUnknownOutcomeIsNotRetriedBeforeTheNextElection() throws Exception {
    var keeper = leader(QUORUM);
    untilAsked(keeper);
    keeper.decided(new ElectionEffect.Verdict.Unknown("it stands again"));
    keeper.during(
        A_WHILE,
        "all is left alone",
        () -> keeper.asked().size() == 1 && scene.shown().equals(WAITS_FOR_B));
    keeper.leads(2, QUORUM, Optional.empty());
    keeper.until("it is asked again", () -> keeper.asked().size() == 2);
  }

  @Test
  void aCheckpointerThatDoesNotReadTheSettingKeepsTheRecordAndIsNamed() throws Exception {
    scene.freezeCheckpointer();
    var keeper = leader(QUORUM);
    untilProblem(keeper);
    assertThat(keeper.problems())
        .containsExactly(
            "commits are not synchronous yet: the checkpointer has not read the setting");
    assertThat(keeper.asked()).isEmpty();
    // SHOW claims that commits are blocked, but they are not.
    assertThat(scene.shown()).isEqualTo(HOLDS);
    scene.write().get(10, TimeUnit.SECONDS);
    keeper.during(A_WHILE, "nobody", () -> keeper.inUse().contains(new SyncSetting.Unset()));
    keeper.until("it becomes a condition", () -> !keeper.conditions.all().isEmpty());
    assertThat(keeper.conditions.all().getFirst().text())
        .contains("synchronous_standby_names", "the checkpointer has not read the setting");
    assertThat(keeper.asked()).isEmpty();
    scene.thaw();
    untilAsked(keeper);
    assertThat(keeper.conditions.all()).isEmpty();
  }

  @Test
  void aWalsenderThatDoesNotReadTheSettingKeepsTheRecordAndIsNamed() throws Exception {
    scene.freezeSender();
    var keeper = leader(QUORUM);
    untilProblem(keeper);
    assertThat(keeper.problems())
        .singleElement()
        .asString()
        .matches("walsender \\d+ \\(streaming\\) has not confirmed [0-9A-F]+/[0-9A-F]+");
    assertThat(scene.shown()).isEqualTo(WAITS_FOR_B);
    assertThat(keeper.asked()).isEmpty();
    scene.thaw();
    untilAsked(keeper);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\"somebody else\""})
  void aValueSetByAlterSystemIsReportedAndSetRight(String value) throws Exception {
    setRightAfter(() -> {
      scene.primary.execute("ALTER SYSTEM SET synchronous_standby_names = '%s'".formatted(value));
      return true;
    });
  }

  @Test
  void aValueSetInTheFileIsReportedAndSetRight() throws Exception {
    setRightAfter(() -> {
      var file = scene.primary.dataDir().resolve("postgresql.conf");
      var text = Files.readString(file);
      var without = text.replaceAll("(?m)^synchronous_standby_names = .*\n", "");
      assertThat(without).isNotEqualTo(text);
      Files.writeString(file, without);
      return true;
    });
  }

  private void setRightAfter(Callable<Boolean> byHand) throws Exception {
    var keeper = settled();
    assertThat(keeper.inUse()).containsExactly(MEMBERS);
    assertThat(byHand.call()).isTrue();
    scene.primary.execute("SELECT pg_reload_conf()");
    keeper.until(
        "it is reported", () -> keeper.inUse().size() == 2 && keeper.inUse().contains(MEMBERS));
    keeper.until(
        "it is set right", () -> keeper.inUse().equals(Set.of(MEMBERS)) && keeper.isSettled());
    scene.primary.execute("SELECT pg_reload_conf()");
    assertThat(scene.shown()).isEqualTo(WAITS_FOR_B);
    assertThat(keeper.asked()).as("the record was right").hasSize(1);
  }

  @Test
  void theOperatorsSettingIsKeptIfSynchronousModeWasNeverEnabled() throws Exception {
    scene.forgetSetting();
    scene.primary.execute("ALTER SYSTEM SET synchronous_standby_names = '*'");
    scene.primary.execute("SELECT pg_reload_conf()");
    TestHost.eventually("it is in force", () -> scene.shown().equals("*"));
    var keeper = leader(OFF);
    keeper.during(A_WHILE, "the operator's", () -> scene.shown().equals("*"));
    assertThat(keeper.node.state.sync().waitsFor()).as("nobody has looked").isEmpty();
    assertThat(keeper.pieces()).isZero();
    assertThat(keeper.asked()).isEmpty();
    assertThat(keeper.host.resources().syncSetting().isManaged()).isFalse();
    var theirs = new StandbyNames(false, 1, List.of("their tool"));
    assertThat(StandbyProvisions.atRestart(keeper.node.state).apply(theirs)).isEqualTo(theirs);
  }

  @Test
  void aNewPrimaryHoldsCommitsUntilTheSetIsKnown() throws Exception {
    scene.stopStandby();
    var keeper = leader(QUORUM);
    scene.restartPrimary(keeper.host, StandbyProvisions.standbyNames(keeper.node.state));
    keeper.see();
    assertThat(scene.shown()).isEqualTo(HOLDS);
    var commit = scene.write();
    scene.awaitHeld();
    keeper.during(A_WHILE, "it is held", () -> scene.shown().equals(HOLDS) && !commit.isDone());
    assertThat(keeper.asked()).as("a set without anybody").isEmpty();
    scene.startStandby();
    untilAsked(keeper);
    assertThat(scene.shown()).isEqualTo(WAITS_FOR_B);
    commit.get(10, TimeUnit.SECONDS);
  }

  /** PostgreSQL may keep running for a while, and the change in progress completes. */
  @Test
  void aLeaderThatIsLostInTheMiddleAsksForNothingAndBeginsNothing() throws Exception {
    scene.freezeCheckpointer();
    var keeper = leader(QUORUM);
    keeper.until("it has begun", () -> scene.shown().equals(HOLDS));
    var pieces = keeper.pieces();
    keeper.follows(B.node(), QUORUM, Optional.empty());
    scene.thaw();
    keeper.until("the change has ended", () -> keeper.pieces() > pieces);
    assertThat(scene.shown()).isEqualTo(WAITS_FOR_B);
    bring(StandbyNames.HOLD);
    keeper.during(A_WHILE, "nothing is begun", () -> scene.shown().equals(HOLDS));
    assertThat(keeper.asked()).isEmpty();
    assertThat(keeper.inUse()).as("what nobody looks at is not told").isEmpty();
  }

  @Test
  void aChangeInProgressEndsWhenTheServerStops() throws Exception {
    scene.freezeCheckpointer();
    var keeper = leader(QUORUM);
    keeper.until("it has begun", () -> scene.shown().equals(HOLDS));
    keeper.follows(B.node(), QUORUM, Optional.empty());
    SyncScene.done(keeper.host.stop(true));
    scene.thaw();
    SyncScene.done(keeper.host.startStandby(scene.primary.dynamic(), Optional.empty(), _ -> {}));
    keeper.see();
    try {
      untilProblem(keeper);
      keeper.during(A_WHILE, "nothing more", () -> scene.shown().equals(HOLDS));
      assertThat(keeper.host.resources().syncSetting().forConfiguration())
          .contains(StandbyNames.HOLD);
      assertThat(keeper.asked()).isEmpty();
    } finally {
      scene.restartPrimary(keeper.host, StandbyNames.NONE);
    }
  }

  /** Observations from one leadership are not valid in the next. */
  @Test
  void aChangeOfAnEarlierLeadershipHoldsNothingUp() throws Exception {
    var keeper = leader(QUORUM);
    untilAsked(keeper);
    keeper.follows(B.node(), QUORUM, Optional.empty());
    keeper.decided(new ElectionEffect.Verdict.Unknown("another member leads"));
    keeper.during(A_WHILE, "nothing is asked", () -> keeper.asked().size() == 1);
    assertThat(keeper.host.resources().syncSetting().standbys()).isEmpty();
    keeper.leads(3, QUORUM, Optional.empty());
    keeper.until("it is asked again", () -> keeper.asked().size() == 2);
  }

  @Test
  void whileAnOperationIsUnderWayTheSettingIsLeftAlone() throws Exception {
    var keeper = leader(QUORUM);
    keeper.beginsStop();
    keeper.during(A_WHILE, "left alone", () -> scene.shown().isEmpty());
    assertThat(keeper.asked()).isEmpty();
    keeper.stopFails();
    keeper.see();
    untilAsked(keeper);
  }

  @Test
  void theMarkerOfAnIdlePrimaryProvesItsStandbyWhileCommitsAreBlocked() throws Exception {
    bring(StandbyNames.HOLD);
    var end = Lsn.parse(scene.primary.query("SELECT pg_current_wal_flush_lsn()"));
    var writer = SyncScene.agent(scene.primary).resources().syncSetting();

    assertThat(writer.writeMarker()).isEmpty();

    writer.endSession();
    TestHost.eventually(
        "the standby reports its replay",
        () ->
            scene.primary.answers(
                "SELECT replay_lsn > '%s' FROM pg_stat_replication".formatted(end), "t"));
  }

  @Test
  void aStandbyHasTheSettingWithWhichItWouldBePromoted() throws Exception {
    var keeper = new TurnedKeeper(scene.standby, B);
    var all = new SyncSet(Set.of(A, B, new Incarnation(new NodeId("c"), 3)), 2);
    keeper.follows(A.node(), QUORUM, Optional.of(all));
    keeper.until(
        "the quorum without the leader",
        () -> SyncScene.shown(scene.standby).equals("ANY 1 (\"c_0000000000000003\")"));
    keeper.follows(A.node(), IN_ORDER, Optional.of(BOTH));
    keeper.until("no standby would remain", () -> SyncScene.shown(scene.standby).equals(HOLDS));
    keeper.during(A_WHILE, "it asks for nothing", () -> keeper.asked().isEmpty());
    assertThat(keeper.problems()).isEmpty();
    scene.awaitStreaming();
  }

  /** A new leader that has its standby's status, and has not yet read PostgreSQL's setting. */
  private static TurnedKeeper leader(Map<String, Object> dynamic) {
    var keeper = new TurnedKeeper(scene.primary, A);
    keeper.hears(B, scene.standby);
    keeper.leads(1, dynamic, Optional.empty());
    return keeper;
  }

  private static void untilAsked(TurnedKeeper keeper) throws Exception {
    keeper.until("the record is asked for the set", () -> !keeper.asked().isEmpty());
    assertThat(keeper.asked()).containsExactly(Optional.of(BOTH));
  }

  private static void untilProblem(TurnedKeeper keeper) throws Exception {
    keeper.until("a reason is given", () -> !keeper.problems().isEmpty());
  }

  private static TurnedKeeper settled() throws Exception {
    var keeper = leader(QUORUM);
    untilAsked(keeper);
    keeper.chosen();
    keeper.until("all is as it should be", keeper::isSettled);
    assertThat(keeper.host.resources().syncSetting().standbys())
        .extracting(SyncView.Standby::incarnation)
        .containsExactly(B);
    return keeper;
  }

  /** Applies the value as an agent would that exits right afterward. */
  private static void bring(StandbyNames value) {
    assertThat(SyncScene.agent(scene.primary).resources().syncSetting().apply(value))
        .isInstanceOf(SyncSettingRollout.Result.InEffect.class);
  }
}
