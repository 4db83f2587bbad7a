package dev.matriarch.actors.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.Statuses;
import dev.matriarch.actors.postgres.os.ProcessId;
import dev.matriarch.actors.postgres.sql.WriteProbe;
import dev.matriarch.actors.state.Hears;
import dev.matriarch.actors.state.NodeStateTest;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.node.state.WritePathVerdict;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.postgres.WritePath.Fault;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A leader whose PostgreSQL ends by itself while its standbys stream: what for is looked first. */
class WriteWatchTest {
  private static final Incarnation A = new Incarnation(new NodeId("a"), 1);
  private static final Incarnation B = new Incarnation(new NodeId("b"), 2);
  private static final Incarnation C = new Incarnation(new NodeId("c"), 3);
  private static final Endpoint SOMEWHERE = new Endpoint("127.0.0.1", 1);
  private static final Seen DOWN =
      new Seen.Down(
          "7000000000000000001", new Position(3, Lsn.ZERO), Instance.Shutdown.PRIMARY_UNCLEAN);
  private static final WalSpace ROOM = new WalSpace(1L << 40, 1 << 24);
  private static final WalSpace FULL = new WalSpace(0, 1 << 24);

  private final NodeState knowledge =
      new NodeState(A.node(), false, Set.of(A.node(), B.node(), C.node()), Map.of());
  private final Asked asked = new Asked();
  private final WriteWatch watch = new WriteWatch(asked);
  private Duration now = Duration.ofHours(1);

  /** Counts what it is asked for; the test answers. */
  private static final class Asked implements WriteAttempts {
    private int measurements;
    private long attempt;
    private boolean checksLoad;

    @Override
    public void checkLoad(ProcessId postmaster, OptionalInt backend, Duration age) {
      checksLoad = true;
    }

    @Override
    public void begin(Commit commit) {
      attempt = commit.number();
    }

    @Override
    public void measure() {
      measurements++;
    }
  }

  @BeforeEach
  void leads() {
    var sync = Optional.of(new SyncSet(Set.of(A, B, C), 2));
    Hears.lease(
        knowledge,
        new LeaseView.Mine(
            Ballot.NONE, now.plusSeconds(60), NodeStateTest.record(3).withSync(sync)));
    knowledge.heard(
        new TreeMap<>(
            Map.of(
                B.node(), Statuses.streaming(B, SOMEWHERE, "0/9"),
                C.node(), Statuses.streaming(C, SOMEWHERE, "0/9"))));
    see(NodeStateTest.primary());
    assertThat(asked.measurements).isEqualTo(1);
  }

  @Test
  void aCrashedPrimaryKeepsTheLeaseWhileEtcdIsFull() {
    Hears.fullStore(knowledge);
    measured(ROOM);
    see(DOWN);
    measured(ROOM);

    assertThat(verdict()).isInstanceOf(WritePathVerdict.Fine.class);
  }

  @Test
  void itHandsOverOnceThereWasRoomAfterTheEnd() {
    measured(ROOM);
    see(DOWN);
    assertThat(verdict())
        .as("of the disk as it was before")
        .isInstanceOf(WritePathVerdict.Look.class);
    assertThat(asked.measurements).isEqualTo(2);
    measured(ROOM);
    assertThat(verdict()).isInstanceOf(WritePathVerdict.Leave.class);
  }

  @Test
  void whatWasAskedBeforeTheEndIsAskedAgain() {
    see(DOWN);
    measured(ROOM);
    assertThat(verdict()).isInstanceOf(WritePathVerdict.Look.class);
    assertThat(asked.measurements).isEqualTo(2);
  }

  @Test
  void aDiskThatHasJustBecomeFullIsNoReasonToHandOverAtOnce() {
    measured(ROOM);
    see(DOWN);
    measured(FULL);
    assertThat(verdict()).isNotInstanceOf(WritePathVerdict.Leave.class);
  }

