package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.LoginFault;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.timeline.TimelineOwnership;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.Optional;

/** The PostgreSQL of one host. It keeps running when the agent hangs or dies. */
public final class Postgres {
  /** What the server is doing. */
  public enum Phase {
    /** There is no data directory. */
    NONE,
    STOPPED,
    STANDBY,
    /** On its way to primary, from standby or from stopped. */
    PROMOTING,
    PRIMARY
  }

  private static final long CHECKPOINT_BYTES = 8;
  private static final long REDO_BYTES_MAX = 1000;

  public final Replication replication;
  public final WalTail tail;
  public final WalKeeping kept;
  public final ServerFaults faults = new ServerFaults();
  public Phase phase = Phase.NONE;
  public Optional<Wal> wal = Optional.empty();
  public boolean stopping;

  /** The timeline on which it would run as primary if it were simply started. */
  public Optional<Integer> primaryOnDisk = Optional.empty();

  /** The timeline that the agent noted in the data directory after its last promotion. */
  public Optional<Integer> promotedTo = Optional.empty();

  /** Until then a power failure loses {@link #promotedTo}. */
  long promotionSyncedAtUs;

  /** Its WAL comes from a manual promotion or start. */
  public boolean foreign;

  private long standaloneRun = -1;

  /** The agent has found that out, and marked the data directory. */
  public boolean disowned;

  /** The agent's stored finding that this standby was ahead of the primary. */
  public Optional<String> ahead = Optional.empty();

  /** The generation ID in the data directory. */
  public long generation;

  /** What the agent knew of the previous primary's archiving when it promoted this server. */
  Optional<ArchiveBacklog> inherited = Optional.empty();

  /** The revision in the configuration files, and the one that the server has loaded. */
  private long writtenRevision;

  public long loadedRevision;

  Runnable onExit = () -> {};

  private final Host host;
  private final World<?> world;
  private boolean shutDown;
  private boolean promotedByHand;

  /** Where the WAL ended before the disk lost some of it. */
  private Optional<Position> forgotten = Optional.empty();

  private int target;
  private int startedOn;
  private long replayedAtUs;
  private long redo;
  private long run;
  private long startCount;

  Postgres(Host host) {
    this.host = host;
    world = host.world;
    replication = new Replication(host, this);
    tail = new WalTail(host, this);
    kept = new WalKeeping(host);
  }

  /** Changes with each start, stop and promotion. */
  public long run() {
    return run;
  }

  /** Changes with each start. */
  long startCount() {
    return startCount;
  }

  public boolean runs() {
    return phase != Phase.NONE && phase != Phase.STOPPED;
  }

  public int timeline() {
    return wal.isPresent() ? wal.get().timeline() : 0;
  }

  /** The timeline on which it is or becomes a primary. */
  public Optional<Integer> primaryOn() {
    return switch (phase) {
      case PROMOTING -> Optional.of(target);
      case PRIMARY -> Optional.of(timeline());
      case NONE, STOPPED, STANDBY -> Optional.empty();
    };
  }

  /** Whether the data directory has an ID. */
  public boolean hasDataId() {
    return wal.isPresent() && replication.incarnation != 0;
  }

  /** Whether it has all WAL that it ever had under its ID. */
  public boolean isWhole() {
    return forgotten
        .filter(end -> wal.filter(it -> it.position().compareTo(end) >= 0).isEmpty())
        .isEmpty();
  }

  /**
   * Whether it is a primary for which an agent is responsible. After a manual promotion that is so
   * only once the guardian has a deadline.
   */
  public boolean isManagedPrimary() {
    return phase == Phase.PRIMARY && !foreign && (!promotedByHand || host.guardian.armed());
  }

  public boolean hasReplayed() {
    return world.time.nowUs() >= replayedAtUs;
  }

  /** The end of the WAL, as far as the running server shows it. */
  public Position position() {
    if (world.mutation == Mutation.PROMOTED_WITH_LESS_WAL && phase == Phase.STANDBY && !isWhole()) {
      return forgotten.orElseThrow();
    }
    var all = wal.orElseThrow();
    // Without a WAL receiver only the control file tells the timeline, and it learns of one late.
    var forgets =
        world.mutation == Mutation.STREAMED_TIMELINE_FORGOTTEN
            && phase == Phase.STANDBY
            && replication.silence().isEmpty();
    var position = hasReplayed() ? all.position() : all.upTo(redo).position();
    return forgets ? new Position(startedOn, position.lsn()) : position;
  }

