package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.simulator.mark.Mark;

/**
 * Injects the last resorts: a leader that cannot stop PostgreSQL lets its lease expire, or an
 * operator forces a failover that may lose commits.
 */
final class LastResorts {
  private static final long EVERY_US = 4_000_000;

  private final ElectionWorld world;

  LastResorts(ElectionWorld world) {
    this.world = world;
  }

  void begin() {
    if (world.surroundings.lastResorts()) {
      world.repeatDuringFaults(EVERY_US, this::resignOrForce);
    }
  }

  private void resignOrForce() {
    if (world.dice.hits(0.5)) {
      resign(world.faults.leaderOrRandomHost());
    } else {
      force(world.faults.randomHost());
    }
  }

  private void resign(ElectionHost host) {
    if (host.on && host.agent.isUp() && host.agent.view() instanceof LeaseView.Mine) {
      world.marks.reached(Mark.RESIGNED);
      host.note(() -> "*** resigns");
      host.agent.handle(ElectionInput.Resign::new);
    }
  }

  private void force(ElectionHost host) {
    if (host.on
        && host.agent.isUp()
        && !host.agent.paused()
        && !world.pauses.mayHavePrimary(host)) {
      host.note(() -> "*** an operator makes it lead, whatever is lost");
      host.agent.force("forced", world.dice.stream("forced fetches").hits(0.5));
    }
  }
}
