package dev.matriarch.simulator;

import dev.matriarch.protocol.gate.SafetyGate;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.election.ElectionWorld;
import dev.matriarch.simulator.election.Replacements;
import dev.matriarch.simulator.etcd.EtcdWorld;
import dev.matriarch.simulator.etcd.mutation.EtcdRule;
import dev.matriarch.simulator.mark.RunReport;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.stage.Stage;
import dev.matriarch.simulator.world.CandidateDrill;
import dev.matriarch.simulator.world.Clients;
import dev.matriarch.simulator.world.DutyFaults;
import dev.matriarch.simulator.world.ModeDrill;
import dev.matriarch.simulator.world.Slots;
import dev.matriarch.simulator.world.World;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;

/** Runs one simulation: the history of a cluster, determined by a seed. */
public final class SimulationRun {
  private SimulationRun() {}

  /**
   * Runs a seed with the built-in election.
   *
   * @param off the rule to disable, or {@code NONE}
   * @param story receives a line for each significant event
   */
  public static RunReport report(long seed, Mutation off, Optional<Consumer<String>> story) {
    var world = new ElectionWorld(Stage.drawn(seed, off), off, Optional.empty());
    story.ifPresent(it -> world.narrate(it));
    return run(seed, world);
  }

  /** With the built-in election; {@code trace} gets a line for each step of each node. */
  public static RunReport traced(long seed, Mutation off, Consumer<String> trace) {
    return run(seed, new ElectionWorld(Stage.drawn(seed, off), off, Optional.of(trace)));
  }

  /** Runs a seed, odd ones with etcd, and proposes arbitrary operations to {@code gate}. */
  public static RunReport withArbitraryOperations(long seed, SafetyGate gate) {
    if (seed % 2 == 1) {
      var world = EtcdWorld.drawn(seed, Optional.empty());
      world.arbitrary.begin(gate);
      return run(seed, world, false, false, false);
    }
    var world =
        new ElectionWorld(Stage.drawn(seed, Mutation.NONE), Mutation.NONE, Optional.empty());
    world.arbitrary.begin(gate);
    if (Replacements.areIn(seed)) {
      world.replacements.begin(seed);
    }
    return run(seed, world, false, false, false);
  }

  public static RunReport withEtcd(
      long seed, Optional<EtcdRule> off, Optional<Consumer<String>> story) {
    var world = EtcdWorld.drawn(seed, off);
    story.ifPresent(out ->
        world.trace.onNote((node, text) ->
            out.accept(
                String.format(
                    Locale.ROOT, "%9.3f s  %s  %s", world.time.nowUs() / 1e6, node, text))));
    return run(
        seed,
        world,
        off.isEmpty() && Slots.areIn(seed),
        off.isEmpty() && Clients.areIn(seed),
        off.map(it -> it == EtcdRule.USABLE_FIRST).orElse(CandidateDrill.isIn(seed)));
  }

  private static RunReport run(long seed, ElectionWorld world) {
    if (world.mutation == Mutation.NONE
        ? Replacements.areIn(seed)
        : world.mutation.needsReplacements()) {
      world.replacements.begin(seed);
    } else if (world.mutation == Mutation.NONE) {
      world.remedies.begin(seed);
      world.memberChanges.begin(seed);
    } else if (world.mutation == Mutation.RECOVERED_UNLISTED) {
      world.memberChanges.begin(seed);
    }
    return run(
        seed,
        world,
        world.mutation == Mutation.NONE ? Slots.areIn(seed) : world.mutation.needsSlots(),
        world.mutation == Mutation.NONE ? Clients.areIn(seed) : world.mutation.needsClients(),
        world.mutation == Mutation.NONE
            ? CandidateDrill.isIn(seed)
            : world.mutation == Mutation.UNUSABLE_STANDBY_CAMPAIGNS);
  }

  private static RunReport run(
      long seed, World<?> world, boolean hasSlots, boolean hasClients, boolean drillsCandidates) {
    var failure = Optional.<RunReport.Failure>empty();
    try {
      if (hasSlots) {
        world.slots.begin(seed);
      }
      if (hasSlots && world.mutation == Mutation.NONE) {
        DutyFaults.begin(world, seed);
      }
      if (hasClients) {
        world.clients.begin(seed);
      }
      world.run();
      world.slots.end();
      world.clients.end();
      if (drillsCandidates && !world.injectsFaults) {
        world.drillCandidates();
      } else if (ModeDrill.isIn(seed) && world.mutation == Mutation.NONE && !world.injectsFaults) {
        world.handBack();
      }
    } catch (RuntimeException e) {
      var kind =
          switch (e) {
            case Violation _ -> RunReport.Kind.VIOLATION;
            case LivenessFailure _ -> RunReport.Kind.NOT_WELL;
            default -> RunReport.Kind.ERROR;
          };
      var what =
          kind == RunReport.Kind.ERROR
              ? e + " at " + Arrays.stream(e.getStackTrace()).limit(3).toList()
              : String.valueOf(e.getMessage());
      failure = Optional.of(new RunReport.Failure(kind, what, world.trace.tail()));
    }
    return new RunReport(
        seed, world.hosts().size(), world.time.nowUs() / 1000, world.marks, failure);
  }
}
