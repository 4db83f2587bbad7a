package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.MajorityRecovery;
import dev.matriarch.protocol.record.Voter;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.timeline.ExistingData;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Decides which node may bootstrap the cluster, so that no member's data is left out.
 *
 * <p>For example, no member has a record, a is empty, and b and c are standbys without a primary,
 * whose WAL ends at 100 and 120. If the others answer, a does not bootstrap because they have data,
 * and b does not because c has more WAL. So the cluster begins with the data of c.
 */
final class BootstrapRules {
  private BootstrapRules() {}

  /** The record to start from if no voter has one. The configured members are its voters. */
  static ClusterRecord initialRecord(Transition turn, Set<Voter> answered) {
    var electorate = VoterSet.withUnknownStores(turn.machine.members());
    for (var voter : answered) {
      if (turn.machine.members().contains(voter.node())) {
        electorate = electorate.with(voter);
      }
    }
    var origin = turn.machine.bootstrap().origin();
    if (origin.isPresent()) {
      return origin.get().withVoters(electorate, Optional.empty());
    }
    return new ClusterRecord(
        0,
        Optional.empty(),
        Optional.empty(),
        0,
        electorate,
        Optional.empty(),
        Optional.empty(),
        List.of(),
        turn.machine.bootstrap().ttlMs(),
        Optional.empty(),
        turn.machine.bootstrap().config());
  }

  /** Whether this node knows of no cluster, and has no running primary to adopt. */
  static boolean wouldBootstrap(Transition turn) {
    return turn.voter.record().flatMap(ClusterRecord::systemIdentifier).isEmpty()
        && turn.local.primaryOn().isEmpty();
  }

  /** Whether a member may have data, but reports no WAL position. */
  static boolean isUnmeasured(Optional<Boolean> hasData, Optional<Position> position) {
    return hasData.orElse(true) && position.isEmpty();
  }

  /**
   * Whether a bootstrap by this node would exclude another member's data. An empty node could get a
   * majority before the node with the data has promised. A standby would lose whatever its running
   * primary continues to write, and what another member has beyond its own WAL.
   */
  static boolean wouldExcludeData(Transition turn, Collection<ElectionMessage.Opinion> replies) {
    if (!wouldBootstrap(turn)) {
      return false;
    }
    var others =
        replies.stream()
            .filter(it -> !it.from().equals(turn.self()))
            .map(ElectionMessage.Opinion::standing)
            .toList();
    if (turn.local.position().isEmpty()) {
      // A member that has not inspected its data is awaited only for ttl.
      return others.stream().anyMatch(it -> it.hasData().orElse(false));
    }
    var isNew = replies.stream().noneMatch(it -> it.standing().knowsCluster());
    return turn.local.replication().streamsFrom().isPresent()
        || others.stream().anyMatch(it -> it.able() && it.primary())
        || (isNew
            && others.stream()
                .anyMatch(it ->
                    mayDiscardWal(turn, isUnmeasured(it.hasData(), it.position()), it.position())));
  }

  /**
   * Whether a bootstrap could discard the WAL of a member that has promised. The pre-vote's check
   * is not enough, because a member may have come up since.
   */
  static boolean mayDiscardWal(Transition turn, Collection<ElectionMessage.Promise> promises) {
    return promises.stream()
        .filter(it -> !it.from().equals(turn.self()))
        .anyMatch(it -> mayDiscardWal(turn, it.unmeasured(), it.position()));
  }

  /**
   * Whether a bootstrap could discard this member's WAL, unless a majority recovery has given it
   * up. While the local standby is receiving WAL, its position is only a sample, and is not
   * compared.
   */
  private static boolean mayDiscardWal(
      Transition turn, boolean unmeasured, Optional<Position> theirs) {
    var local = turn.local;
    var own = ExistingData.of(local.primaryOn().isPresent(), false, local.position());
    var other =
        ExistingData.of(
            false, unmeasured, local.replication().receives() ? Optional.empty() : theirs);
    return local.position().isPresent()
        && MajorityRecovery.count(turn.voter.record().map(ClusterRecord::term).orElse(0L)) == 0
        && own.mayDiscard(other);
  }
}
