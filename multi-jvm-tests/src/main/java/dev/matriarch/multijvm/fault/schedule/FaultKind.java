package dev.matriarch.multijvm.fault.schedule;

import dev.matriarch.multijvm.os.Choice;
import java.time.Duration;

/**
 * The faults that a schedule can contain, each with its possible targets and its range of
 * durations.
 */
@SuppressWarnings("ImmutableEnumChecker") // A fault is a record of enums.
public enum FaultKind implements Choice {
  AGENT_KILLED(signal(Fault.Victim.AGENT, Fault.Name.KILL), Aim.ANY, 1, 15),
  AGENT_FROZEN(signal(Fault.Victim.AGENT, Fault.Name.STOP), Aim.ANY, 1, 15),
  AGENT_STOPPED(signal(Fault.Victim.AGENT, Fault.Name.TERM), Aim.ANY, 2, 10),
  GUARDIAN_KILLED(signal(Fault.Victim.GUARDIAN, Fault.Name.KILL), Aim.ANY, 1, 8),
  GUARDIAN_FROZEN(signal(Fault.Victim.GUARDIAN, Fault.Name.STOP), Aim.ANY, 1, 12),
  GUARDIAN_TERMINATED(signal(Fault.Victim.GUARDIAN, Fault.Name.TERM), Aim.ANY, 1, 4),
  POSTMASTER_KILLED(signal(Fault.Victim.POSTMASTER, Fault.Name.KILL), Aim.ANY, 2, 8),
  POSTMASTER_FROZEN(signal(Fault.Victim.POSTMASTER, Fault.Name.STOP), Aim.ANY, 2, 25),
  POSTMASTER_TERMINATED(signal(Fault.Victim.POSTMASTER, Fault.Name.TERM), Aim.ANY, 2, 15),
  POSTMASTER_INTERRUPTED(signal(Fault.Victim.POSTMASTER, Fault.Name.INT), Aim.ANY, 2, 8),
  BACKEND_KILLED(signal(Fault.Victim.BACKEND, Fault.Name.KILL), Aim.ANY, 1, 6),
  BACKEND_FROZEN(signal(Fault.Victim.BACKEND, Fault.Name.STOP), Aim.ANY, 1, 12),
  BACKEND_TERMINATED(signal(Fault.Victim.BACKEND, Fault.Name.TERM), Aim.ANY, 1, 4),
  WAL_RECEIVER_KILLED(signal(Fault.Victim.WAL_RECEIVER, Fault.Name.KILL), Aim.STANDBY, 1, 6),
  WAL_RECEIVER_FROZEN(signal(Fault.Victim.WAL_RECEIVER, Fault.Name.STOP), Aim.STANDBY, 1, 15),
  WAL_RECEIVER_TERMINATED(signal(Fault.Victim.WAL_RECEIVER, Fault.Name.TERM), Aim.STANDBY, 1, 4),
  WAL_SENDER_FROZEN(signal(Fault.Victim.WAL_SENDER, Fault.Name.STOP), Aim.PRIMARY, 1, 15),
  HOST_KILLED(signal(Fault.Victim.HOST, Fault.Name.KILL), Aim.ANY, 1, 12),
  HOST_FROZEN(signal(Fault.Victim.HOST, Fault.Name.STOP), Aim.ANY, 2, 20),
  HOST_TERMINATED(signal(Fault.Victim.HOST, Fault.Name.TERM), Aim.ANY, 2, 12),
  POWER_LOSS(new Fault.PowerLoss(), Aim.ANY, 2, 15),
  POWER_LOSS_IN_COPY(new Fault.PowerLossIn(Fault.Work.COPY), Aim.STANDBY, 5, 15),
  POWER_LOSS_IN_REWIND(new Fault.PowerLossIn(Fault.Work.REWIND), Aim.PRIMARY, 5, 15),
  POWER_LOSS_IN_REPLAY(new Fault.PowerLossIn(Fault.Work.REPLAY), Aim.PRIMARY, 20, 30),
  ALL_KILLED(new Fault.Everywhere(Fault.Everyone.KILLED), Aim.ALL, 1, 5),
  ALL_STOPPED(new Fault.Everywhere(Fault.Everyone.STOPPED), Aim.ALL, 3, 8),
  ALL_AGENTS_KILLED(new Fault.Everywhere(Fault.Everyone.AGENTS_KILLED), Aim.ALL, 1, 8),
  LINK_DOWN(new Fault.Links(Fault.Shape.CABLE), Aim.ANY, 1, 15),
  LINK_FLAPPING(new Fault.Links(Fault.Shape.FLAPPING), Aim.ANY, 5, 15),
  LINK_LOSSY(new Fault.Links(Fault.Shape.LOSSY), Aim.ANY, 3, 15),
  MUTE(new Fault.Links(Fault.Shape.MUTE), Aim.ANY, 1, 15),
  DEAF(new Fault.Links(Fault.Shape.DEAF), Aim.ANY, 1, 15),
  ISOLATED(new Fault.Links(Fault.Shape.ISOLATED), Aim.ANY, 1, 15),
  BRIDGE(new Fault.Links(Fault.Shape.BRIDGE), Aim.ANY, 3, 15),
  RING(new Fault.Links(Fault.Shape.RING), Aim.ALL, 3, 15),
  SHATTERED(new Fault.Links(Fault.Shape.SHATTERED), Aim.ALL, 2, 10),
  DISK_FULL(new Fault.Disk(Fault.Trouble.FULL), Aim.ANY, 3, 15),
  DISK_HANGING(new Fault.Disk(Fault.Trouble.HANGING), Aim.ANY, 2, 25),
  DISK_SLOW(new Fault.Disk(Fault.Trouble.SLOW), Aim.ANY, 3, 15),
  DISK_BROKEN(new Fault.Disk(Fault.Trouble.BROKEN), Aim.ANY, 3, 15),
  CLOCK_FORWARD(new Fault.Clock(Fault.Jump.FORWARD), Aim.ANY, 3, 10),
  CLOCK_BACK(new Fault.Clock(Fault.Jump.BACK), Aim.ANY, 3, 10),
  DATA_WIPED(new Fault.Wipe(true, false), Aim.ANY, 1, 6),
  VOTES_WIPED(new Fault.Wipe(false, true), Aim.ANY, 1, 6),
  HOST_REPLACED(new Fault.Wipe(true, true), Aim.ANY, 1, 6),
  SWITCHOVER(new Fault.Request(Fault.Action.SWITCHOVER), Aim.PRIMARY, 1, 4),
  FAILOVER(new Fault.Request(Fault.Action.FAILOVER), Aim.STANDBY, 1, 4),
  RESTART(new Fault.Request(Fault.Action.RESTART), Aim.ANY, 1, 4),
  REINITIALIZE(new Fault.Request(Fault.Action.REINITIALIZE), Aim.STANDBY, 1, 6),
  RELOAD(new Fault.Request(Fault.Action.RELOAD), Aim.ANY, 1, 2),
  CONFIGURE(new Fault.Request(Fault.Action.CONFIGURE), Aim.ANY, 1, 3),
  PAUSE(new Fault.Request(Fault.Action.PAUSE), Aim.ANY, 2, 12),
  // New kinds come last: the order decides which rounds a seed draws.
  SHORT_AGENT_RESTART(
      signal(Fault.Victim.AGENT, Fault.Name.KILL), Aim.PRIMARY, Duration.ofSeconds(1)),
  SHORT_HOST_PAUSE(signal(Fault.Victim.HOST, Fault.Name.STOP), Aim.PRIMARY, Duration.ofSeconds(1)),
  SHORT_ISOLATION(new Fault.Links(Fault.Shape.ISOLATED), Aim.PRIMARY, Duration.ofSeconds(1)),
  SHORT_NETWORK_OUTAGE(new Fault.Links(Fault.Shape.SHATTERED), Aim.ALL, Duration.ofSeconds(3));