  @Test
  void whoStayedOnAFullDiskStartsInPlaceOnceThereIsRoom() {
    see(DOWN);
    measured(FULL);
    assertThat(verdict()).isInstanceOf(WritePathVerdict.Endure.class);
    now = now.plusSeconds(3600);
    measured(ROOM);
    assertThat(verdict()).isInstanceOf(WritePathVerdict.Fine.class);
  }

  @Test
  void aStartThatHasFailedRestsHoweverMuchRoomThereIs() {
    see(DOWN);
    measured(ROOM);
    knowledge.putsOff(Operation.START_PRIMARY, now.plusSeconds(1));
    look();
    assertThat(knowledge.work().resting(now, Optional.empty())).contains(Operation.START_PRIMARY);
  }

  @Test
  void aDiskThatDoesNotAnswerIsNotWaitedForForLong() {
    measured(ROOM);
    see(DOWN);
    now = now.plusMillis(200);
    look();
    assertThat(verdict()).isInstanceOf(WritePathVerdict.Leave.class);
  }

  @Test
  void timeInWhichTheServerWaitsForACpuIsNoFailureUntilTheAttemptTimesOut() {
    observeFor(30, true);
    assertThat(verdict()).isInstanceOf(WritePathVerdict.Fine.class);

    var timedOut = new WriteProbe.Answer.Failed(Fault.SILENT, "PostgreSQL does not respond");
    watch.done(new WriteWatch.Report.Tried(asked.attempt, timedOut), now);
    observeFor(11, true);
    assertThat(verdict()).isInstanceOf(WritePathVerdict.Leave.class);
  }

  @Test
  void aServerThatStaysSilentAfterAnOverloadHandsOver() {
    observeFor(30, true);
    observeFor(13, false);
    assertThat(verdict()).isInstanceOf(WritePathVerdict.Leave.class);
  }

  private void observeFor(int seconds, boolean waitsForCpu) {
    var postmaster = Optional.of(new ProcessId(1, 1));
    for (var i = 0; i < seconds; i++) {
      now = now.plusSeconds(1);
      var seen = new Observation(0, NodeStateTest.primary(), postmaster, false, Optional.empty());
      knowledge.saw(seen, false, now);
      asked.checksLoad = false;
      look();
      if (asked.checksLoad) {
        watch.done(new WriteWatch.Report.Load(waitsForCpu), now);
      }
    }
  }

  /** With etcd a standby's own report may be older than its connection, and far behind. */
  @Test
  void aStandbyThatOnlyThePrimaryHasSeenStreamingTakesOver() {
    Hears.lease(knowledge, new LeaseView.Vacant(Optional.empty()));
    look();
    var record = NodeStateTest.record(3).withConfig(Map.of("primary_start_timeout", 0), 5_000);
    Hears.lease(knowledge, new LeaseView.Mine(Ballot.NONE, now.plusSeconds(60), record));
    knowledge.heard(new TreeMap<>(Map.of(B.node(), Statuses.cutOff(B, SOMEWHERE, "0/9"))));
    var end = Lsn.parse("1/0");
    var at = Optional.of(end);
    var sender =
        new InstanceStatus.WalSender(
            "replicator", "b", Optional.empty(), "streaming", "async", 0, at, at, at, at);
    var primary = new InstanceStatus.Primary(3, end, end);
    see(
        new Seen.Up(
            new InstanceStatus(
                "7000000000000000001",
                150_000,
                Instant.EPOCH,
                primary,
                List.of(),
                List.of(sender),
                List.of()),
            false));
    measured(ROOM);

    see(DOWN);
    measured(ROOM);

    assertThat(verdict())
        .isEqualTo(new WritePathVerdict.Leave(B.node(), "PostgreSQL is down", true));
  }

  private void see(Seen seen) {
    knowledge.saw(new Observation(0, seen, Optional.empty(), false, Optional.empty()), false, now);
    look();
  }

  private void measured(WalSpace space) {
    watch.done(new WriteWatch.Report.Measured(Optional.of(space)), now);
    look();
  }

  private void look() {
    now = now.plusMillis(1);
    watch.look(knowledge, now);
  }

  private WritePathVerdict verdict() {
    return knowledge.writes().verdict();
  }
}
