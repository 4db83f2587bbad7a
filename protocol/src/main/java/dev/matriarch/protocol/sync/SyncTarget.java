package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.SyncView.Standby;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Chooses the target synchronous set from the available standbys. */
final class SyncTarget {
  private SyncTarget() {}

  /**
   * The target set; empty in asynchronous mode, and in strict mode until there has been a standby.
   */
  static Optional<SyncSet> of(SyncPolicy policy, SyncView view) {
    if (policy.mode() == SyncMode.OFF) {
      return Optional.empty();
    }
    var placement = policy.placement();
    var eligible = withoutSpareCascaded(policy, eligible(policy, view));
    if (eligible.isEmpty()) {
      return policy.blocksWithoutStandby()
              || policy.keepsStandby(view.record())
              || awaitsMember(policy, view)
              || awaitsCatchUp(policy, view)
          ? view.record()
          : Optional.of(new SyncSet(Set.of(view.leader()), 1));
    }
    var spans = placement.rule().spansSites();
    var hasRemote = eligible.stream().anyMatch(it -> placement.isRemote(it.node()));
    if (spans
        && !hasRemote
        && (policy.requiresTwoSites() || mayReturn(view, placement::isRemote))) {
      return view.record();
    }
    var copies = Math.min(policy.nodeCount(), eligible.size()) + 1;
    var members = new HashSet<Incarnation>();
    members.add(view.leader());
    for (var it : policy.mode() == SyncMode.QUORUM ? eligible : eligible.subList(0, copies - 1)) {
      members.add(it.incarnation());
    }
    if (spans && hasRemote) {
      // With more copies than any site has members, each commit is on two sites under any leader.
      copies = Math.min(placement.mostOnOneSite(members) + policy.nodeCount(), members.size());
    }
    return Optional.of(new SyncSet(members, copies));
  }

  /** A standby that could return to its parent stays only if the set lacks a copy or a site. */
  private static List<Standby> withoutSpareCascaded(SyncPolicy policy, List<Standby> eligible) {
    var kept = new HashSet<NodeId>();
    eligible.stream()
        .filter(it -> it.tags().replicateFrom().isEmpty())
        .forEach(it -> kept.add(it.node()));
    for (var it : eligible) {
      if (kept.size() < policy.nodeCount() || policy.placement().addsSite(it.node(), kept)) {
        kept.add(it.node());
      }
    }
    return eligible.stream().filter(it -> kept.contains(it.node())).toList();
  }

  /** As with Patroni, a new leader commits alone at once if it may not wait for a standby. */
  private static boolean awaitsMember(SyncPolicy policy, SyncView view) {
    return mayReturn(
        view,
        it ->
            policy.catchUpTimeout().isPositive()
                || !isInherited(policy, view, Incarnation.ofMember(it)));
  }

  /**
   * With etcd in priority mode, whether a member is listed only for the commits of an earlier
   * leader. It gets no time to reconnect if another standby can confirm commits sooner.
   */
  private static boolean isInherited(SyncPolicy policy, SyncView view, Incarnation member) {
    return policy.mode() == SyncMode.PRIORITY
        && member.isOfMember()
        && view.omitted().contains(member);
  }

  /**
   * Whether a member has been suspected only briefly, like the standbys of a new leader that are
   * about to connect. The last standby gets this longer grace period because no failover is
   * possible without it, and no other standby could take its place.
   */
  private static boolean mayReturn(SyncView view, Predicate<NodeId> among) {
    return view.standbys().stream()
        .anyMatch(it ->
            view.isMember(it.incarnation())
                && among.test(it.node())
                && it.suspectedSince()
                    .filter(since -> view.now().minus(since).compareTo(SyncPolicy.ALONE_AFTER) < 0)
                    .isPresent());
  }

  /**
   * Whether commits should keep waiting for a standby that is catching up. The timeout runs from
   * the loss of the last member, so that standbys cannot extend it by taking turns.
   */
  private static boolean awaitsCatchUp(SyncPolicy policy, SyncView view) {
    return view.catchingUp().stream().anyMatch(policy.placement()::admits)
        && view.standbys().stream()
            .anyMatch(it ->
                view.isMember(it.incarnation())
                    && it.mayReturn(view.now(), policy.catchUpTimeout()));
  }

  /** The eligible standbys, best first, with one incarnation of each node. */
  private static List<Standby> eligible(SyncPolicy policy, SyncView view) {
    var usable = view.standbys().stream().filter(it -> isUsable(policy, view, it)).toList();
    var best = usable.stream().map(Standby::confirmed).max(Comparator.naturalOrder());
    var nodes = new HashSet<NodeId>();
    var eligible = new ArrayList<Standby>();
    for (var it : usable.stream().sorted(order(policy.placement(), view)).toList()) {
      if (keepsUp(policy, it, best.orElse(Lsn.ZERO)) && nodes.add(it.incarnation().node())) {
        eligible.add(it);
      }
    }
    return policy.placement().balance(eligible);
  }

  /**
   * Whether a standby may be in the set. A member gets time to reconnect. A new standby must be
   * healthy and have its final incarnation number: a number that is then replaced would stay in the
   * set as a member that can never count toward a read quorum.
   */
  private static boolean isUsable(SyncPolicy policy, SyncView view, Standby standby) {
    var node = standby.incarnation().node();
    if (node.equals(view.leader().node())
        || standby.tags().syncPriority() <= 0
        || !policy.placement().admits(node)
        || !IncarnationName.canName(node)) {
      return false;
    }
    return (standby.isHealthy()
            && (standby.incarnationFinal() || view.isMember(standby.incarnation())))
        || (standby.mayReturn(view.now(), policy.gracePeriod())
            && view.isMember(standby.incarnation())
            && !isInherited(policy, view, standby.incarnation())
            && view.standbys().stream()
                .noneMatch(it -> it.isHealthy() && it.incarnation().node().equals(node)));
  }

  private static boolean keepsUp(SyncPolicy policy, Standby standby, Lsn best) {
    return policy.lagMaxBytes().isEmpty()
        || standby.confirmed().bytesBehind(best) <= policy.lagMaxBytes().getAsLong();
  }

  /**
   * The order of preference. Current members rank above equal standbys, so that the set does not
   * flap. Standbys in the requested setting come next, so that a change is not abandoned because
   * another standby is a few bytes ahead.
   */
  private static Comparator<Standby> order(Placement placement, SyncView view) {
    var asked = view.postgres().requested().waitsFor();
    return Comparator.comparingInt((Standby it) -> placement.rank(it.node()))
        .thenComparing(it -> !it.tags().mayLead())
        .thenComparing(it -> it.tags().syncPriority(), Comparator.reverseOrder())
        .thenComparing(it -> !view.isMember(it.incarnation()))
        .thenComparing(
            it -> asked.filter(set -> set.members().contains(it.incarnation())).isEmpty())
        .thenComparing(Standby::confirmed, Comparator.reverseOrder())
        .thenComparing(it -> it.incarnation().node())
        .thenComparingLong(it -> it.incarnation().number());
  }
}