  /** What the control file says: after a clean shutdown of a primary, its last record. */
  public Position checkpoint() {
    return new Position(timeline(), new Lsn(wal.orElseThrow().end() - (shutDown ? 1 : 0)));
  }

  Instance.Shutdown shutdown() {
    if (primaryOnDisk.isEmpty()) {
      return Instance.Shutdown.STANDBY;
    }
    return shutDown ? Instance.Shutdown.PRIMARY_CLEAN : Instance.Shutdown.PRIMARY_UNCLEAN;
  }

  /** Installs a new data directory of a standby. */
  public void has(Wal data) {
    wiped();
    copied(data);
  }

  /** Replaces the WAL, and keeps the ID of the data directory. */
  void copied(Wal data) {
    wal = Optional.of(data);
    world.archive.replaced(host);
    primaryOnDisk = Optional.empty();
    promotedTo = Optional.empty();
    shutDown = false;
    foreign = false;
    disowned = false;
    ahead = Optional.empty();
    phase = Phase.STOPPED;
  }

  public void wiped() {
    died();
    faults.logins = faults.logins.filter(it -> it != LoginFault.DAMAGED);
    wal = Optional.empty();
    primaryOnDisk = Optional.empty();
    forgotten = Optional.empty();
    foreign = false;
    disowned = false;
    ahead = Optional.empty();
    replication.incarnation = 0;
    generation = Generation.NONE;
    phase = Phase.NONE;
  }

  /** An operator puts other data here, which was shut down cleanly. */
  public void provided(Wal data, boolean asPrimary, long id) {
    has(data);
    generation = id;
    primaryOnDisk = Optional.of(data.timeline()).filter(_ -> asPrimary);
    shutDown = asPrimary;
  }

  void numbered(long number) {
    replication.incarnation = wal.isPresent() ? number : 0;
    forgotten = Optional.empty();
  }

  /** The disk loses WAL that it had confirmed. */
  public void setBackTo(long end) {
    forgotten = wal.map(Wal::position);
    wal = wal.map(it -> it.until(end));
    primaryOnDisk = Optional.empty();
    shutDown = false;
  }

  boolean recoverCrash() {
    if (phase == Phase.STOPPED && shutdown() == Instance.Shutdown.PRIMARY_UNCLEAN) {
      writeShutdownCheckpoint();
    }
    return shutDown;
  }

  private void writeShutdownCheckpoint() {
    wal = wal.map(it -> it.grown(CHECKPOINT_BYTES));
    shutDown = true;
  }

  /** The agent notes in the data directory that it runs the data as a standby. */
  void noteStandby() {
    if (TimelineOwnership.notesNeverPromoted(promotedTo, phase == Phase.STANDBY)) {
      promotedTo = Optional.of(TimelineOwnership.NEVER_PROMOTED);
    }
  }

  /** Starts without an upstream. */
  public void startStandby() {
    tail.startedAsStandby();
    start();
    phase = Phase.STANDBY;
    startedOn = timeline();
    primaryOnDisk = Optional.empty();
    replication.cutOff();
    world.archive.feed(host);
  }

  /** Writes the files that the agent wants, and returns whether a reload takes effect. */
  boolean configure(NodeState node) {
    writtenRevision = node.tasks().files().revision();
    if (!faults.ignoresReloads) {
      loadedRevision = writtenRevision;
    }
    return !faults.ignoresReloads;
  }

  private void start() {
    loadedRevision = writtenRevision;
    startCount++;
    run++;
    shutDown = false;
    var max = world.conditions.replayMaxUs();
    if (max > 0) {
      replayedAtUs = world.time.nowUs() + world.dice.between(0, max);
      redo = wal.orElseThrow().end() - world.dice.between(0, REDO_BYTES_MAX);
    }
  }

