package dev.matriarch.protocol.status;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.SyncSet;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether one standby would accept writes clearly sooner than another, which has a replay
 * backlog. No commit is given up for that.
 *
 * @param isElected whether the cluster uses the built-in election rather than etcd
 */
public record ReplayLead(Optional<SyncSet> sync, boolean isElected) {

  /** Less WAL is usually replayed in the time that a fetch takes. */
  public static final long BACKLOG_BYTES = 8L << 20;

  /** Whether a candidate can get missing WAL from another standby. */
  public boolean canFetch() {
    return isElected && sync.isPresent();
  }

  /** The candidates that no other one overtakes; the one furthest in replay always remains. */
  public List<MemberStatus> soonest(List<MemberStatus> candidates) {
    return candidates.stream()
        .filter(slow -> candidates.stream().noneMatch(it -> overtakes(it, slow)))
        .toList();
  }

  /** Logical slots and the duties of a primary count more than time. */
  public boolean overtakes(MemberStatus fast, MemberStatus slow) {
    if (slow.toReplay() <= BACKLOG_BYTES || !isCandidate(fast)) {
      return false;
    }
    var missing = fast.newest().orElse(Lsn.ZERO).bytesBehind(slow.received().orElseThrow());
    var lead = slow.replayed().orElseThrow().bytesBehind(fast.replayed().orElse(Lsn.ZERO));
    return lead - missing > BACKLOG_BYTES
        && (canFetch() || (missing == 0 && sync.map(fast::isIn).orElse(true)))
        && fast.timeline().equals(slow.timeline())
        && fast.readySlots().containsAll(slow.readySlots())
        && !slow.duties().areBetterThan(fast.duties());
  }

  /** Patroni does not report whether it could be promoted. */
  public static boolean isCandidate(MemberStatus member) {
    return member.role() == PgRole.REPLICA
        && member.tags().mayLead()
        && member.ability().isPresent()
        && member.inability().isEmpty();
  }
}
