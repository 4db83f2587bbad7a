package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.fault.schedule.Fault;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import dev.matriarch.multijvm.os.Processors;
import java.time.Duration;

/**
 * How long anything may take before it counts as a failure. They are for a machine with two
 * processors that the whole cluster, its clients and its watchers share: twice what was thought
 * out, and several times what is usual there. All begin when the last fault is healed, except
 * {@link #outage}. Where the processors are slower than those, see {@link #now}.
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
   * The first cluster: the data directory is made after a whole lease, each other member copies it.
   */
  static final Duration FORMATION = Duration.ofSeconds(90);

  /**
   * Until a client's write is acknowledged: an agent that is started needs 3 s until it takes part;
   * a voter that may have forgotten a promise is silent for a lease; a lease may have to run out;
   * recovery after a crash takes 2 s.
   */
  static Duration writable(Duration lease) {
    return lease.multipliedBy(2).plusSeconds(20);
  }

  /**
   * Until all members stream from one leader, each vote counts and commits wait for all that they
   * should: {@link #writable}, and then 30 s to rewind or copy 100 MB, to catch up and to be taken
   * into the synchronous set, where several do so at a time.
   */
  public static final Duration WHOLE = Duration.ofSeconds(90);

  /** All agents end in order: the last one has nobody to hand over to, and makes a checkpoint. */
  public static final Duration STOP = Duration.ofSeconds(60);

  /** The clients' last answers, and the replay of the last WAL everywhere. */
  public static final Duration REPLAY = Duration.ofSeconds(30);

  private Bounds() {}

  /** A bound in proportion to how slow the processors are at the moment. */
  public static Duration now(Duration bound) {
    return Duration.ofMillis((long) (bound.toMillis() * Processors.slowness()));
  }

  /**
   * How long nobody may be able to write while a fault lasts that leaves a majority: the lease,
   * which no timeout exceeds even when it is doubled, and an election. A server that answers and
   * does not commit is first given {@code commit_timeout}, 10 s.
   */
  static Duration outage(FaultKind kind, Duration lease) {
    var usual = lease.plusSeconds(10);
    var slow = lease.plusSeconds(25);
    return switch (kind.fault()) {
      // Nobody leads before it has replayed what it has.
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
