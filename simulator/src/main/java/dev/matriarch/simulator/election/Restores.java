package dev.matriarch.simulator.election;

import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.restore.RestorePlan;
import dev.matriarch.protocol.restore.RestoreState;
import dev.matriarch.protocol.restore.RestoreState.Step;
import dev.matriarch.protocol.restore.RestoreSteps;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.ReplacementMark;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.world.Host;
import dev.matriarch.simulator.world.Postgres;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An operator runs {@code matriarch restore} again and again in the middle of the faults, with a
 * crash of its own in the outage. If the restore stops, the operator does what its message says.
 */
final class Restores {
  private static final long EVERY_US = 50_000;
  private static final long WITHIN_US = 40_000_000;
  private static final RestoreState.Consent CONSENT = new RestoreState.Consent(true);

  /** Much less than the agent's gap, so that the cluster often reaches the restored timeline. */
  private static final int TIMELINE_GAP_MAX = 5;

  private final ElectionWorld world;
  private final Finishes finishes;
  private final List<RestoreRun> all = new ArrayList<>();
  private Optional<RestoreRun> current = Optional.empty();
  private Dice dice = new Dice(0);

  Restores(ElectionWorld world) {
    this.world = world;
    finishes = new Finishes(world, ReplacementMark.RESTORE_FINISHED);
  }

  /** Whether the run of this seed has restores, if it has {@link Replacements} but no upgrades. */
  static boolean areIn(long seed) {
    return new Dice(Long.rotateLeft(seed, 41)).hits(0.5);
  }

  void begin(Dice own) {
    dice = own;
    world.time.after(dice.between(3_000_000, 15_000_000), this::attempt);
  }

  /** Whether the operator takes care that this host keeps its data. */
  boolean protects(Host host) {
    var generation = host.postgres.generation;
    return current.filter(it -> it.host == host && it.state().step().isOutage()).isPresent()
        || (all.stream().anyMatch(it -> it.hasInstalled(generation))
            && world.referee.newestChosen().filter(ClusterRecord::awaitsFirstLeader).isPresent());
  }

  /** After the faults have ended. */
  void awaited(Recovery recovery) {
    recovery
        .await(WITHIN_US, () -> current.map(it -> "the restore does not end: " + it.state()))
        .ifPresent(it -> {
          throw new LivenessFailure(it);
        });
  }

  private void attempt() {
    var host = dice.of(world.hosts());
    var record = host.disk.record().filter(it -> it.systemIdentifier().isPresent());
    // The archive is assumed to have all that a member has.
    var archived =
        world.hosts().stream()
            .filter(it -> !it.postgres.foreign)
            .flatMap(it -> it.postgres.wal.stream())
            .filter(it ->
                record
                    .flatMap(ClusterRecord::systemIdentifier)
                    .equals(Optional.of(it.systemIdentifier())))
            .filter(it -> it.timeline() <= record.orElseThrow().timeline())
            .findFirst();
    if (!world.injectsFaults) {
      return;
    }
    if (!all.isEmpty() && all.getLast().state().step() == Step.DONE) {
      finishes.run(dice);
    }
    if (host.witness || !host.agent.isUp() || archived.isEmpty()) {
      world.time.after(dice.between(0, 2_000_000), this::attempt);
      return;
    }
    var timeline = record.orElseThrow().timeline() + (int) dice.between(2, TIMELINE_GAP_MAX);
    var target = archived.get().upTo(dice.between(100, Math.max(100, archived.get().end())));
    var planned =
        world.mutation == Mutation.RESTORED_ON_A_USED_TIMELINE ? Integer.MAX_VALUE : timeline;
    var plan =
        new RestorePlan(
            "",
            "",
            1,
            "",
            target.timeline(),
            planned,
            0,
            "",
            Map.of(),
            Optional.empty(),
            Optional.empty());
    var state = RestoreState.begun(plan, Optional.of(CONSENT).filter(_ -> dice.hits(0.5)));
    var work = new RestoreRun(host, dice, target.promoted(timeline, world.nextId()), state);
    host.note(() -> "*** an operator restores onto timeline " + timeline);
    all.add(work);
    current = Optional.of(work);
    work.run();
    watch(work, false);
  }

  private void watch(RestoreRun work, boolean wasOutage) {
    var isOutage = work.state().step().isOutage();
    var isAborted = !world.injectsFaults && !isOutage && !hasMoved(work);
    if (isAborted
        || (work.isReachable() && !work.steps.isRunning() && dice.hits(0.1) && !goesOn(work))) {
      work.close();
      current = Optional.empty();
      return;
    }
    if (!wasOutage && isOutage && dice.hits(0.5)) {
      world.time.after(dice.between(0, 2_000_000), work::strike);
    }
    world.time.after(EVERY_US, () -> watch(work, isOutage));
  }

  private static boolean hasMoved(RestoreRun work) {
    return work.hasSwapped()
        || (work.state().step() == Step.FAILED && work.host.postgres.wal.isEmpty());
  }

  /** The restore waits for the operator. Returns false if it has ended. */
  private boolean goesOn(RestoreRun work) {
    var step = work.state().step();
    if (step.isOutage() || step == Step.READY) {
      work.host.tag("nofailover", false);
      if (step.isOutage()) {
        work.removeObstacles();
      }
      work.advance(RestoreSteps.of(work.state().confirmed(CONSENT)));
      return true;
    }
    world.marks.reached(
        step == Step.DONE
            ? ReplacementMark.RESTORED_BY_THE_AGENT
            : ReplacementMark.RESTORE_GIVEN_UP);
    if (step == Step.FAILED && hasMoved(work)) {
      world.replacements.repair();
    } else {
      world.time.after(dice.between(0, 10_000_000), this::attempt);
    }
    return false;
  }

  /** Restored data has nothing from after its target, and a timeline number of its own. */
  void written(Postgres primary) {
    for (var work : all) {
      if (work.hasInstalled(primary.generation)) {
        Violation.require(
            work.data.isPrefixOf(primary.wal.orElseThrow()),
            () -> "the primary does not continue the restored data");
        // A failover that is forced during the outage may take the last free number.
        Violation.require(
            world.surroundings.lastResorts() || !world.referee.isCreated(work.data.timeline()),
            () -> "timeline %d is also that of restored data".formatted(work.data.timeline()));
      }
    }
  }
}
