package dev.matriarch.actors;

import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.CommitAnswer;
import dev.matriarch.protocol.postgres.Instance.Shutdown;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.Observation.Seen;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.slot.SlotPlan;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** A PostgreSQL and its disk: what is seen of them, and what becomes of them by what is done. */
final class SimulatedServer {
  static final String ID = "7000000000000000001";
  static final Lsn END = new Lsn(1_000);
  private static final long SEGMENT = 16L << 20;
  private static final Set<Operation> NEED_ROOM =
      Set.of(Operation.START_PRIMARY, Operation.CRASH_RECOVERY, Operation.REWIND);

  enum State {
    PRIMARY,
    STANDBY,
    STOPPED,
    /** Killed, and held by the kernel as long as the disk hangs. */
    HELD
  }

  enum Disk {
    ROOMY,
    FULL,
    HANGING
  }

  State state = State.PRIMARY;
  Disk disk = Disk.ROOMY;

  /** Told to shut down by somebody, it lets nobody in and waits for its clients to go. */
  boolean ending;

  /** Somebody receives its WAL so slowly that a stop in order takes long. */
  boolean drainsSlowly;

  /** Only every other look gets an answer. */
  boolean slow;

  /** It holds WAL that the leader has not. */
  boolean diverged;

  int timeline;
  int leadersTimeline;
  final SimulatedSlots slots = new SimulatedSlots();
  private Shutdown shutdown = Shutdown.PRIMARY_CLEAN;
  private boolean answered;
  private boolean hadRoom;
  private boolean draining;
  private final List<NodeEffect.OnWrites> asked = new ArrayList<>();

  // --- what happens by itself -------------------------------------------------------------------

  void leads(int onTimeline) {
    state = State.PRIMARY;
    timeline = onTimeline;
    diverged = false;
  }

  void crash() {
    end(Shutdown.PRIMARY_UNCLEAN);
  }

  private void end(Shutdown ofPrimary) {
    if (state == State.PRIMARY) {
      shutdown = ofPrimary;
      diverged = ofPrimary == Shutdown.PRIMARY_UNCLEAN;
    } else if (state == State.STANDBY) {
      shutdown = Shutdown.STANDBY;
    }
    state = disk == Disk.HANGING ? State.HELD : State.STOPPED;
    ending = false;
    draining = false;
  }

  /** Some time passes; returns what the attempts have come to. */
  List<NodeInput> pass(Duration time, Duration now) {
    if (disk == Disk.HANGING) {
      return List.of();
    }
    if (state == State.HELD) {
      state = State.STOPPED;
    }
    if (disk == Disk.FULL && state == State.PRIMARY) {
      crash();
    }
    if (isUp()) {
      slots.written(time);
    }
    var reports = asked.stream().map(it -> answer(it, now)).toList();
    asked.clear();
    return reports;
  }

  private boolean isUp() {
    return state == State.PRIMARY || state == State.STANDBY;
  }

  // --- what is seen -----------------------------------------------------------------------------

  Observation look(long epoch) {
    answered = !slow || !answered;
    var seen =
        switch (state) {
          case PRIMARY ->
              draining
                  ? new Seen.Starting(Optional.of(ID), true)
                  : up(new InstanceStatus.Primary(timeline, END, END));
          case STANDBY -> up(standby());
          case STOPPED -> new Seen.Down(ID, new Position(timeline, END), shutdown);
          case HELD -> new Seen.Killed();
        };
    return new Observation(epoch, seen, Optional.empty(), ending, Optional.of(1L));
  }

  private Seen up(InstanceStatus.Role role) {
    var status =
        new InstanceStatus(ID, 150_000, Instant.EPOCH, role, List.of(), List.of(), slots.look());
    return answered
        ? new Seen.Up(status, false)
        : new Seen.Unresponsive(Optional.of(ID), "no answer in time", state == State.PRIMARY);
  }

  /** Where WAL does not fit the leader's, each look sees the receiver in the middle of a try. */
  private InstanceStatus.Standby standby() {
    timeline = diverged ? timeline : leadersTimeline;
    var at = SimulatedNode.ADDRESS;
    var receiver =
        new InstanceStatus.WalReceiver(
            "streaming",
            timeline,
            Optional.of(END),
            Optional.of(END),
            Optional.of(at),
            Optional.empty(),
            Optional.empty());
    return new InstanceStatus.Standby(
        timeline,
        Optional.of(END),
        Optional.of(END),
        Optional.empty(),
        false,
        InstanceStatus.UpstreamSetting.of(
            "host=%s port=%d application_name=a".formatted(at.host(), at.port())),
        Optional.of(receiver).filter(_ -> disk == Disk.ROOMY));
  }

  void ask(NodeEffect.OnWrites check) {
    asked.add(check);
  }

  private NodeInput answer(NodeEffect.OnWrites check, Duration now) {
    return switch (check) {
      case NodeEffect.TryCommit commit ->
          new NodeInput.CommitTried(
              now,
              commit.attempt(),
              state == State.PRIMARY && !ending
                  ? new CommitAnswer.Written(END)
                  : new CommitAnswer.NotServing(""));
      case NodeEffect.CheckLoad _ -> new NodeInput.LoadChecked(now, false);
      case NodeEffect.MeasureSpace _ ->
          new NodeInput.SpaceMeasured(
              now, Optional.of(new WalSpace(disk == Disk.FULL ? 0 : 100 * SEGMENT, SEGMENT)));
    };
  }

  // --- what is done -----------------------------------------------------------------------------

  /** What begins without room fails for that. Returns how long it takes on a slow machine. */
  Duration begin(Operation operation) {
    hadRoom = disk != Disk.FULL;
    draining = drainsSlowly && operation == Operation.STOP;
    if (draining) {
      return Duration.ofSeconds(5);
    }
    return operation == Operation.START_PRIMARY || operation == Operation.REWIND
        ? Duration.ofSeconds(2)
        : Duration.ofMillis(500);
  }

  /** In vain where nobody can log in. */
  void carryOut(SlotPlan plan) {
    if (isUp()) {
      slots.apply(plan);
    }
  }

  /** Done once that time is over. */
  OperationResult carryOut(Decision decision, OperationResult.Against leader) {
    var operation = decision.operation().orElseThrow();
    if (!hadRoom && NEED_ROOM.contains(operation)) {
      return OperationResult.of(operation, new Outcome.Failed("no space left on device"));
    }
    Learned learned = new Learned.Nothing();
    switch (operation) {
      case STOP -> {
        var byForce =
            disk == Disk.HANGING || (decision instanceof Decision.Stop(var atOnce, _) && atOnce);
        end(byForce ? Shutdown.PRIMARY_UNCLEAN : Shutdown.PRIMARY_CLEAN);
        learned = state == State.HELD ? new Learned.StuckInKernel() : learned;
      }
      case START_PRIMARY -> leads(timeline);
      case START_STANDBY -> state = State.STANDBY;
      case CRASH_RECOVERY -> shutdown = Shutdown.PRIMARY_CLEAN;
      case JUDGE ->
          learned =
              new Learned.WalCompared(
                  diverged ? Rejoin.REWIND : Rejoin.FOLLOW, leader, Optional.empty());
      case REWIND -> {
        diverged = false;
        state = State.STANDBY;
      }
      case CONFIGURE -> {}
      case FOLLOW, INITIALISE, RESTORE, CLONE, PROMOTE, FENCE, FETCH, TAKE_INCARNATION ->
          throw new AssertionError("nothing here needs that: " + decision);
    }
    return new OperationResult(operation, new Outcome.Done(""), learned);
  }
}
