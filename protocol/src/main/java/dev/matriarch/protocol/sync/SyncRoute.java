package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * Splits a change of the synchronous set into safe steps.
 *
 * <p>A step is safe if one of its two sets, used as a setting, guarantees the other as a record. If
 * neither does, the route first adds the new members, with the same number of copies. If fewer
 * copies are wanted, it then removes one member for each copy. Finally it removes the other old
 * members. No step gives up more copies than necessary.
 */
final class SyncRoute {
  private SyncRoute() {}

  /**
   * The next set for the record.
   *
   * @param wanted the target, which differs from the record's set
   * @param retentionRank members with a lower value are removed first
   */
  static SyncSet next(
      NodeId leader,
      Optional<SyncSet> record,
      SyncSet wanted,
      ToIntFunction<Incarnation> retentionRank) {
    if (record.isEmpty() || isOneChange(leader, record.get(), wanted)) {
      return wanted;
    }
    var current = record.get();
    var newcomers = newcomers(current, wanted);
    if (!newcomers.isEmpty()) {
      var more = new HashSet<>(current.members());
      more.addAll(newcomers);
      return new SyncSet(more, current.copies());
    }
    var staying = new HashSet<>(wanted.members());
    staying.retainAll(current.members());
    if (staying.size() == wanted.members().size()) {
      return remove(current, wanted, retentionRank);
    }
    // Some members were reinitialized. Their old incarnations must leave before the new ones join.
    var without = new SyncSet(staying, Math.min(wanted.copies(), staying.size()));
    return isOneChange(leader, current, without)
        ? without
        : remove(current, without, retentionRank);
  }

  /**
   * Like {@link #next}, but only through sets in which every member has every commit. The route
   * passes through the members that both sets share, at worst the leader alone.
   */
  static SyncSet nextFullyReplicated(NodeId leader, Optional<SyncSet> record, SyncSet wanted) {
    if (record.isEmpty() || isOneChange(leader, record.get(), wanted)) {
      return wanted;
    }
    var shared = new HashSet<>(wanted.members());
    shared.retainAll(record.get().members());
    var both = new SyncSet(shared, shared.size());
    return isOneChange(leader, record.get(), both) ? both : alone(leader, record.get());
  }

  /**
   * Like {@link #next}, but never through the leader alone. If all remaining standbys were
   * reinitialized, their new incarnations join before the old ones leave.
   */
  static SyncSet nextWithStandby(
      NodeId leader, SyncSet record, SyncSet wanted, ToIntFunction<Incarnation> retentionRank) {
    var next = next(leader, Optional.of(record), wanted, retentionRank);
    if (next.copies() > 1) {
      return next;
    }
    var both = new HashSet<>(record.members());
    both.addAll(wanted.members());
    return new SyncSet(both, record.copies());
  }

  static SyncSet alone(NodeId leader, SyncSet record) {
    return new SyncSet(
        record.members().stream()
            .filter(it -> it.node().equals(leader))
            .collect(Collectors.toSet()),
        1);
  }

  /** Whether the record may be changed before PostgreSQL. */
  static boolean recordFirst(NodeId leader, Optional<SyncSet> record, SyncSet next) {
    return SyncGuarantee.holds(leader, record, Optional.of(next));
  }

  private static boolean isOneChange(NodeId leader, SyncSet current, SyncSet next) {
    return recordFirst(leader, Optional.of(current), next)
        || SyncGuarantee.holds(leader, Optional.of(next), Optional.of(current));
  }

  /** The members to add, except new incarnations of nodes that are already in the set. */
  private static Set<Incarnation> newcomers(SyncSet current, SyncSet wanted) {
    var nodes = current.members().stream().map(Incarnation::node).collect(Collectors.toSet());
    return wanted.members().stream()
        .filter(it -> !nodes.contains(it.node()))
        .collect(Collectors.toSet());
  }

  /**
   * Removes one member for each copy that is dropped, which keeps the size of the read quorum.
   * Replaced incarnations go first, because they never return, and then unavailable members.
   */
  private static SyncSet remove(
      SyncSet current, SyncSet smaller, ToIntFunction<Incarnation> retentionRank) {
    var members = new HashSet<>(current.members());
    current.members().stream()
        .filter(it -> !smaller.members().contains(it))
        .sorted(
            Comparator.comparingInt(retentionRank)
                .thenComparing(Incarnation::node)
                .thenComparingLong(Incarnation::number))
        .limit(current.copies() - smaller.copies())
        .forEach(members::remove);
    return new SyncSet(members, smaller.copies());
  }
}
