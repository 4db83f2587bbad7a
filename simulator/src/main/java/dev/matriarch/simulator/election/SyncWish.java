package dev.matriarch.simulator.election;

import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPolicy;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.stage.Surroundings;
import java.util.Optional;
import java.util.OptionalLong;

/** What the operator asks of synchronous replication; in some worlds another thing every while. */
final class SyncWish {
  private static final long CHANGED_EVERY_US = 8_000_000;

  private final ElectionWorld world;
  private final Optional<SyncPolicy> first;
  private Optional<SyncPolicy> policy;

  SyncWish(ElectionWorld world, Optional<SyncPolicy> first) {
    this.world = world;
    this.first = first;
    policy = first;
  }

  void begin() {
    if (first.isPresent() && world.setup.modeChanges()) {
      changeLater();
    }
  }

  private void changeLater() {
    world.time.after(
        world.dice.exponential(CHANGED_EVERY_US),
        () -> {
          if (world.hostile) {
            var off = world.dice.hits(0.2);
            asks(off ? SyncPolicy.ASYNCHRONOUS : Surroundings.policy(world.dice));
            world.marks.reached(Mark.SYNCHRONOUS_POLICY_CHANGED);
            world.trace.note(world.members().first(), () -> "*** the operator asks for " + policy);
            changeLater();
          }
        });
  }

  /** An operator asks for something else. */
  void asks(SyncPolicy wanted) {
    policy = Optional.of(wanted);
    world.hosts().stream()
        .filter(it -> it.lease().isPresent())
        .forEach(it -> it.agent.ask(world.change(it, it.lease().orElseThrow().record().ttlMs())));
  }

  /** The setting of a new cluster. */
  SyncPolicy first() {
    return first.orElseGet(this::scripted);
  }

  /** The setting that the next change of the configuration contains. */
  SyncPolicy configured() {
    return policy.orElseGet(this::scripted);
  }

  private SyncPolicy scripted() {
    var mode = world.setup.synchronous() ? SyncMode.QUORUM : SyncMode.OFF;
    return new SyncPolicy(mode, false, 1, OptionalLong.empty(), SyncPolicy.PATIENCE);
  }

  /** Absent: there is no planner. */
  Optional<SyncPolicy> policy() {
    return policy;
  }

  /** Whether it was always asked for that no commit is on one node alone. */
  boolean wasAlwaysStrict() {
    return first.filter(SyncPolicy::strict).isPresent() && !world.setup.modeChanges();
  }

  /**
   * What a planner may make of a set before it sees that one of the members is lost: it waits for
   * none that are away, as long as two copies remain.
   */
  SyncSet leastOf(SyncSet set) {
    var copies = policy.isPresent() ? 2 : set.copies();
    return copies < set.copies() ? new SyncSet(set.members(), copies) : set;
  }

  /** Whether commits are acknowledged by somebody beside the leader. */
  boolean isSynchronous() {
    return policy.map(it -> it.mode() != SyncMode.OFF).orElse(world.setup.synchronous());
  }
}
