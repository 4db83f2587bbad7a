package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.cluster.TestCluster;
import java.util.Optional;

/** Who leads a healthy cluster. A short disturbance must change nothing of this. */
record Leadership(String leader, int timeline, long postmaster) {
  static Leadership of(TestCluster cluster) {
    var leader = cluster.awaitPrimary();
    var postmaster = leader.guarded().map(it -> it.postmaster()).orElse(0L);
    return new Leadership(leader.name(), cluster.awaitTimeline(leader), postmaster);
  }

  /** The problem, if {@code later} differs. */
  Optional<String> changeTo(Leadership later) {
    if (!leader.equals(later.leader) || timeline != later.timeline) {
      return Optional.of(
          "the leader changed after a short disturbance: from %s on timeline %d to %s on timeline %d"
              .formatted(leader, timeline, later.leader, later.timeline));
    }
    return postmaster == later.postmaster
        ? Optional.empty()
        : Optional.of("PostgreSQL on %s was restarted after a short disturbance".formatted(leader));
  }
}
