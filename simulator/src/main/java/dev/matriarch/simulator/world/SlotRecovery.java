package dev.matriarch.simulator.world;

import dev.matriarch.protocol.slot.AwaitedSlots;
import dev.matriarch.protocol.slot.SlotNames;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.SlotMark;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** What must hold for replication slots once the cluster is healthy, and through one more fault. */
record SlotRecovery(World<?> world, Slots slots, Dice dice) {
  private static final long PATIENCE_US = 60_000_000;
  private static final long LOOK_EVERY_US = 100_000;

  /** Long enough for every member to report its slots, and to be able to vote. */
  private static final long SETTLE_US = 3_000_000;

  /** Longer than a head start, but too short for the member to count as unreachable. */
  private static final long HOLDER_HANGS_US = 1_000_000;

  void awaited() {
    var end = primary().flatMap(it -> it.postgres.wal).map(Wal::end).orElse(0L);
    if (!await(() -> missing(end).isEmpty())) {
      throw new LivenessFailure("after the faults " + missing(end).orElseThrow());
    }
    var primary = primary().orElseThrow();
    var standbys = standbys(primary);
    var synchronous = standbys.stream().filter(it -> isSynchronous(it, primary)).toList();
    // Without a quorum, the head start of the standby with the copy would pass unused.
    if (standbys.size() > 1
        && !synchronous.isEmpty()
        && world.hosts().stream().allMatch(it -> it.on)) {
      failOver(primary, dice.of(synchronous));
    }
  }

  private static boolean isSynchronous(Host standby, Host primary) {
    return AwaitedSlots.of(primary.postgres.replication.inForce.names())
        .contains(SlotNames.of(standby.id));
  }

  private Optional<String> missing(long end) {
    return primary().map(it -> missing(it, end)).orElse(Optional.of("there is no primary"));
  }

  private Optional<String> missing(Host primary, long end) {
    if (!server(primary).hasUsableLogical()) {
      return Optional.of("the primary has no logical slot");
    }
    var standbys = standbys(primary);
    var streaming = standbys.stream().map(it -> it.postgres.replication.name()).toList();
    if (streaming.containsAll(primary.postgres.replication.inForce.names().names())
        && slots.readFrom(primary) < end) {
      return Optional.of("the logical consumer does not catch up");
    }
    var members = new ArrayList<>(standbys.stream().map(it -> SlotNames.of(it.id)).toList());
    members.add(SlotNames.of(primary.id));
    for (var standby : standbys) {
      if (server(standby).logical != ServerSlots.Logical.SYNCED) {
        return Optional.of(standby.id + " has no copy of the logical slot");
      }
      for (var name : members) {
        var at = server(standby).position(name);
        var isKept = standby.tags().mayLead() && !name.equals(SlotNames.of(standby.id));
        var isParent =
            world.hosts().stream()
                .anyMatch(it -> it.tags().replicateFrom().equals(Optional.of(standby.id)));
        if (isKept ? at < end : at >= 0 && !isParent) {
          return Optional.of(
              "%s has the slot %s at %d, and the WAL ended at %d"
                  .formatted(standby.id, name, at, end));
        }
      }
    }
    return Optional.empty();
  }

  /**
   * The primary's host fails while {@code holder} has a copy, and at least one standby has none.
   * Several holders may split the vote.
   */
  private void failOver(Host primary, Host holder) {
    var others = standbys(primary).stream().filter(it -> !it.equals(holder)).toList();
    slots.dropCopy(dice.of(others));
    others.stream().filter(_ -> dice.hits(0.5)).forEach(slots::dropCopy);
    world.time.runUntil(world.time.nowUs() + SETTLE_US, () -> {});
    if (!primary().equals(Optional.of(primary))
        || !server(holder).hasUsableLogical()
        || !isSynchronous(holder, primary)) {
      return; // a late fault has changed the leader or its synchronous standby
    }
    // With etcd, a member cannot fetch WAL that only another has.
    primary.commitsHang = true;
    world.time.runUntil(world.time.nowUs() + 2 * LOOK_EVERY_US, () -> {});
    world.marks.reached(SlotMark.FAILED_OVER_WITH_ONE_COPY);
    primary.crash(2 * PATIENCE_US);
    if (dice.hits(0.3)) {
      holder.agent().pause(dice.between(1, HOLDER_HANGS_US));
    }
    await(() -> primary().isPresent());
    primary()
        .filter(it -> !server(it).hasUsableLogical() && holder.tags().mayLead())
        .ifPresent(it -> {
          throw new LivenessFailure(
              "%s is promoted without the logical slot, which %s has".formatted(it.id, holder.id));
        });
  }

  private boolean await(BooleanSupplier condition) {
    var boundUs = world.time.nowUs() + PATIENCE_US;
    while (!condition.getAsBoolean() && world.time.nowUs() < boundUs) {
      world.time.runUntil(world.time.nowUs() + LOOK_EVERY_US, () -> {});
    }
    return condition.getAsBoolean();
  }

  private Optional<Host> primary() {
    return slots.servers().keySet().stream()
        .filter(it -> it.postgres.isManagedPrimary())
        .max(Comparator.comparingInt(it -> it.postgres.timeline()));
  }

  /** Without members that were left behind when the cluster left etcd. */
  private List<Host> standbys(Host primary) {
    return slots.servers().keySet().stream()
        .filter(it ->
            it.postgres.replication.follows(primary)
                && it.postgres.replication.canStreamFrom(primary))
        .filter(it -> server(it).leader.equals(Optional.of(primary.id)))
        .toList();
  }

  private ServerSlots server(Host host) {
    return Objects.requireNonNull(slots.servers().get(host));
  }
}
