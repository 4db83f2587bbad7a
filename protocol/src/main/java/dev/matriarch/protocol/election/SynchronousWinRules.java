package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.record.SyncSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Eligibility in synchronous mode.
 *
 * <p>Every acknowledged commit is on {@code copies} members of the synchronous set. Among any
 * {@link SyncSet#readQuorum} members that are fenced and have the incarnation named in the record,
 * at least one therefore has it. A candidate with at least as much WAL as each of them has every
 * acknowledged commit.
 *
 * <p>For example, with two copies on {a, b, c} the read quorum is 2. The leader a dies after only b
 * has confirmed a commit at 120; c has 100. With its own promise alone, c waits. With that of b
 * too, it is behind, and yields to b or fetches up to 120. If b was cloned meanwhile, it has a new
 * incarnation and does not count, so c waits for a.
 */
final class SynchronousWinRules {
  static final Comparator<ElectionMessage.Promise> BY_POSITION =
      Comparator.comparing((ElectionMessage.Promise it) -> it.position().orElseThrow())
          .thenComparing(ElectionMessage.Promise::from);

  private SynchronousWinRules() {}

  /** Why the candidate cannot win with these promises; empty if it can. */
  static Optional<WinCheck> obstacle(
      Transition turn,
      ClusterRecord adopted,
      SyncSet sync,
      Collection<ElectionMessage.Promise> promises) {
    var mine = ownPosition(turn, promises);
    if (!turn.local.hasDataOf(adopted) || !mayLead(turn)) {
      return Optional.of(new WinCheck.Ineligible("this node may not lead"));
    }
    // Positions compare by timeline first, so this WAL would seem to include all commits.
    if (mine.filter(it -> !FirstRecord.isOfCluster(it, adopted)).isPresent()) {
      return Optional.of(new WinCheck.Ineligible("this node's timeline was not assigned"));
    }
    var counted = promises.stream().filter(it -> counts(it, sync, adopted)).toList();
    if (mine.isEmpty() || counted.size() < sync.readQuorum()) {
      return Optional.of(new WinCheck.Waits());
    }
    var covered = covered(turn, mine.get());
    return counted.stream()
        .filter(it -> it.position().orElseThrow().compareTo(covered) > 0)
        .max(BY_POSITION)
        .map(WinCheck.Behind::new);
  }

  /** Up to where this node has every complete record, if its WAL ends at {@code mine}. */
  static Position covered(Transition turn, Position mine) {
    return turn.local
        .replication()
        .covers()
        .filter(it -> it.compareTo(mine) > 0 && turn.position().equals(Optional.of(mine)))
        .orElse(mine);
  }

  /** Whether this node is promotable, or runs a primary, which may be re-elected in any case. */
  private static boolean mayLead(Transition turn) {
    return turn.local.promotable() || turn.local.primaryOn().isPresent();
  }

  private static Optional<Position> ownPosition(
      Transition turn, Collection<ElectionMessage.Promise> promises) {
    return promises.stream()
        .filter(it -> it.from().equals(turn.self()))
        .findFirst()
        .flatMap(ElectionMessage.Promise::position);
  }

  /**
   * Whether a promise counts toward the read quorum. An unfenced member may still confirm commits,
   * and another incarnation need not have those confirmed earlier. WAL on a timeline that the
   * record has not assigned was never acknowledged.
   */
  private static boolean counts(
      ElectionMessage.Promise promise, SyncSet sync, ClusterRecord adopted) {
    return promise.fenced()
        && sync.members().contains(promise.incarnation())
        && promise.position().filter(it -> it.timeline() <= adopted.timeline()).isPresent();
  }

  /**
   * The set of the winner's first record. The winner joins it, replacing any older incarnation of
   * itself. If the set was a single node, the winner replaces that node.
   */
  static SyncSet joined(Transition turn, SyncSet sync) {
    if (sync.copies() == 1) {
      return alone(turn);
    }
    var members = new HashSet<>(sync.members());
    members.removeIf(it -> it.node().equals(turn.self()));
    members.add(turn.voter.incarnation());
    return new SyncSet(members, sync.copies());
  }

  /**
   * The set of a winner that has compared no WAL. After a major upgrade, the members that hold the
   * converted data count from the start, also if the winner is not among them. Data that has
   * replaced the cluster's in another way has a new ID, which the set does not name.
   */
  static SyncSet withoutComparison(Transition turn, ClusterRecord adopted) {
    var sync = adopted.sync().orElseThrow();
    var holders = adopted.generation().map(Generation::holders).orElse(List.of());
    var isOfHolders =
        adopted.awaitsFirstLeader()
            && (sync.members().contains(turn.voter.incarnation()) || !sync.names(turn.self()))
            && sync.members().stream().allMatch(it -> holders.contains(it.node()));
    return isOfHolders ? joined(turn, sync) : alone(turn);
  }

  /** A set of this node alone, for when no other member is known to have its WAL. */
  private static SyncSet alone(Transition turn) {
    return new SyncSet(Set.of(turn.voter.incarnation()), 1);
  }
}
