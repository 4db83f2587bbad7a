package dev.matriarch.simulator.election;

import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.MajorityRecovery;
import dev.matriarch.protocol.record.MemberList;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.Version;
import dev.matriarch.protocol.record.VersionedRecord;
import dev.matriarch.protocol.record.VoterState;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.List;
import java.util.Optional;

/**
 * All hosts but one are down for so long that an operator recovers the cluster on the survivor. The
 * others then return, and must not continue as a cluster of their own.
 */
final class MajorityLoss {
  private static final long LOOK_EVERY_US = 200_000;
  private static final long REJOINED_WITHIN_US = 18_000_000;

  private final ElectionWorld world;

  MajorityLoss(ElectionWorld world) {
    this.world = world;
  }

  void begin() {
    if (world.mutation == Mutation.RECOVERED_UNLISTED) {
      world.repeatDuringFaults(LOOK_EVERY_US, this::strikeAfterARemoval);
    } else if (world.surroundings.majorityLost()) {
      world.time.after(world.dice.between(15_000_000, 35_000_000), this::strike);
    }
  }

  private void strikeAfterARemoval() {
    if (world.marks.count(Mark.MAJORITY_RECOVERED) == 0) {
      world.hosts().stream()
          .filter(it ->
              world.members().stream()
                  .noneMatch(
                      from -> !from.equals(it.id) && world.memberChanges.reaches(from, it.id)))
          .findFirst()
          .ifPresent(this::strike);
    }
  }

  private void strike() {
    var removed = world.hosts().stream().filter(world.referee::isRemoved).toList();
    strike(world.dice.of(removed.isEmpty() || world.dice.hits(0.3) ? world.hosts() : removed));
  }

  private void strike(ElectionHost survivor) {
    var lost = world.hosts().stream().filter(it -> it != survivor).toList();
    if (!world.injectsFaults
        || !canRecoverOn(survivor)
        || lost.stream().anyMatch(MajorityLoss::isOnlyVoter)) {
      return;
    }
    lost.forEach(it -> it.crash(world.dice.between(10_000_000, 15_000_000)));
    recoverOn(survivor);
    var list = survivor.disk.record().orElseThrow().memberList();
    if (lost.stream().anyMatch(it -> list.hasRemoved(it.id) || !canMeet(survivor, it))
        || (world.mutation == Mutation.NONE && world.dice.hits(0.7))) {
      lost.forEach(it -> it.isKeptOff = true);
      survivor.lostDisk = Optional.empty();
      world.time.after(world.dice.between(3_000_000, 6_000_000), () -> startInTurn(survivor, lost));
    } else {
      // A majority that returns at once and cannot reach the survivor sees an ordinary outage.
      world.injectsFaults = false;
      world.network.calm();
      if (world.mutation != Mutation.RECOVERED_UNHEARD) {
        world.time.after(REJOINED_WITHIN_US, () -> requireRejoined(survivor, lost));
      }
    }
  }

  private boolean canMeet(ElectionHost survivor, ElectionHost lost) {
    return world.memberChanges.reaches(survivor.id, lost.id)
        || world.memberChanges.reaches(lost.id, survivor.id);
  }

  private static void requireRejoined(ElectionHost survivor, List<ElectionHost> lost) {
    if (survivor.lease().isPresent()
        && lost.stream().allMatch(it -> it.agent.isUp() && !hasRejoined(it))) {
      throw new LivenessFailure("the lost hosts ignore the survivor " + survivor.id);
    }
  }

  private static boolean hasRejoined(ElectionHost host) {
    return MajorityRecovery.count(host.disk.version().ballot().term()) > 0;
  }

  /**
   * Such a host needs no other to become the leader, so the manual forbids it to return if lost.
   */
  private static boolean isOnlyVoter(ElectionHost host) {
    return host.disk.record().filter(it -> it.isQuorum(List.of(host.disk.voter()))).isPresent();
  }

  /** As in the manual: each host starts when the one before has rejoined. The faults continue. */
  private void startInTurn(ElectionHost survivor, List<ElectionHost> lost) {
    if (lost.isEmpty()) {
      return;
    }
    if (isOnlyVoter(survivor)) {
      survivor.tag("nofailover", false); // no other member can be the leader yet
    }
    var host = lost.getFirst();
    if (host.isKeptOff) {
      world.faults.note(host, "an operator starts the lost host");
      host.isKeptOff = false;
      host.lostDisk = Optional.empty();
      host.crash(0);
    }

    world.time.after(
        LOOK_EVERY_US,
        () -> startInTurn(survivor, hasRejoined(host) ? lost.subList(1, lost.size()) : lost));
  }

  /** Runs {@code matriarch recover-majority}. */
  void recoverOn(ElectionHost survivor) {
    world.marks.reached(Mark.MAJORITY_RECOVERED);
    world.trace.note(survivor.id, () -> "*** an operator goes on with it alone");
    survivor.agent.crash();
    // The command warns of these, and the manual says to remove them.
    survivor.fileTags =
        survivor.fileTags.with("nofailover", false).without("nostream").without(Tags.DELAY);
    var recovered = MajorityRecovery.of(survivor.disk, world.memberChanges.saved(survivor.id));
    survivor.disk =
        switch (world.mutation) {
          case RECOVERED_UNHEARD -> inTheNextTerm(survivor.disk, recovered);
          case RECOVERED_UNLISTED -> withTheOldList(survivor.disk, recovered);
          default -> recovered;
        };
    world.referee.recovered(survivor);
    survivor.agent.unlessRestarted(world.dice.between(1_000, 500_000), survivor.agent::start);
  }

  /** The mutation: the recovery uses the next term, like an ordinary election. */
  private static VoterState inTheNextTerm(VoterState survivor, VoterState recovered) {
    var term = survivor.promised().term() + 1;
    var ballot = new Ballot(term, survivor.node(), survivor.store());
    var record = recovered.record().orElseThrow().withoutLeader(term);
    return survivor.accepting(new VersionedRecord(new Version(ballot, 1), record)).fenced(false);
  }

  /** The mutation: the member list keeps its revision. */
  private static VoterState withTheOldList(VoterState survivor, VoterState recovered) {
    var record = recovered.record().orElseThrow();
    var list =
        new MemberList(
            survivor.record().orElseThrow().memberList().revision(),
            record.memberList().addresses(),
            record.memberList().former());
    return recovered.accepting(
        new VersionedRecord(
            recovered.version(),
            new RecordChange.SetMember(survivor.node(), list, 0).apply(record)));
  }

  static boolean canRecoverOn(ElectionHost host) {
    return host.on
        && !host.witness
        && host.postgres.wal.isPresent()
        && !host.postgres.foreign
        && !host.postgres.disowned
        && host.disk
            .record()
            .map(ClusterRecord::systemIdentifier)
            .filter(it -> it.isEmpty() || it.equals(host.postgres.wal.map(Wal::systemIdentifier)))
            .isPresent();
  }
}
