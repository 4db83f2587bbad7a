package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.simulator.basis.Wal;
import java.util.ArrayList;
import java.util.HashSet;

/** Which losses of data or voter state the cluster tolerates, and which an operator can repair. */
final class LossTolerance {
  private final ElectionWorld world;

  LossTolerance(ElectionWorld world) {
    this.world = world;
  }

  /**
   * Whether the cluster tolerates the loss of this host's voter state, and with it its incarnation:
   * every adoptable record keeps a quorum of voters and a read quorum.
   */
  boolean canSpareStore(ElectionHost host) {
    return canRepairStore(host)
        && canSpareData(host)
        && world.referee.isQuorum(it -> it != host)
        && unsavedRecordsKeepQuorum(host)
        && requestedRemovalsKeepQuorum(host);
  }

  /**
   * The operator gives up a vote with the request: the remaining voters may have answered already.
   */
  private boolean requestedRemovalsKeepQuorum(ElectionHost lost) {
    var voters =
        world.hosts().stream().filter(it -> it != lost).map(it -> it.disk.voter()).toList();
    for (var host : world.hosts()) {
      if (host.agent.isUp() && host.agent.state.role() instanceof ElectionRole.Leading leading) {
        var remaining = host.agent.state.voter().record().orElseThrow().voters();
        for (var request : leading.queue()) {
          remaining =
              switch (request.change()) {
                case RecordChange.RemoveVoter(var node) -> remaining.without(node);
                case RecordChange.SetMember it when it.removes() -> remaining.without(it.node());
                default -> remaining;
              };
          if (!remaining.hasMajority(voters)) {
            return false;
          }
        }
      }
    }
    return true;
  }

  /** The referee learns of a proposal only after its save, which a suspended agent delays. */
  private boolean unsavedRecordsKeepQuorum(ElectionHost lost) {
    var others = world.hosts().stream().filter(it -> it != lost).toList();
    var voters = others.stream().map(it -> it.disk.voter()).toList();
    return others.stream()
        .filter(
            it -> it.agent.isUp() && !it.agent.state.voter().version().equals(it.disk.version()))
        .flatMap(it -> it.agent.state.voter().record().stream())
        .allMatch(it -> it.isQuorum(voters));
  }

  /** Whether an operator could repair the cluster without a backup after this loss. */
  boolean canRepairStore(ElectionHost host) {
    return canRepairData(host)
        && host.postgres.foreign == host.postgres.disowned
        && preventsSecondBootstrap(host);
  }

  /**
   * Whether every majority of the configured members would still include one that knows of the
   * cluster. A member that has lost everything is indistinguishable from a new one.
   */
  private boolean preventsSecondBootstrap(ElectionHost host) {
    var knowing =
        world.hosts().stream()
            .filter(it -> world.members().contains(it.id))
            .filter(it ->
                it == host
                    ? it.postgres.hasDataId()
                    : it.disk.record().isPresent() || it.disk.predecessor().isPresent())
            .count();
    return knowing > world.members().size() - (world.members().size() / 2 + 1);
  }

  /** Whether an operator could repair the cluster without a backup after this loss. */
  boolean canRepairData(ElectionHost host) {
    var chosen = world.referee.newestChosen();
    if (chosen.isEmpty()
        || (host.postgres.primaryOn().isPresent() && !world.referee.guaranteesCommits())
        || isOnlyInData(host)
        || world.replacements.protects(host)) {
      return false;
    }
    var newest = chosen.get();
    var identifier = newest.systemIdentifier();
    var held =
        world.hosts().stream()
            .filter(it -> it != host && !it.isKeptOff)
            .filter(it -> !it.postgres.foreign && newest.isOfGeneration(it.postgres.generation))
            .filter(it -> identifier.equals(it.postgres.wal.map(Wal::systemIdentifier)))
            .toList();
    // A member that has lost its record does not start PostgreSQL until it hears from a leader.
    return identifier.isPresent()
        && held.size() >= 2
        && held.stream()
            .anyMatch(it -> it.disk.record().isPresent() && !world.referee.isRemoved(it));
  }

  /**
   * Whether the cluster can elect a leader without the data of {@code host}. Without a synchronous
   * set, all other members may lag too far behind it.
   */
  boolean canSpareData(ElectionHost host) {
    var isMissed =
        !world.referee.guaranteesCommits()
            && world.setup.lagMaxBytes() < ManualPromotions.MISSED_BYTES;
    if (isMissed || !canRepairData(host)) {
      return false;
    }
    var intact = new HashSet<Incarnation>();
    for (var it : world.hosts()) {
      if (it != host
          && it.postgres.isWhole()
          && !it.postgres.foreign
          && it.disk.incarnation().number() == it.postgres.replication.incarnation) {
        intact.add(it.disk.incarnation());
      }
    }
    var sets = new ArrayList<SyncSet>();
    world.referee.adoptable().values().forEach(it -> it.sync().ifPresent(sets::add));
    world.hosts().forEach(it -> sets.addAll(it.agent.changingSets()));
    for (var set : sets.stream().map(world.syncConfig::weakestOf).toList()) {
      // A leader may still add the host from an old observation, which raises the read quorum.
      var needed =
          set.members().contains(host.disk.incarnation()) ? set.readQuorum() : set.members().size();
      if (set.members().stream().filter(intact::contains).count() < needed) {
        return false;
      }
    }
    return true;
  }

  /** Whether only the data directory shows that this host has lost an earlier state file. */
  private static boolean isOnlyInData(ElectionHost host) {
    return host.postgres.hasDataId()
        && host.disk.record().isEmpty()
        && host.disk.predecessor().isEmpty();
  }
}