  /** The nodes that a fault can target. */
  public enum Aim {
    ANY,
    PRIMARY,
    STANDBY,
    ALL
  }

  private final Fault fault;
  private final Aim aim;
  private final Duration shortest;
  private final Duration longest;
  private final boolean isShort;

  FaultKind(Fault fault, Aim aim, int leastSeconds, int mostSeconds) {
    this(fault, aim, Duration.ofSeconds(leastSeconds), Duration.ofSeconds(mostSeconds), false);
  }

  /** A short disturbance. */
  FaultKind(Fault fault, Aim aim, Duration longest) {
    this(fault, aim, longest.dividedBy(2), longest, true);
  }

  FaultKind(Fault fault, Aim aim, Duration shortest, Duration longest, boolean isShort) {
    this.fault = fault;
    this.aim = aim;
    this.shortest = shortest;
    this.longest = longest;
    this.isShort = isShort;
  }

  private static Fault signal(Fault.Victim victim, Fault.Name name) {
    return new Fault.Signal(victim, name);
  }

  public Fault fault() {
    return fault;
  }

  public Aim aim() {
    return aim;
  }

  Duration shortest() {
    return shortest;
  }

  Duration longest() {
    return longest;
  }

  /** Whether it ends before the timeout that applies to it, so that the leader must not change. */
  public boolean isShort() {
    return isShort;
  }

