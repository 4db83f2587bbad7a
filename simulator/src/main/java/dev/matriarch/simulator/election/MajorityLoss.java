package dev.matriarch.simulator.election;

import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.MajorityRecovery;
import dev.matriarch.protocol.record.Version;
import dev.matriarch.protocol.record.VersionedRecord;
import dev.matriarch.protocol.record.VoterState;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;

/**
 * All hosts but one are down for so long that an operator recovers the cluster on the survivor. The
 * others then return, and must not continue as a cluster of their own.
 */
final class MajorityLoss {
  private final ElectionWorld world;

  MajorityLoss(ElectionWorld world) {
    this.world = world;
  }

  void begin() {
    if (world.surroundings.majorityLost()) {
      world.time.after(world.dice.between(15_000_000, 35_000_000), this::strike);
    }
  }

  private void strike() {
    var survivor = world.dice.of(world.hosts());
    if (!world.injectsFaults || !canRecoverOn(survivor)) {
      return;
    }
    world.injectsFaults = false; // the returning hosts must be able to reach the survivor
    world.network.calm();
    for (var host : world.hosts()) {
      if (host != survivor) {
        host.crash(world.dice.between(10_000_000, 15_000_000));
      }
    }
    if (world.referee.isRemoved(survivor)) {
      world.memberChanges.admitLostHosts(survivor);
    }
    recoverOn(survivor);
  }

  /** Runs {@code matriarch recover-majority}. */
  void recoverOn(ElectionHost survivor) {
    world.marks.reached(Mark.MAJORITY_RECOVERED);
    world.trace.note(survivor.id, () -> "*** an operator goes on with it alone");
    survivor.agent.crash();
    // The command warns of these, and the manual says to remove them.
    survivor.fileTags =
        survivor.fileTags.with("nofailover", false).without("nostream").without(Tags.DELAY);
    survivor.disk =
        world.mutation == Mutation.RECOVERED_UNHEARD
            ? inTheNextTerm(survivor.disk)
            : MajorityRecovery.of(survivor.disk);
    world.referee.recovered(survivor);
    world.time.after(world.dice.between(1_000, 500_000), survivor.agent::start);
  }

  /** The mutation: the recovery uses the next term, like an ordinary election. */
  private static VoterState inTheNextTerm(VoterState survivor) {
    var recovered = MajorityRecovery.of(survivor);
    var term = survivor.promised().term() + 1;
    var ballot = new Ballot(term, survivor.node(), survivor.store());
    var record = recovered.record().orElseThrow().withoutLeader(term);
    return survivor.accepting(new VersionedRecord(new Version(ballot, 1), record)).fenced(false);
  }

  static boolean canRecoverOn(ElectionHost host) {
    return host.on
        && !host.witness
        && host.postgres.wal.isPresent()
        && !host.postgres.foreign
        && !host.postgres.disowned
        && host.disk.incarnation().number() == host.postgres.replication.incarnation
        && host.disk
            .record()
            .map(ClusterRecord::systemIdentifier)
            .filter(it -> it.isEmpty() || it.equals(host.postgres.wal.map(Wal::systemIdentifier)))
            .isPresent();
  }
}
