package dev.matriarch.actors;

import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.slot.SlotPlan;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;

/** The slots of a {@link SimulatedServer}. WAL is measured by how long it took to write it. */
final class SimulatedSlots {
  private final SortedMap<String, Duration> held = new TreeMap<>();

  /** Those by which somebody streams. */
  Set<String> active = Set.of();

  /** Those that an application receives changes by. */
  Set<String> logical = Set.of();

  /** Whoever streams has it all; what nobody streams by holds it. */
  void written(Duration wal) {
    held.replaceAll((name, before) -> active.contains(name) ? Duration.ZERO : before.plus(wal));
  }

  void create(SortedSet<String> names) {
    names.forEach(it -> held.putIfAbsent(it, Duration.ZERO));
  }

  void apply(SlotPlan plan) {
    for (var step : plan.steps()) {
      switch (step) {
        case SlotPlan.Step.Disconnect _ -> throw new AssertionError(step);
        case SlotPlan.Step.Create(var name, _) -> held.putIfAbsent(name, Duration.ZERO);
        case SlotPlan.Step.Drop(var name) -> held.remove(name);
        case SlotPlan.Step.Advance(var name, _, _) -> held.replace(name, Duration.ZERO);
      }
    }
  }

  List<ReplicationSlot> look() {
    var end = Optional.of(SimulatedServer.END);
    var decoding = Optional.of(new ReplicationSlot.Decoding("", "", false, false, end));
    return held.keySet().stream()
        .map(it ->
            new ReplicationSlot(
                it,
                active.contains(it),
                false,
                end,
                false,
                Optional.empty(),
                false,
                Optional.empty(),
                false,
                decoding.filter(_ -> logical.contains(it))))
        .toList();
  }

  /** How much WAL each one holds. */
  SortedMap<String, Duration> held() {
    return held;
  }
}
