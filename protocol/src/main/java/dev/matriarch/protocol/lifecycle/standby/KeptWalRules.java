package dev.matriarch.protocol.lifecycle.standby;

import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.KeptWal;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import java.util.Comparator;
import java.util.Optional;
import java.util.TreeSet;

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
    if (node.postgres().kept().isPresent() && !isObsolete(node)) {
      return Optional.empty();
    }
    return node.postgres()
        .incarnation()
        .filter(it -> isCounted(node, it))
        .map(it -> new Keep(it, slowest(node)));
  }

  /** Whether there is a copy that no election needs. A rewind or clone begins by deleting it. */
  public static boolean isObsolete(NodeState node) {
    return node.record().isPresent()
        && node.postgres().kept().filter(it -> !isCounted(node, it.incarnation())).isPresent();
  }

  /**
   * The ID to assign to the data again, which deletes the copy. That is due once a running server
   * has all of its WAL.
   */
  public static Optional<Long> idToReturn(NodeState node, Instance instance) {
    var position =
        switch (instance) {
          case Instance.Standby standby -> Optional.of(standby.position());
          case Instance.Primary primary -> Optional.of(primary.position());
          default -> Optional.<Position>empty();
        };
    return node.postgres()
        .kept()
        .flatMap(kept -> position.filter(it -> isObsolete(node) || it.compareTo(kept.end()) >= 0))
        .flatMap(_ -> node.postgres().incarnation());
  }

  private static boolean isCounted(NodeState node, long incarnation) {
    return !node.followsSource()
        && node.record()
            .filter(ClusterRecord::fetchesWal)
            .flatMap(ClusterRecord::sync)
            .filter(it -> it.members().contains(new Incarnation(node.self(), incarnation)))
            .isPresent();
  }

  private static Optional<Lsn> slowest(NodeState node) {
    var members = node.members();
    var others = new TreeSet<NodeId>(members.all().keySet());
    others.addAll(node.record().orElseThrow().voters().stores().keySet());
    var positions =
        others.stream()
            .filter(it -> RebuildRules.isOtherStandby(node, it))
            .map(it -> members.of(it).flatMap(MemberStatus::replayed))
            .toList();
    return positions.contains(Optional.<Lsn>empty())
        ? Optional.empty()
        : positions.stream().flatMap(Optional::stream).min(Comparator.naturalOrder());
  }
}
