package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.standby.AheadRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.timeline.ReplayedWal;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mutation.Mutation;

/** Asks the leader's primary whether a standby is ahead of it. The question takes no time. */
final class AheadWatch {
  private static final int SEGMENT_BYTES = 1 << 24;

  private AheadWatch() {}

  static void look(Host host, NodeState node) {
    if (host.world.mutation != Mutation.FIRST_TIMELINE_EXEMPT) {
      AheadRules.suspicion(node).ifPresent(it -> ask(host, it));
    }
  }

  private static void ask(Host host, ReplayedWal replayed) {
    var leader = host.world.host(replayed.leader());
    var standby = host.postgres;
    if (leader.postgres.phase != Postgres.Phase.PRIMARY
        || !host.world.reaches(leader, host)
        || standby.phase != Postgres.Phase.STANDBY
        || standby.timeline() != replayed.end().timeline()
        || standby.ahead.isPresent()) {
      return;
    }
    var theirs = leader.postgres.wal.orElseThrow();
    standby.ahead = replayed.aheadOf(theirs.systemIdentifier(), theirs.position(), SEGMENT_BYTES);
    standby.ahead.ifPresent(finding -> {
      host.note(() -> finding);
      Violation.require(
          !standby.wal.orElseThrow().branches().equals(theirs.branches()),
          () -> "%s has only WAL that the leader wrote, but %s".formatted(host.id, finding));
    });
  }
}
