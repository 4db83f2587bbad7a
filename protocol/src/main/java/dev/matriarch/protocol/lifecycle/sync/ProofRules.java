package dev.matriarch.protocol.lifecycle.sync;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.commit.SyncProgress.Proofs;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.ReplayProof;
import dev.matriarch.protocol.sync.SyncSetting;
import dev.matriarch.protocol.timeline.Divergence;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Decides which standbys {@code synchronous_standby_names} may name: those proven to hold all of
 * the leader's WAL below any position that they can confirm. PostgreSQL believes any position, and
 * keeps the highest one even after that standby has disconnected.
 *
 * <p>For example, timeline 8 begins at 7/500, and c missed the election with WAL up to 7/600. When
 * c connects it reports 600, which would confirm all commits of timeline 8 up to there. So c is
 * named only after a rewind, once its replay advances on timeline 8.
 */
public final class ProofRules {
  private ProofRules() {}

  /** Collects the proofs for the timeline that this node leads. */
  static void advance(NodeTurn turn) {
    var node = turn.node();
    if (!node.holdsLease() || !SyncRules.isConfigured(node) || isFirstTimeline(node)) {
      turn.sync = turn.sync.with(Proofs.NONE);
      return;
    }
    var before =
        node.sync().proofs().timeline() == node.timeline() ? node.sync().proofs() : Proofs.NONE;
    var proven = new HashSet<>(before.proven());
    var replay = replay(node, before).or(before::replay);
    var connected = new HashSet<>(streaming(replay));
    // A standby may return with other data under the same name.
    proven.removeIf(it -> streaming(before.replay()).contains(it) && !connected.contains(it));
    replay.flatMap(it -> before.replay().map(it::provenSince)).ifPresent(proven::addAll);
    node.record().ifPresent(it -> proven.addAll(notBeyondFork(node, it)));
    // Only proven standbys are ever named, so the setting keeps the proofs for a restarted agent.
    node.sync()
        .waitsFor()
        .flatMap(it -> it.requested().waitsFor())
        .ifPresent(it -> proven.addAll(it.members()));
    connected.removeAll(proven);
    connected.removeIf(it -> !before.needsMarker() && streaming(before.replay()).contains(it));
    turn.sync =
        turn.sync.with(
            new Proofs(node.timeline(), Set.copyOf(proven), replay, !connected.isEmpty()));
  }

  /** No WAL can have diverged from a timeline without a parent. */
  private static boolean isFirstTimeline(NodeState node) {
    return node.timeline() == 1;
  }

  /** Whether this position is known to be on the timeline that this node leads. */
  public static boolean isBeyondFork(NodeState node, Lsn position) {
    var proofs = node.sync().proofs();
    return isFirstTimeline(node)
        || (proofs.timeline() == node.timeline()
            && proofs.replay().filter(it -> position.compareTo(it.onTimeline()) > 0).isPresent());
  }

  private static Set<Incarnation> streaming(Optional<ReplayProof> replay) {
    return replay.map(it -> it.replayed().keySet()).orElse(Set.of());
  }

  private static Optional<ReplayProof> replay(NodeState node, Proofs before) {
    return node.postgres()
        .primary()
        .filter(it -> it.timeline() == node.timeline())
        .map(it ->
            ReplayProof.of(
                before.replay().map(ReplayProof::onTimeline).orElse(it.flushed()),
                node.postgres().status().orElseThrow().walSenders()));
  }

  /**
   * The members whose WAL ends on the parent timeline, and cannot pass the fork: they are fenced,
   * or the parent has ended there. A winner without a synchronous standby may be promoted short of
   * the recorded fork.
   */
  private static Set<Incarnation> notBeyondFork(NodeState node, ClusterRecord record) {
    var entry =
        record.history().stream()
            .filter(it -> it.timeline() == record.timeline() && it.parent().isPresent())
            .findFirst();
    if (entry.isEmpty() || record.sync().filter(it -> it.copies() > 1).isEmpty()) {
      return Set.of();
    }
    int parent = entry.get().parent().orElseThrow();
    var positions =
        new HashMap<>(
            Divergence.isImpossibleAfter(parent, record)
                ? node.members().positions()
                : node.election().view().fencedAt());
    positions
        .values()
        .removeIf(it -> it.timeline() != parent || it.lsn().compareTo(entry.get().fork()) > 0);
    return positions.keySet();
  }

  /**
   * The standbys that the setting must leave out. While it names enough members, a proven one is
   * added only once it streams, which spares a promotion the reload.
   */
  static Set<Incarnation> omitted(NodeState node) {
    if (isFirstTimeline(node)) {
      return Set.of();
    }
    var sync = node.readings().sync();
    var omitted = new HashSet<>(node.syncSet().map(SyncSet::members).orElse(Set.of()));
    omitted.removeIf(it -> it.node().equals(node.self()));
    var absent = new HashSet<>(omitted);
    absent.removeIf(it -> sync.state().requested().names(IncarnationName.format(it)));
    for (var standby : sync.standbys()) {
      if (!standby.node().equals(node.self())) {
        omitted.add(standby.incarnation());
      }
      if (standby.streaming()) {
        absent.remove(standby.incarnation());
      }
    }
    omitted.removeAll(node.sync().proofs().proven());
    absent.addAll(omitted);
    return node.syncPolicy(node.self()).settingFor(node.syncSet(), absent)
            instanceof SyncSetting.Members
        ? absent
        : omitted;
  }
}
