package dev.matriarch.protocol.node;

import static dev.matriarch.protocol.node.HaPolicySpace.OTHER;
import static dev.matriarch.protocol.node.HaPolicySpace.OURS;
import static dev.matriarch.protocol.node.HaPolicySpace.TIMELINE;
import static dev.matriarch.protocol.node.HaPolicySpace.mine;
import static dev.matriarch.protocol.node.writepath.LeaderViewBuilder.START;
import static dev.matriarch.protocol.node.writepath.LeaderViewBuilder.THIRD;
import static dev.matriarch.protocol.node.writepath.LeaderViewBuilder.TIMEOUT;
import static dev.matriarch.protocol.node.writepath.LeaderViewBuilder.down;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.node.state.WritePathVerdict;
import dev.matriarch.protocol.node.writepath.Downtime;
import dev.matriarch.protocol.node.writepath.WritePathRules;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Instance.Shutdown;
import dev.matriarch.protocol.postgres.WalDiskState;
import dev.matriarch.protocol.postgres.WritePath.OnDiskFull;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A leader whose PostgreSQL has crashed and does not come up again. */
class StartTimeoutTest {
  private static final Instance CRASHED =
      new Instance.Stopped(OURS, TIMELINE, Shutdown.PRIMARY_UNCLEAN);
  private static final LeaseView MINE = mine(Optional.of(OURS));
  private static final Optional<Operation> IDLE = Optional.empty();
  private static final Optional<Operation> STARTING = Optional.of(Operation.START_PRIMARY);

  @Test
  void aPrimaryThatDoesNotRestartInTimeFailsOver() {
    assertThat(down(START.minusMillis(1)).judge()).isEqualTo(new WritePathVerdict.Fine());
    assertThat(down(START).judge())
        .isEqualTo(
            new WritePathVerdict.StepDown(
                OTHER, "PostgreSQL has not come up again within 300 s", true));
    assertThat(down(START).alone().judge())
        .isInstanceOfSatisfying(
            WritePathVerdict.RemainLeader.class,
            it -> assertThat(it.because()).contains("no failover candidate"));
  }

  @Test
  void aCrashedPrimaryIsWaitedForOnlyWhereThatIsTheFasterWay() {
    assertThat(WritePathRules.startTimeout(Optional.empty(), true, true)).isZero();
    assertThat(WritePathRules.startTimeout(Optional.empty(), true, false))
        .isEqualTo(Duration.ofSeconds(3));
  }

  @Test
  void theTimeoutIsMinutesInAsynchronousModeUnlessItIsConfigured() {
    assertThat(WritePathRules.startTimeout(Optional.empty(), false, true)).isEqualTo(START);
    for (var synchronous : List.of(true, false)) {
      assertThat(WritePathRules.startTimeout(Optional.of(TIMEOUT), synchronous, true))
          .isEqualTo(TIMEOUT);
    }
  }

  @Test
  void aFailoverIsFasterIfTheSuccessorIsUpToDateAndHasASynchronousStandby() {
    var little = 30L << 20;
    var set = sync(2, "a", "b", "c");
    assertThat(faster(CRASHED, IDLE, set, nodes("b", "c"), little)).isTrue();
    assertThat(faster(CRASHED, IDLE, set, nodes("b", "c"), 40L << 20)).isFalse();
    assertThat(faster(CRASHED, IDLE, set, nodes("b", "d"), little)).isFalse();
    assertThat(faster(CRASHED, IDLE, sync(2, "a", "b"), nodes("b", "c"), little))
        .as("the set would have to change first")
        .isFalse();
  }

  @Test
  void aServerThatIsBeingStartedOrRecoversByItselfIsGivenItsTime() {
    var set = sync(2, "a", "b", "c");
    var recovering = new Instance.Starting(Optional.of(OURS), true);
    assertThat(faster(CRASHED, STARTING, set, nodes("b", "c"), 0)).isFalse();
    assertThat(faster(recovering, IDLE, set, nodes("b", "c"), 0)).isFalse();
  }

  @Test
  void aServerStartsInPlaceOnceDiskSpaceIsFreed() {
    var set = sync(2, "a", "b", "c");
    for (var room : WalDiskState.values()) {
      assertThat(WritePathRules.handsOverFaster(CRASHED, IDLE, room, set, nodes("b", "c"), 0))
          .as("%s", room)
          .isEqualTo(room != WalDiskState.FREED);
    }
  }

  private static boolean faster(
      Instance instance,
      Optional<Operation> busy,
      SyncSet sync,
      Set<NodeId> streamed,
      long toReplay) {
    return WritePathRules.handsOverFaster(
        instance, busy, WalDiskState.AVAILABLE, sync, streamed, toReplay);
  }

  private static Set<NodeId> nodes(String... names) {
    return Stream.of(names).map(NodeId::new).collect(Collectors.toSet());
  }

  private static SyncSet sync(int copies, String... nodes) {
    var members = Stream.of(nodes).map(it -> new Incarnation(new NodeId(it), 1));
    return new SyncSet(members.collect(Collectors.toSet()), copies);
  }

  @Test
  void onDiskFullAppliesWhenAFullDiskPreventsTheStart() {
    assertThat(down(START).full(OnDiskFull.STAY, Optional.of(THIRD)).judge())
        .isInstanceOfSatisfying(
            WritePathVerdict.RemainLeader.class,
            it -> assertThat(it.because()).contains("on_disk_full keeps this member"));
  }

