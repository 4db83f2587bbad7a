package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.sync.SyncGuarantee;
import java.util.Optional;

/**
 * The preconditions for proposing a change of the cluster record.
 *
 * <p>For example, the record has two copies on {a, b, c}, and the leader a wants to drop c. That is
 * refused while a process of the primary may use {@code ANY 1 (b, c)}, because c alone could
 * confirm a commit. With {@code ANY 1 (b)} in effect from position 120 on, it is still refused
 * until b is known to have the WAL up to there: a commit at 110 may be only on a and c.
 */
final class ChangeRules {
  private ChangeRules() {}

  /** Why a caretaker cannot make the change; empty if it can. */
  static Optional<String> whyOnlyALeader(Transition turn, RecordChange change) {
    return needsLeader(change)
        ? Optional.of("this change requires a leader, and the cluster has none")
        : PauseRules.whyNot(turn, change);
  }

  /**
   * Only the leader knows which standbys its primary waits for, and which voters answer heartbeats.
   * A deposed leader's system identifier could replace that of its successor.
   */
  private static boolean needsLeader(RecordChange change) {
    return switch (change) {
      case RecordChange.SetSyncSet _,
          RecordChange.RemoveVoter _,
          RecordChange.SetMember _,
          RecordChange.Identify _ ->
          true;
      case RecordChange.Forked _,
          RecordChange.Measured _,
          RecordChange.Configure _,
          RecordChange.AddVoter _,
          RecordChange.LeaveJointConsensus _,
          RecordChange.Replace _,
          RecordChange.Upgrade _,
          RecordChange.Confirm _ ->
          false;
    };
  }

  /** Why the change conflicts with the record. This check also applies to a caretaker. */
  static Optional<String> outdated(ClusterRecord record, RecordChange change) {
    if (change instanceof RecordChange.Replace replace) {
      return replace.obstacle(record);
    }
    if (change instanceof RecordChange.Upgrade upgrade) {
      return upgrade.obstacle(record);
    }
    if (record.awaitsFirstLeader() && change.apply(record).generation().isEmpty()) {
      return Optional.of("the cluster cannot be demoted before its new data has had a leader");
    }
    return change instanceof RecordChange.Configure configure && configure.isOutdated(record)
        ? Optional.of("the dynamic configuration was changed concurrently")
        : Optional.empty();
  }

  /** Why the leader must not propose the change now; empty if it may. */
  static Optional<String> obstacle(Transition turn, ClusterRecord record, RecordChange change) {
    return switch (change) {
      // The planner keeps PostgreSQL's setting for a proposal only while that leadership lasts.
      case RecordChange.SetSyncSet(_, var by)
          when by.filter(it -> it.term() != record.term()).isPresent() ->
          Optional.of("the leader has been re-elected since");
      case RecordChange.SetSyncSet(var set, _) -> syncSetObstacle(turn, record, set);
      case RecordChange.RemoveVoter(var node) -> removalObstacle(turn, record, node);
      case RecordChange.SetMember it -> memberObstacle(turn, record, it);
      case RecordChange.Configure _ -> outdated(record, change);
      case RecordChange.Replace replace ->
          replace.isIn(record)
              ? Optional.empty()
              : Optional.of("the leader cannot replace the data");
      case RecordChange.Upgrade _ -> Optional.of("the leader must step down for an upgrade");
      case RecordChange.Confirm _,
          RecordChange.Identify _,
          RecordChange.Forked _,
          RecordChange.Measured _,
          RecordChange.AddVoter _,
          RecordChange.LeaveJointConsensus _ ->
          Optional.empty();
    };
  }

  /**
   * Why the record must not name this synchronous set yet. The set has to cover future commits, so
   * every setting that a process of the primary may be using must guarantee it. It also has to
   * cover earlier commits: either the old set guarantees it, or the earlier WAL is proven to be on
   * enough of its members.
   *
   * <p>Shrinking the set to the leader alone also requires recent replies from a majority. A leader
   * that can send but not receive considers its standbys lost. If the voters stored its proposal,
   * they could not elect any other member.
   */
  private static Optional<String> syncSetObstacle(
      Transition turn, ClusterRecord record, Optional<SyncSet> set) {
    if (set.isEmpty()) {
      return Optional.empty();
    }
    if (record.systemIdentifier().isEmpty()) {
      return Optional.of("the cluster record has no system identifier yet"); // no node could win
    }
    // Its PostgreSQL may still be streaming, but no election could ask it for its WAL.
    if (set.get().members().stream().anyMatch(it -> record.memberList().hasRemoved(it.node()))) {
      return Optional.of("a member of the set was removed");
    }
    if (!turn.local.primaryOn().equals(Optional.of(record.timeline()))) {
      return Optional.of("PostgreSQL is not running as primary yet");
    }
    if (set.get().copies() == 1 && !reachesMajority(turn, record.voters())) {
      return Optional.of("no quorum: a majority of the voting members is unreachable");
    }
    var replication = turn.local.replication();
    var coversNewCommits =
        !replication.settings().isEmpty()
            && replication.settings().stream()
                .allMatch(it -> SyncGuarantee.holds(turn.self(), it, set));
    if (!coversNewCommits) {
      return Optional.of(
          "PostgreSQL may still acknowledge commits that the new synchronous set would not cover");
    }
    var coversOldCommits = SyncGuarantee.holds(turn.self(), record.sync(), set);
    return coversOldCommits || replication.proven().equals(set)
        ? Optional.empty()
        : Optional.of(
            "earlier commits are not known to be on %d members".formatted(set.get().copies()));
  }

  /** The member may be unreachable from this change on, so the quorum must hold without it. */
  private static Optional<String> memberObstacle(
      Transition turn, ClusterRecord record, RecordChange.SetMember change) {
    if (record.memberList().revision() > change.basedOn() || record.outgoing().isPresent()) {
      return Optional.of("another membership change is in progress");
    }
    if (change.node().equals(turn.self())) {
      return Optional.of("it is the leader. Switch over first.");
    }
    var keepsQuorum =
        turn.role instanceof ElectionRole.Leading leading
            && record.isQuorum(
                LeaderRules.reachableVoters(turn, leading).stream()
                    .filter(it -> !it.node().equals(change.node()))
                    .toList());
    if (!keepsQuorum) {
      return Optional.of("the other members would have no quorum");
    }
    return change.removes() ? removalObstacle(turn, record, change.node()) : Optional.empty();
  }

  private static Optional<String> removalObstacle(
      Transition turn, ClusterRecord record, NodeId node) {
    if (node.equals(turn.self())) {
      return Optional.of("the leader cannot be removed. Switch over first.");
    }
    if (record.outgoing().isPresent()) {
      return Optional.of("the previous membership change is still in progress");
    }
    if (record.sync().filter(it -> it.names(node)).isPresent()) {
      return Optional.of("%s is in the synchronous set".formatted(node));
    }
    return reachesMajority(turn, record.voters().without(node))
        ? Optional.empty()
        : Optional.of("the remaining members would have no quorum");
  }

  private static boolean reachesMajority(Transition turn, VoterSet voters) {
    return turn.role instanceof ElectionRole.Leading leading
        && voters.hasMajority(LeaderRules.reachableVoters(turn, leading));
  }
}
