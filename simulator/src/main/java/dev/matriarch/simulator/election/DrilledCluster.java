package dev.matriarch.simulator.election;

import dev.matriarch.simulator.world.Host;
import dev.matriarch.simulator.world.StandbyDrill;
import dev.matriarch.simulator.world.Supervisor;
import java.util.HashSet;
import java.util.Optional;

/** Lets a {@link StandbyDrill} operate a cluster with the built-in election. */
record DrilledCluster(ElectionWorld world) implements StandbyDrill.Cluster {
  @Override
  public Optional<Supervisor> supervisor(Host host) {
    var agent = world.host(host.id).agent;
    return agent.isUp() ? Optional.of(agent.supervisor()) : Optional.empty();
  }

  @Override
  public void ask(Host host, boolean standby) {
    world.isStandby = standby;
    world.host(host.id).agent.ask(world.change(false, world.setup.ttlMs()));
  }

  @Override
  public void isolate(Host host, long forUs) {
    var links = new HashSet<Network.Link>();
    for (var other : world.hosts()) {
      if (other != host) {
        links.add(new Network.Link(host.id, other.id));
        links.add(new Network.Link(other.id, host.id));
      }
    }
    world.faults.cut(links, forUs);
  }

  @Override
  public void check() {
    world.referee.check();
  }

  @Override
  public void forgetCommits() {
    world.ledger.forget();
  }
}
