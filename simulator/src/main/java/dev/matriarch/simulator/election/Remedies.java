package dev.matriarch.simulator.election;

import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.mark.RemedyMark;
import java.util.Comparator;
import java.util.Optional;

/**
 * Some runs lose more data and voter state than the cluster can tolerate. All invariants still
 * apply, so the cluster must stay without a leader rather than lose a commit. The operator then
 * follows the manual, and the cluster must recover.
 */
public final class Remedies {
  private static final long LEADER_TIMEOUT_US = 10_000_000;
  private static final int STEPS_MAX = 3;

  private final ElectionWorld world;
  private boolean allowsExcess;
  private boolean hasLostTooMuch;

  Remedies(ElectionWorld world) {
    this.world = world;
  }

  /** Before the run. */
  public void begin(long seed) {
    allowsExcess =
        !world.surroundings.majorityLost() && new Dice(Long.rotateLeft(seed, 11)).hits(0.3);
  }

  /** Whether the data of this host may be destroyed; if so, it counts as lost. */
  boolean mayLoseData(ElectionHost host) {
    return world.tolerance.canSpareData(host)
        || (world.tolerance.canRepairData(host) && exceed(host));
  }

  /** Whether the voter state of this host may be destroyed; if so, it counts as lost. */
  boolean mayLoseStore(ElectionHost host) {
    return world.tolerance.canSpareStore(host)
        || (world.tolerance.canRepairStore(host) && exceed(host));
  }

  private boolean exceed(ElectionHost host) {
    if (allowsExcess) {
      hasLostTooMuch = true;
      world.marks.reached(RemedyMark.LOST_TOO_MUCH);
      world.faults.note(host, "the next loss may exceed what the cluster tolerates");
    }
    return allowsExcess;
  }

  /** After the faults. A cluster that has lost only what it can tolerate must elect by itself. */
  void apply(Recovery recovery) {
    if (!hasLostTooMuch) {
      return;
    }
    hasLostTooMuch = false;
    world.time.runUntil(world.time.nowUs() + SyncRecovery.AFTERMATH_US, world.referee::check);
    for (var step = 0; step < STEPS_MAX && staysBlocked(recovery); step++) {
      world.hosts().stream()
          .filter(MajorityLoss::canRecoverOn)
          // A removed member may be the last one that has both data and a record.
          .max(
              Comparator.comparing((ElectionHost it) -> !world.referee.isRemoved(it))
                  .thenComparing(it -> it.postgres.position()))
          .ifPresent(this::repairOn);
    }
  }

  /** A leader keeps its lease while a removal lacks its quorum, but can change nothing else. */
  private boolean staysBlocked(Recovery recovery) {
    return recovery
        .await(
            LEADER_TIMEOUT_US,
            () ->
                Optional.of("blocked")
                    .filter(_ -> recovery.leader().isEmpty() || !world.referee.isQuorum(_ -> true)))
        .isPresent();
  }

  private void repairOn(ElectionHost host) {
    if (!world.referee.isQuorum(_ -> true)) {
      world.marks.reached(RemedyMark.REPAIRED_BY_RECOVER_MAJORITY);
      new MajorityLoss(world).recoverOn(host);
    } else if (!host.fileTags.mayLead()) {
      host.tag("nofailover", false);
    } else {
      world.marks.reached(RemedyMark.REPAIRED_BY_FAILOVER);
      world.faults.note(host, "an operator accepts the data loss with a manual failover");
      host.agent.force("manual failover", true);
    }
  }
}
