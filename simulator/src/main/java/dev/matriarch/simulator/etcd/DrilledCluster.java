package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.simulator.world.Host;
import dev.matriarch.simulator.world.SourceCluster;
import dev.matriarch.simulator.world.StandbyDrill;
import dev.matriarch.simulator.world.Supervisor;
import java.util.Map;
import java.util.Optional;

/** Lets a {@link StandbyDrill} operate a cluster whose lease is in etcd. */
record DrilledCluster(EtcdWorld world) implements StandbyDrill.Cluster {
  private Optional<EtcdAgent> agent(Host host) {
    return world.host(host.id).agent instanceof EtcdAgent agent && agent.isUp()
        ? Optional.of(agent)
        : Optional.empty();
  }

  @Override
  public Optional<Supervisor> supervisor(Host host) {
    return agent(host).map(EtcdAgent::supervisor);
  }

  @Override
  public void ask(Host host, boolean standby) {
    var section = standby ? SourceCluster.SECTION : Map.of();
    agent(host)
        .filter(it -> !it.paused())
        .ifPresent(it -> {
          var _ = EtcdFaults.configure(it, Map.of(StandbyCluster.KEY, section));
        });
  }

  @Override
  public void isolate(Host host, long forUs) {
    var member = world.host(host.id);
    member.cutOff = true;
    member.partitioned = true;
    world.time.after(
        forUs,
        () -> {
          member.cutOff = false;
          member.partitioned = false;
        });
  }

  @Override
  public void check() {
    world.referee.check();
  }

  @Override
  public void forgetCommits() {
    world.referee.commits.forget();
  }
}
