package dev.matriarch.protocol.lifecycle.standby;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.KeptWal;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;

/**
 * Decides when a rewind first copies the WAL that other standbys lack, and when that {@link
 * KeptWal} is deleted. In between, the member votes like a fenced standby that ends at the fork and
 * is not promotable.
 *
 * <p>For example, b has won timeline 2 at 1/500, and c has only 1/300. The former leader a has the
 * other copy of the commits in between. If b is lost while a is rewound, a promises 1/500, and c
 * fetches up to there from the copy.
 */
public final class KeptWalRules {
  /**
   * An order to copy the WAL up to the fork.
   *
   * @param from the position of the slowest standby, which may be past the fork; empty if one is
   *     unknown, and all unbroken WAL is wanted
   */
  public record Keep(long incarnation, Optional<Lsn> from) {}

  private KeptWalRules() {}

  /** What a rewind must copy before it changes anything. An earlier copy is not replaced. */
  public static Optional<Keep> beforeRewind(NodeState node) {
    var positions = otherStandbys(node);
    if (positions.isEmpty() || node.postgres().kept().isPresent()) {
      return Optional.empty();
    }
    var slowest =
        positions.stream().allMatch(Optional::isPresent)
            ? positions.stream().flatMap(Optional::stream).min(Comparator.naturalOrder())
            : Optional.<Lsn>empty();
    return node.postgres()
        .incarnation()
        .filter(it -> isCounted(node, it))
        .map(it -> new Keep(it, slowest));
  }

  /** Whether there is a copy that no election needs. A rewind or clone begins by deleting it. */
  public static boolean isObsolete(NodeState node) {
    return node.record().isPresent()
        && node.postgres().kept().filter(it -> !isCounted(node, it.incarnation())).isPresent();
  }

  /**
   * The ID to write into the data directory, which deletes the copy. A running server that has all
   * of the copy's WAL takes over its ID, even if it is a clone: it has all that this ID confirmed.
   */
  public static Optional<Long> idToAssign(NodeState node, Instance instance) {
    var position =
        switch (instance) {
          case Instance.Standby standby -> Optional.of(standby.position());
          case Instance.Primary primary -> Optional.of(primary.position());
          default -> Optional.<Position>empty();
        };
    var kept = node.postgres().kept();
    if (kept.isEmpty() || position.isEmpty()) {
      return Optional.empty();
    }
    if (isObsolete(node)) {
      return node.postgres().observed().flatMap(Observation::incarnation);
    }
    return kept.filter(it -> position.get().compareTo(it.end()) >= 0).map(KeptWal::incarnation);
  }

  private static boolean isCounted(NodeState node, long incarnation) {
    return !node.followsSource()
        && node.record()
            .filter(it -> it.fetchesWal() && !hasNewData(node, it))
            .flatMap(ClusterRecord::sync)
            .filter(it -> it.members().contains(new Incarnation(node.self(), incarnation)))
            .isPresent();
  }

  /** The operator has replaced this member's data, and so given up the commits in the copy. */
  private static boolean hasNewData(NodeState node, ClusterRecord record) {
    return record.awaitsFirstLeader()
        && record.generation().filter(it -> it.holders().contains(node.self())).isPresent();
  }

  /** Replay is at the end of a record, unlike the received WAL, so a fetch begins no earlier. */
  private static List<Optional<Lsn>> otherStandbys(NodeState node) {
    var others = new HashSet<>(node.members().all().keySet());
    node.record().ifPresent(it -> others.addAll(it.voters().stores().keySet()));
    return others.stream()
        .filter(it -> RebuildRules.isOtherStandby(node, it))
        .map(it -> node.members().of(it).flatMap(MemberStatus::replayed))
        .toList();
  }
}
