package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.sync.SyncGuarantee;
import java.util.Optional;

/** Which changes of the record a leader may propose at the moment. */
final class ChangeRules {
  private ChangeRules() {}

  /** Why nobody else can make the change; empty: any node can. */
  static Optional<String> whyOnlyALeader(Transition turn, RecordChange change) {
    return needsLeader(change)
        ? Optional.of("this change requires a leader, and the cluster has none")
        : PauseRules.whyNot(turn, change);
  }

  /**
   * A synchronous set is what the primary's PostgreSQL does; voters are counted by who answers. A
   * deposed leader's system identifier could replace that of its successor.
   */
  private static boolean needsLeader(RecordChange change) {
    return switch (change) {
      case RecordChange.Synchronise _, RecordChange.Disenfranchise _, RecordChange.Identify _ ->
          true;
      case RecordChange.Forked _,
          RecordChange.Measured _,
          RecordChange.Configure _,
          RecordChange.Enfranchise _,
          RecordChange.Settle _,
          RecordChange.Replace _,
          RecordChange.Upgrade _,
          RecordChange.Confirm _ ->
          false;
    };
  }

  /** Whether somebody else's change came first, also where nobody leads. */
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

  /** Why the change must not be proposed now. */
  static Optional<String> obstacle(Transition turn, ClusterRecord record, RecordChange change) {
    return switch (change) {
      case RecordChange.Synchronise(var set) -> synchronise(turn, record, set);
      case RecordChange.Disenfranchise leaving -> disenfranchise(turn, record, leaving);
      case RecordChange.Configure _ -> outdated(record, change);
      case RecordChange.Replace replace ->
          Optional.of("the leader cannot replace the data").filter(_ -> !replace.isIn(record));
      case RecordChange.Upgrade _ -> Optional.of("the leader must step down for an upgrade");
      case RecordChange.Confirm _,
          RecordChange.Identify _,
          RecordChange.Forked _,
          RecordChange.Measured _,
          RecordChange.Enfranchise _,
          RecordChange.Settle _ ->
          Optional.empty();
    };
  }

  /**
   * The members are of the cluster that the record names; while it names none, nobody could be
   * elected from among them. Every setting that any process of the primary may go by must guarantee
   * the new record, from now on; and what was acknowledged before is covered by the old record's
   * own promise, or was proven to be there.
   *
   * <p>A leader that hears nobody takes its standbys for lost, and would go on alone; were it still
   * heard, the others would store that, and could elect nobody without it. So the voters answer.
   */
  private static Optional<String> synchronise(
      Transition turn, ClusterRecord record, Optional<SyncSet> set) {
    if (set.isEmpty()) {
      return Optional.empty();
    }
    if (record.systemIdentifier().isEmpty()) {
      return Optional.of("the cluster record has no system identifier yet"); // who could win?
    }
    if (!turn.local.primaryOn().equals(Optional.of(record.timeline()))) {
      return Optional.of("PostgreSQL is not running as primary yet");
    }
    if (set.get().copies() == 1 && !isHeard(turn, record.voters())) {
      return Optional.of("no quorum: a majority of the voting members is unreachable");
    }
    var replication = turn.local.replication();
    var now =
        !replication.settings().isEmpty()
            && replication.settings().stream()
                .allMatch(it -> SyncGuarantee.holds(turn.self(), it, set));
    if (!now) {
      return Optional.of(
          "PostgreSQL may still acknowledge commits that the new synchronous set would not cover");
    }
    var before = SyncGuarantee.holds(turn.self(), record.sync(), set);
    return before || replication.proven().equals(set)
        ? Optional.empty()
        : Optional.of(
            "earlier commits are not known to be on %d members".formatted(set.get().copies()));
  }

  private static Optional<String> disenfranchise(
      Transition turn, ClusterRecord record, RecordChange.Disenfranchise change) {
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
    return isHeard(turn, record.voters().without(node))
        ? Optional.empty()
        : Optional.of("the remaining members would have no quorum");
  }

  private static boolean isHeard(Transition turn, VoterSet voters) {
    return turn.standing instanceof ElectionRole.Leading leading
        && voters.hasMajority(LeaderRules.present(turn, leading));
  }
}