  /**
   * Whether it must be the only fault of its round. A member that has lost its data already uses up
   * the cluster's fault tolerance, and two short disturbances could add up to a long one.
   */
  public boolean isAlone() {
    return isShort || fault instanceof Fault.Wipe || fault instanceof Fault.PowerLossIn;
  }

  /** Whether the other nodes form a connected majority, so that the cluster must stay available. */
  public boolean leavesMajority() {
    return switch (fault) {
      case Fault.Everywhere _ -> false;
      // During a clone or rewind, a second member has no usable data.
      case Fault.PowerLossIn(var work) -> work == Fault.Work.REPLAY;
      case Fault.Links(var shape) -> shape != Fault.Shape.SHATTERED && shape != Fault.Shape.RING;
      // There is no failover during a pause.
      case Fault.Request(var action) -> action != Fault.Action.PAUSE;
      case Fault.Signal _, Fault.PowerLoss _, Fault.Disk _, Fault.Clock _, Fault.Wipe _ -> true;
    };
  }

  /** Whether the target's agent exits, at the latest when the fault is healed. */
  public boolean endsAgents() {
    return switch (fault) {
      case Fault.Signal(var victim, var name) ->
          name != Fault.Name.STOP && (victim == Fault.Victim.AGENT || victim == Fault.Victim.HOST);
      case Fault.Disk(var trouble) -> trouble == Fault.Trouble.BROKEN;
      case Fault.PowerLoss _, Fault.PowerLossIn _, Fault.Everywhere _, Fault.Wipe _ -> true;
      case Fault.Links _, Fault.Clock _, Fault.Request _ -> false;
    };
  }

  /** Whether the fault has no effect on a witness. */
  public boolean needsPostgres() {
    return switch (fault) {
      case Fault.Signal(var victim, _) ->
          victim != Fault.Victim.AGENT && victim != Fault.Victim.HOST;
      case Fault.Disk _, Fault.PowerLossIn _ -> true;
      case Fault.Wipe(_, var votes) -> !votes;
      case Fault.Request(var action) ->
          action == Fault.Action.FAILOVER
              || action == Fault.Action.RESTART
              || action == Fault.Action.REINITIALIZE;
      case Fault.PowerLoss _, Fault.Everywhere _, Fault.Links _, Fault.Clock _ -> false;
    };
  }

  public boolean needsDisk() {
    return fault instanceof Fault.Disk;
  }

  public boolean needsClock() {
    return fault instanceof Fault.Clock;
  }
}