  @Test
  void withATimeoutOfZeroACrashCausesAFailover() {
    var view = down(Duration.ZERO);
    view.timeout = Duration.ZERO;
    view.startTimeout = Duration.ZERO;
    assertThat(view.judge())
        .isEqualTo(new WritePathVerdict.StepDown(OTHER, "PostgreSQL is down", true));
  }

  @Test
  void theTimeoutRunsFromTheCrashUntilTheServerIsPrimaryAgain() {
    var down = Downtime.NONE.after(MINE, CRASHED, IDLE, WalDiskState.AVAILABLE, seconds(1));
    down =
        down.after(MINE, new Instance.Unobserved(), STARTING, WalDiskState.AVAILABLE, seconds(2));
    down = down.after(MINE, new Instance.Unobserved(), IDLE, WalDiskState.AVAILABLE, seconds(3));
    down =
        down.after(
            MINE,
            new Instance.Starting(Optional.of(OURS), true),
            IDLE,
            WalDiskState.AVAILABLE,
            seconds(4));
    assertThat(down.lasting(CRASHED, IDLE, seconds(4))).contains(seconds(3));
    var primary = new Instance.Primary(OURS, new Position(TIMELINE, new Lsn(7)));
    assertThat(down.after(MINE, primary, IDLE, WalDiskState.AVAILABLE, seconds(5)).since())
        .isEmpty();
  }

  /** The postmaster restarts recovery after each crash, and does not respond in between. */
  @Test
  void theTimeoutKeepsRunningIfTheServerCrashesInRecovery() {
    var recovering = new Instance.Starting(Optional.of(OURS), true);
    var unresponsive = new Instance.Unresponsive(Optional.of(OURS), true, Duration.ZERO);
    var down = Downtime.NONE.after(MINE, unresponsive, IDLE, WalDiskState.AVAILABLE, seconds(1));
    assertThat(down.since()).as("it has not ended for all that is known").isEmpty();
    for (var second : List.of(2, 3, 4, 5)) {
      var seen = second % 2 == 0 ? recovering : unresponsive;
      down = down.after(MINE, seen, IDLE, WalDiskState.AVAILABLE, seconds(second));
    }
    assertThat(down.lasting(unresponsive, IDLE, seconds(5))).as("it may be up again").isEmpty();
    assertThat(down.lasting(recovering, IDLE, seconds(5))).contains(seconds(3));
    assertThat(down.lasting(unresponsive, STARTING, seconds(5))).contains(seconds(3));
  }

  /**
   * A shutdown may wait for subscribers; meanwhile the server refuses connections as if it were
   * starting.
   */
  @Test
  void theTimeoutDoesNotRunWhileTheServerIsBeingStopped() {
    var ending = new Instance.Starting(Optional.of(OURS), true);
    var stop = Optional.of(Operation.STOP);
    assertThat(Downtime.NONE.after(MINE, ending, stop, WalDiskState.AVAILABLE, seconds(1)).since())
        .isEmpty();
  }

  @Test
  void theTimeoutDoesNotRunOnAStandbyOrAfterACleanStop() {
    var theirs = new LeaseView.Theirs(OTHER, HaPolicySpace.record(Optional.of(OURS)));
    assertThat(
            Downtime.NONE
                .after(theirs, CRASHED, STARTING, WalDiskState.AVAILABLE, seconds(1))
                .since())
        .isEmpty();
    for (var stopped :
        List.of(
            new Instance.Stopped(OURS, TIMELINE, Shutdown.PRIMARY_CLEAN),
            new Instance.Stopped(OURS, TIMELINE - 1, Shutdown.PRIMARY_UNCLEAN))) {
      assertThat(
              Downtime.NONE.after(MINE, stopped, IDLE, WalDiskState.AVAILABLE, seconds(1)).since())
          .isEmpty();
    }
  }

  @Test
  void theTimeoutRestartsOnceDiskSpaceIsFreed() {
    var full = Downtime.NONE.after(MINE, CRASHED, IDLE, WalDiskState.FULL, seconds(1));
    assertThat(
            full.after(MINE, CRASHED, STARTING, WalDiskState.FULL, seconds(60))
                .lasting(CRASHED, IDLE, seconds(60)))
        .contains(seconds(59));
    var roomy = full.after(MINE, CRASHED, IDLE, WalDiskState.AVAILABLE, seconds(61));
    assertThat(roomy.lasting(CRASHED, IDLE, seconds(62))).contains(seconds(1));
    assertThat(full.hasRoomAgain(WalDiskState.AVAILABLE)).isTrue();
    assertThat(roomy.hasRoomAgain(WalDiskState.AVAILABLE)).isFalse();
    var later = roomy.after(MINE, CRASHED, IDLE, WalDiskState.UNKNOWN, seconds(62));
    assertThat(later).as("it stayed for the room").isEqualTo(roomy);
    assertThat(later.room()).isEqualTo(WalDiskState.FREED);
  }

  @Test
  void aStartThatBeganOnAFullDiskIsAttributedToTheDisk() {
    var full = Downtime.NONE.after(MINE, CRASHED, IDLE, WalDiskState.FULL, seconds(1));
    var starting = full.after(MINE, CRASHED, STARTING, WalDiskState.AVAILABLE, seconds(60));
    assertThat(starting.room()).isEqualTo(WalDiskState.FULL);
    assertThat(starting.lasting(CRASHED, IDLE, seconds(60))).contains(seconds(59));
    var failed =
        starting.after(MINE, new Instance.Unobserved(), IDLE, WalDiskState.AVAILABLE, seconds(61));
    assertThat(failed).isEqualTo(new Downtime(Optional.of(seconds(61)), WalDiskState.FREED));
  }

  private static Duration seconds(int count) {
    return Duration.ofSeconds(count);
  }
}
