package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.fault.schedule.Fault;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import dev.matriarch.multijvm.os.Processors;
import java.time.Duration;

/**
 * The time limits of a chaos run. They assume two CPUs shared by the cluster, its clients and its
 * monitors, and are twice the estimate and several times the usual duration. The recovery limits
 * count from the healing of the last fault, except {@link #outage}. For slower CPUs, see {@link
 * #scaled}.
 */
public final class Bounds {
  /** The {@code ttl} of the clusters. It is short so that most faults outlast it. */
  public static final Duration LEASE = Duration.ofSeconds(5);

  /**
   * The {@code ttl} in runs with short disturbances: an agent must be able to restart within it.
   */
  static final Duration SHIPPED_LEASE = Duration.ofSeconds(15);

  /** A timeout can still expire after a short disturbance, because TCP retransmits late. */
  static final Duration AFTERMATH = Duration.ofSeconds(2);

  /**
   * The limit for forming the cluster: the bootstrap waits for one lease, then all other members
   * clone.
   */
  static final Duration FORMATION = Duration.ofSeconds(90);

  /**
   * The limit until a write is acknowledged. A restarted agent needs 3 s to join, a voter that may
   * have forgotten a promise abstains for one lease, a lease may have to expire, and crash recovery
   * takes 2 s.
   */
  static Duration writable(Duration lease) {
    return lease.multipliedBy(2).plusSeconds(20);
  }

  /**
   * The limit for full recovery: all members stream from one leader and vote, and the synchronous
   * set is complete. It is {@link #writable} plus 30 s to rewind or clone 100 MB, catch up and
   * become synchronous, for several members at once.
   */
  public static final Duration RECOVERY = Duration.ofSeconds(90);

  /**
   * The limit for a clean stop of an agent. The last one has no successor, and runs a checkpoint.
   */
  public static final Duration STOP = Duration.ofSeconds(60);

  /** The limit for the clients' last responses, and for all nodes to replay the remaining WAL. */
  public static final Duration REPLAY = Duration.ofSeconds(30);

  private Bounds() {}

  /** Scales a limit by how slow the CPUs currently are. */
  public static Duration scaled(Duration bound) {
    return Duration.ofMillis((long) (bound.toMillis() * Processors.slowness()));
  }

  /**
   * The longest write outage allowed during a fault that leaves a majority: one lease, which even a
   * doubled timeout does not exceed, plus an election. A server that responds but cannot commit
   * first gets {@code commit_timeout}, 10 s.
   */
  static Duration outage(FaultKind kind, Duration lease) {
    var usual = lease.plusSeconds(10);
    var slow = lease.plusSeconds(25);
    return switch (kind.fault()) {
      // A standby must replay all its WAL before it becomes the primary.
      case Fault.Disk _, Fault.PowerLossIn _ -> slow;
      case Fault.Signal(var victim, var name) when name == Fault.Name.STOP ->
          victim == Fault.Victim.POSTMASTER || victim == Fault.Victim.BACKEND ? slow : usual;
      case Fault.Links(var shape) when shape == Fault.Shape.LOSSY -> slow;
      case Fault.Signal _,
          Fault.PowerLoss _,
          Fault.Everywhere _,
          Fault.Links _,
          Fault.Clock _,
          Fault.Wipe _,
          Fault.Request _ ->
          usual;
    };
  }
}
