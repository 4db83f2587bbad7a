package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.Evidence;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.simulator.mark.Mark;
import java.util.List;

/** An agent's TCP probes of the leader's host. In some runs their results are wrong. */
final class Probes {
  /** What answers at a host's ports. */
  private enum Middlebox {
    NONE,
    /** Accepts connections for a dead server too. */
    PROXY,
    /** Rejects connections to a live server too. */
    FIREWALL
  }

  private static final long INTERVAL_US = 50_000;

  private final ElectionHost host;
  private final ElectionWorld world;
  private final Middlebox middlebox;
  private long nextUs;

  Probes(ElectionHost host) {
    this.host = host;
    world = host.cluster;
    var mayLie = !world.setup.isOnlyDisturbed() && world.dice.hits(0.15);
    middlebox =
        mayLie ? world.dice.of(List.of(Middlebox.PROXY, Middlebox.FIREWALL)) : Middlebox.NONE;
  }

  /** Probes the leader of the stored record if its heartbeat is overdue. */
  void tick() {
    var state = host.agent.state;
    var silence = host.now().minus(state.leaderContact().lastAt());
    if (silence.compareTo(world.setup.timing().overdue()) >= 0 && world.time.nowUs() >= nextUs) {
      nextUs = world.time.nowUs() + INTERVAL_US;
      if (host.agent.view() instanceof LeaseView.Theirs(var leader, _)) {
        probe(world.host(leader));
      }
    }
  }

  private void probe(ElectionHost leader) {
    var truth = evidence(leader);
    var found =
        switch (middlebox) {
          case NONE -> truth;
          case PROXY -> Evidence.PRIMARY_ANSWERS;
          case FIREWALL -> Evidence.PROCESSES_GONE;
        };
    if (found == Evidence.NO_ANSWER) {
      return;
    }
    if (found != truth) {
      world.marks.reached(Mark.PROBE_MISLED);
    } else if (found == Evidence.PROCESSES_GONE) {
      world.marks.reached(Mark.PROCESSES_FOUND_GONE);
    }
    var startedAt = host.now();
    host.agent.later(
        world.dice.between(500, 6_000),
        () -> host.agent.handle(now -> new ElectionInput.Probed(now, leader.id, startedAt, found)));
  }

  private Evidence evidence(ElectionHost leader) {
    if (!leader.on || !world.network.linked(leader.id, host.id)) {
      return Evidence.NO_ANSWER;
    }
    if (leader.postgres.runs()) {
      return Evidence.PRIMARY_ANSWERS;
    }
    return leader.agent.isUp() ? Evidence.NO_PRIMARY : Evidence.PROCESSES_GONE;
  }
}
