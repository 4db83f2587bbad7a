package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.VoterState;
import dev.matriarch.simulator.basis.Program;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.world.Host;
import dev.matriarch.simulator.world.Postgres;
import java.util.Optional;

/** A host whose agent is a voter, with the disk of its voter state. */
final class ElectionHost extends Host {
  final ElectionWorld cluster;
  final ElectionAgent agent;

  /** The voter state file. */
  VoterState disk;

  /** How long a write of that file takes. */
  long saveUs;

  /** Whether writes of that file fail. */
  boolean diskFails;

  /** A voter state file that was lost, and may turn up again. */
  Optional<VoterState> lostDisk = Optional.empty();

  private final boolean stubborn;

  private long stores;

  ElectionHost(ElectionWorld world, NodeId id, boolean witness) {
    super(world, id, witness);
    cluster = world;
    var dice = world.dice;
    stubborn = dice.hits(world.setup.stubborn());
    tag("failover_priority", (int) dice.between(1, 2));
    if (world.surroundings.policy().isPresent() && dice.hits(0.3)) {
      var nosync = dice.hits(0.3);
      tag(nosync ? "nosync" : "sync_priority", nosync ? true : (int) dice.between(1, 3));
    }
    disk = freshStore();
    agent = new ElectionAgent(this);
  }

  @Override
  public Program agent() {
    return agent;
  }

  /** Where commits wait for standbys, no rule may rely on a superseded primary stopping. */
  @Override
  protected boolean ignoresLeaseEnd() {
    return stubborn
        && cluster.injectsFaults
        && disk.record().flatMap(it -> it.sync()).filter(it -> it.copies() > 1).isPresent();
  }

  @Override
  public void crash(long forUs) {
    if (postgres.phase == Postgres.Phase.PRIMARY && !postgres.foreign && cluster.dice.hits(0.3)) {
      postgres.primaryOnDisk = Optional.empty(); // an init script starts it as a standby
    }
    super.crash(forUs);
  }

  private VoterState freshStore() {
    var store = cluster.mutation == Mutation.LOST_STORE_KEEPS_ITS_ID ? 1 : cluster.dice.id();
    return VoterState.fresh(id, new StoreId(id + "-" + store), ++stores);
  }

  void loseStore() {
    var number = disk.incarnation().number();
    lostDisk = Optional.of(disk);
    disk = freshStore();
    if (cluster.mutation == Mutation.LOST_STORE_KEEPS_ITS_DATA) {
      disk = VoterState.fresh(id, disk.store(), number);
    }
  }

  void findStore() {
    disk = lostDisk.orElse(disk);
    lostDisk = Optional.empty();
  }

  /** The lease that this node relies on now, if any. */
  Optional<LeaseView.Mine> lease() {
    return agent.isUp() && agent.view() instanceof LeaseView.Mine mine
        ? Optional.of(mine).filter(it -> now().compareTo(it.until()) < 0)
        : Optional.empty();
  }
}
