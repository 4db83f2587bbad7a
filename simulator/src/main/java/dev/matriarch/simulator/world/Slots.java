package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.SlotMark;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The replication slots of a cluster, and a logical consumer that reads all that it may. What it
 * has read counts as acknowledged, so a failover must not lose it.
 *
 * <p>Slots change elections, so only some runs have them, and they have their own random numbers.
 */
public final class Slots {
  private static final long TICK_US = 50_000;
  private static final long REDEFINED_WITHIN_US = 30_000_000;
  private static final long REPORTED_WITHIN_US = 3_000_000;

  /** What the consumer has read from one run of a primary. */
  private record Read(long run, long end) {}

  private final World<?> world;
  private final Map<Host, ServerSlots> servers = new LinkedHashMap<>();
  private final Map<Host, Read> read = new HashMap<>();
  private Dice dice = new Dice(0);

  /** Since when each standby has had a copy and could have won, without a fault. */
  private final Map<Host, Long> holders = new LinkedHashMap<>();

  private boolean created;
  private long missingUs;
  private long servedAtUs;

  Slots(World<?> world) {
    this.world = world;
  }

  /** Whether the run of this seed has slots, if no rule is switched off. */
  public static boolean areIn(long seed) {
    return new Dice(Long.reverse(seed)).hits(0.25);
  }

  /** Before the run. Patroni's handling of slots is not modeled. */
  public void begin(long seed) {
    if (world.numbersTimelines()) {
      dice = new Dice(~Long.reverse(seed));
      world.hosts().stream()
          .filter(it -> !it.witness)
          .forEach(it -> servers.put(it, new ServerSlots(it)));
      world.time.after(TICK_US, this::tick);
    }
  }

  /** After the run, if it has ended with a healthy cluster. */
  public void end() {
    if (!servers.isEmpty() && !world.injectsFaults) {
      new SlotRecovery(world, this, dice).awaited();
    }
  }

  /** The standby loses its copy of the logical slot, and gets no new one. */
  public void dropCopy(Host standby) {
    var server = Objects.requireNonNull(servers.get(standby));
    server.synchronizes = false;
    server.logical = ServerSlots.Logical.ABSENT;
  }

  Map<Host, ServerSlots> servers() {
    return servers;
  }

  List<ReplicationSlot> observed(Host host) {
    var server = servers.get(host);
    return server == null ? List.of() : server.observed();
  }

  /** An agent has made a decision. */
  void keep(Host host, NodeState node) {
    var server = servers.get(host);
    if (server != null
        && server.keep(node, created && world.mutation != Mutation.LOST_SLOT_RECREATED)) {
      Violation.require(
          !created,
          () -> host.id + " recreates the lost logical slot, which hides a gap from its consumer");
      created = true;
    }
  }

  /** The end of what clients and the consumer have been told, given the clients' part. */
  Optional<Long> exposed(Host primary, Optional<Long> acknowledged) {
    var end = readFrom(primary);
    return end > acknowledged.orElse(0L) ? Optional.of(end) : acknowledged;
  }

  long readFrom(Host primary) {
    var last = read.get(primary);
    return last != null && last.run() == primary.postgres.run() ? last.end() : 0;
  }

  private void tick() {
    servers.values().forEach(ServerSlots::update);
    holders.keySet().removeIf(it -> !isHolder(it));
    servers.forEach((host, server) -> {
      if (server.isPrimary()) {
        serve(host, server);
      } else if (host.postgres.replication.silence().isPresent() && dice.hits(0.05)) {
        host.postgres
            .replication
            .upstream
            .map(servers::get)
            .filter(ServerSlots::isPrimary)
            .ifPresent(server::synchronizeWith);
      }
    });
    world.time.after(TICK_US, this::tick);
  }

  private void serve(Host primary, ServerSlots server) {
    if (world.injectsFaults && dice.hits(0.05)) {
      server.dropIdleSlots();
    }
    if (primary.postgres.foreign) {
      return; // only a leader marks the slot as created, and the consumer connects to the leader
    }
    if (server.hasUsableLogical()) {
      created = true;
      missingUs = 0;
      noteHolders(primary);
      world.marks.reached(SlotMark.CONSUMER_SERVED);
      var end = Math.max(readFrom(primary), limit(primary, server));
      read.put(primary, new Read(primary.postgres.run(), end));
    } else if (created) {
      requireUnavoidableLoss(primary);
      missingUs += TICK_US;
      // The operator defines the slot again, and reinitializes the consumer.
      created = !dice.hits(0.01) && missingUs < REDEFINED_WITHIN_US;
    }
  }

  private boolean isHolder(Host host) {
    return !world.injectsFaults
        && host.agent().isUp()
        && host.postgres.runs()
        && host.tags().mayLead()
        && Objects.requireNonNull(servers.get(host)).hasUsableLogical();
  }

  private void noteHolders(Host primary) {
    servedAtUs = world.time.nowUs();
    for (var host : servers.keySet()) {
      if (isHolder(host)
          && host.postgres.replication.follows(primary)
          && primary.postgres.replication.inForce.names().names(host.postgres.replication.name())) {
        holders.putIfAbsent(host, servedAtUs);
      } else {
        holders.remove(host);
      }
    }
  }

  /** An operator who forces a failover chooses the member, whatever slots it has. */
  public void failoverForced() {
    holders.clear();
  }

  /** A slot may be lost only if no undisturbed candidate had a copy. */
  private void requireUnavoidableLoss(Host primary) {
    holders.forEach((holder, sinceUs) -> {
      if (servedAtUs - sinceUs >= REPORTED_WITHIN_US
          && holder.postgres.generation == primary.postgres.generation) {
        throw new LivenessFailure(
            "%s is promoted without the logical slot, which %s has"
                .formatted(primary.id, holder.id));
      }
    });
  }

  /** The WAL sender may use any value that is still in effect. */
  private long limit(Host primary, ServerSlots server) {
    var end = primary.postgres.wal.orElseThrow().end();
    if (world.mutation == Mutation.CONSUMERS_DO_NOT_WAIT) {
      return end;
    }
    return primary.postgres.replication.inForce.values().stream()
        .mapToLong(it -> Math.min(end, server.confirmed(it)))
        .max()
        .orElse(end);
  }
}
