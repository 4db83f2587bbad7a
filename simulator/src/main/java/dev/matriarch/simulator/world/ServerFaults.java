package dev.matriarch.simulator.world;

import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.LoginFault;
import java.util.Optional;
import java.util.Set;

/** The faults of a simulated PostgreSQL server and of its disk. */
public final class ServerFaults {
  private static final Set<Operation> NEED_SPACE =
      Set.of(Operation.START_PRIMARY, Operation.CRASH_RECOVERY, Operation.REWIND);

  /** The state of the disk that holds the data directory. */
  public enum Disk {
    HEALTHY,
    /** A primary crashes at its next write, and a standby stores no WAL. */
    FULL,
    /** All I/O blocks, and killed processes cannot exit. */
    HUNG
  }

  public Disk disk = Disk.HEALTHY;

  /**
   * After a shutdown request from outside the agent, the server refuses connections until it is
   * stopped.
   */
  public boolean smartShutdown;

  /** Every other observation of the running server times out. */
  public boolean slow;

  /** How much longer a clean shutdown takes, because a subscriber receives WAL slowly. */
  public long drainUs;

  /** How much longer the checkpoint before a planned stop takes. */
  public long checkpointUs;

  /** It does not start as a standby, as with an invalid configuration file. */
  public boolean cannotStart;

  /** New sessions fail. A restart ends {@code BROKEN}, and a clone {@code DAMAGED}. */
  public Optional<LoginFault> logins = Optional.empty();

  /** While {@link #logins} fail, the agent has no session either. */
  public boolean sessionLost;

  /** A firewall drops what other hosts send to this server. */
  public boolean portBlocked;

  /** Applications reach it all the same. */
  public boolean clientsGetThrough;

  /** A firewall drops what this host sends to other servers. */
  public boolean cannotConnect;

  /** Its WAL receiver stays connected, and receives nothing until it is ended. */
  public boolean receiverHangs;

  /** A standby has lower parameter values than the primary, until its restart. */
  public boolean needsHigherLimits;

  /** It starts no WAL receiver until it is restarted. */
  public boolean receiverMissing;

  /** A change of the upstream leaves its WAL receiver connected, as at the end of a timeline. */
  public boolean keepsReceiver;

  /** It rejects a reload, as with an error in the operator's file. */
  public boolean ignoresReloads;

  private boolean killedWhileHung;

  boolean hangs() {
    return disk == Disk.HUNG;
  }

  boolean fails(Operation operation) {
    return (disk == Disk.FULL && NEED_SPACE.contains(operation))
        || (cannotStart && operation == Operation.START_STANDBY);
  }

  void exited() {
    smartShutdown = false;
    receiverHangs = false;
    needsHigherLimits = false;
    receiverMissing = false;
    logins = logins.filter(it -> it != LoginFault.BROKEN);
    sessionLost = logins.isPresent();
    killedWhileHung = hangs();
  }

  /** Whether processes of the stopped server are still blocked on the disk. */
  boolean holdsProcesses() {
    return killedWhileHung && hangs();
  }
}