  /** Promotes a standby, or starts a stopped primary on its own timeline. */
  public void promote(int timeline, StandbyNames names) {
    replication.cutOff();
    if (phase == Phase.STOPPED) {
      start();
    }
    phase = Phase.PROMOTING;
    target = timeline;
    replication.inForce.configured(names);
    var thisRun = ++run;
    world.time.after(
        world.dice.between(5_000, 80_000) + Math.max(0, replayedAtUs - world.time.nowUs()),
        () -> {
          if (run == thisRun) {
            if (tail.failsPromotion()) {
              died();
              return;
            }
            var before = wal.orElseThrow();
            if (before.timeline() != timeline) {
              wal = Optional.of(before.promoted(timeline, world.nextId()));
              world.promoted(host, before);
              world.archive.promoted(host, before);
            }
            foreign = false;
            becomePrimary();
            world.archive.attend(host);
          }
        });
  }

  /** An operator promotes the standby, which takes the next local timeline ID. */
  public void promoteByHand() {
    replication.cutOff();
    run++;
    foreign = true;
    promotedByHand = true;
    wal = wal.map(it -> it.promoted(it.timeline() + 1, world.nextId()));
    becomePrimary();
  }

  /**
   * An operator starts the stopped standby without {@code standby.signal}, writes to it, and stops
   * it. Its WAL continues under the leader's timeline ID.
   */
  public void runByHand(long bytes, boolean stopsCleanly) {
    foreign = true;
    wal = wal.map(it -> it.promoted(it.timeline(), world.nextId()).grown(bytes));
    primaryOnDisk = Optional.of(timeline());
    shutDown = stopsCleanly;
  }

  /**
   * A member that was promoted by hand wins the election for that timeline. It is assumed to wait
   * for its standbys from the first commit on, although no agent has arranged that.
   */
  public void elected(int timeline, StandbyNames names) {
    if (foreign && primaryOn().equals(Optional.of(timeline))) {
      foreign = false;
      replication.inForce.configured(names);
      replication.begun();
    }
  }

  /** A primary that runs before any agent, and so without a guardian. */
  public void startStandalone() {
    promoteByHand();
    standaloneRun = run;
  }

  boolean isUnadopted() {
    return foreign && run == standaloneRun;
  }

  private void becomePrimary() {
    tail.becamePrimary();
    phase = Phase.PRIMARY;
    primaryOnDisk = Optional.of(timeline());
    replication.begun();
    serveClients(run);
  }

  private void serveClients(long thisRun) {
    world.time.after(
        world.dice.between(20_000, 80_000),
        () -> {
          if (run == thisRun && !host.hasIdleClients) {
            write(world.dice.between(0, 40));
            serveClients(thisRun);
          }
        });
  }

  public void write(long bytes) {
    if (phase == Phase.PRIMARY && faults.disk == ServerFaults.Disk.FULL) {
      died();
    } else if (phase == Phase.PRIMARY && !host.commitsHang && !faults.hangs()) {
      wal = wal.map(it -> it.grown(bytes));
      if (!foreign) {
        world.written(host);
      }
    }
  }

  /**
   * Stops the server. In a clean shutdown, a primary writes a checkpoint and sends it to its
   * standbys.
   */
  public void stop(boolean inOrder) {
    if (!runs() || stopping) {
      return;
    }
    stopping = true;
    var max = world.conditions.stopMaxUs();
    var dice = world.dice;
    var thisLife = startCount;
    var stopUs = dice.hits(0.4) ? max : dice.between(0, dice.hits(0.5) ? 5_000 : max);
    world.time.after(
        stopUs + (inOrder ? faults.drainUs : 0),
        () -> {
          if (stopping && startCount == thisLife) {
            if (inOrder && phase == Phase.PRIMARY && faults.disk == ServerFaults.Disk.HEALTHY) {
              writeShutdownCheckpoint();
              replication.sendRest();
            }
            died();
          }
        });
  }

  /** The server exits at once, as in a crash of PostgreSQL or of the host. */
  public void died() {
    stopping = false;
    if (runs()) {
      promotedByHand = false;
      phase = Phase.STOPPED;
      run++;
      replication.cutOff();
      host.guardian.disarmed();
      faults.exited();
      onExit.run();
    }
  }
}
