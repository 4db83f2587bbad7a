package dev.matriarch.simulator.election;

import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.Placement;
import dev.matriarch.protocol.sync.Strictness;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPolicy;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.stage.Surroundings;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The operator's configuration of synchronous replication, which changes at random in some runs.
 */
final class SyncConfig {
  private static final long CHANGED_EVERY_US = 8_000_000;

  private final ElectionWorld world;
  private final Optional<SyncPolicy> first;
  private Optional<SyncPolicy> policy;

  SyncConfig(ElectionWorld world, Optional<SyncPolicy> first) {
    this.world = world;
    this.first = first;
    policy = first;
  }

  void begin() {
    if (first.isPresent() && world.setup.modeChanges()) {
      world.repeatDuringFaults(CHANGED_EVERY_US, this::changePolicy);
    }
  }

  private void changePolicy() {
    var off = world.dice.hits(0.2);
    change(off ? SyncPolicy.ASYNCHRONOUS : Surroundings.policy(world.dice));
    world.marks.reached(Mark.SYNCHRONOUS_POLICY_CHANGED);
    world.trace.note(world.members().first(), () -> "*** the operator asks for " + policy);
  }

  /** Changes the configuration. */
  void change(SyncPolicy wanted) {
    policy = Optional.of(wanted);
    world.hosts().stream()
        .filter(it -> it.lease().isPresent())
        .forEach(it -> it.agent.ask(world.change(it, it.lease().orElseThrow().record().ttlMs())));
  }

  /** The setting of a new cluster. */
  SyncPolicy first() {
    return mutated(first.orElseGet(this::scripted));
  }

  /** The setting that the next change of the configuration contains. */
  SyncPolicy configured() {
    return mutated(policy.orElseGet(this::scripted));
  }

  private SyncPolicy mutated(SyncPolicy it) {
    if (world.mutation == Mutation.LAST_STANDBY_GIVEN_UP) {
      return it.with(Strictness.OFF);
    }
    return world.mutation == Mutation.SLOW_STANDBY_GIVEN_UP
        ? new SyncPolicy(
            it.mode(),
            it.strictness(),
            it.nodeCount(),
            it.lagMaxBytes(),
            it.gracePeriod(),
            it.placement(),
            Duration.ZERO)
        : it;
  }

  /** A script need not remove a member that waits for its rewind, so that wait is disabled. */
  private SyncPolicy scripted() {
    var mode = world.setup.synchronous() ? SyncMode.QUORUM : SyncMode.OFF;
    return new SyncPolicy(
        mode,
        Strictness.OFF,
        1,
        OptionalLong.empty(),
        SyncPolicy.GRACE_PERIOD,
        Placement.ANYWHERE,
        Duration.ZERO);
  }

  /** The current policy; empty if the run does not use the planner. */
  Optional<SyncPolicy> policy() {
    return policy;
  }

  /** The strictness that holds for the whole run. */
  Strictness lasting() {
    return first
        .filter(_ -> !world.setup.modeChanges())
        .map(SyncPolicy::strictness)
        .orElse(Strictness.OFF);
  }

  /**
   * The weakest form that the planner may give a set before it notices a lost member: it does not
   * wait for unavailable standbys as long as two copies remain.
   */
  SyncSet weakestOf(SyncSet set) {
    var copies = policy.isPresent() ? 2 : set.copies();
    return copies < set.copies() ? new SyncSet(set.members(), copies) : set;
  }

  /** Whether synchronous mode is configured. */
  boolean isSynchronous() {
    return policy.map(it -> it.mode() != SyncMode.OFF).orElse(world.setup.synchronous());
  }
}
