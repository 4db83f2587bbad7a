package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.sync.SyncGuarantee;
import java.util.Optional;

/** The preconditions for proposing a change of the cluster record. */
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
      case RecordChange.SetSyncSet _, RecordChange.RemoveVoter _, RecordChange.Identify _ -> true;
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
      case RecordChange.SetSyncSet(var set) -> syncSetObstacle(turn, record, set);
      case RecordChange.RemoveVoter leaving -> removalObstacle(turn, record, leaving);
      case RecordChange.Configure _ -> outdated(record, change);
      case RecordChange.Replace replace ->
          Optional.of("the leader cannot replace the data").filter(_ -> !replace.isIn(record));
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

  private static Optional<String> removalObstacle(
      Transition turn, ClusterRecord record, RecordChange.RemoveVoter change) {
    var node = change.node();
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
