package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Where the synchronous standbys of one leader should be.
 *
 * @param home the leader's site; empty text if it has none
 * @param sites of each member that has reported its status; empty text for one without a site
 */
public record Placement(CrossSite rule, String home, Map<NodeId, String> sites) {
  public static final Placement ANYWHERE = of(CrossSite.ANY);

  public static Placement of(CrossSite rule) {
    return new Placement(rule, "", Map.of());
  }

  /** As in Patroni, no rule applies under a leader that is known to have no site. */
  public Placement around(NodeId leader, Map<NodeId, String> known) {
    return new Placement(
        "".equals(known.get(leader)) ? CrossSite.ANY : rule, known.getOrDefault(leader, ""), known);
  }

  /** Whether {@code member} is known to be on another site than the leader. */
  public boolean isRemote(NodeId member) {
    var site = sites.getOrDefault(member, "");
    return !home.isEmpty() && !site.isEmpty() && !site.equals(home);
  }

  public boolean admits(NodeId standby) {
    return rule != CrossSite.LOCAL_ONLY || !isRemote(standby);
  }

  /** Whether commits are on two sites only if {@code standby} joins the {@code others}. */
  public boolean addsSite(NodeId standby, Collection<NodeId> others) {
    return rule.spansSites() && isRemote(standby) && others.stream().noneMatch(this::isRemote);
  }

  /** Standbys of a lower rank become synchronous first. */
  int rank(NodeId standby) {
    return switch (rule) {
      case ANY, LOCAL_ONLY -> 0;
      case PREFER_LOCAL -> isRemote(standby) ? 1 : 0;
      case BALANCED, PREFER_REMOTE, REMOTE_ONLY -> isRemote(standby) ? 0 : 1;
    };
  }

  /**
   * Under {@code balanced}, takes the best standby of each site, then the second best, and so on.
   */
  List<SyncView.Standby> balance(List<SyncView.Standby> bestFirst) {
    var taken = new HashMap<String, Integer>();
    var rounds = new HashMap<NodeId, Integer>();
    bestFirst.forEach(it -> rounds.put(it.node(), taken.merge(siteOf(it.node()), 1, Integer::sum)));
    return rule == CrossSite.BALANCED
        ? bestFirst.stream()
            .sorted(Comparator.comparingInt(it -> rounds.getOrDefault(it.node(), 0)))
            .toList()
        : bestFirst;
  }

  private String siteOf(NodeId member) {
    return isRemote(member) ? sites.getOrDefault(member, "") : home;
  }

  /** The most members on any one site. Those of an unknown site count for the leader's. */
  int mostOnOneSite(Set<Incarnation> members) {
    var counts = new HashMap<String, Integer>();
    members.forEach(it -> counts.merge(siteOf(it.node()), 1, Integer::sum));
    return Collections.max(counts.values());
  }

  /** Whether every commit under this set needs a confirmation from another site. */
  public boolean isOnTwoSites(SyncSet set) {
    return set.members().stream().filter(it -> !isRemote(it.node())).count() < set.copies();
  }

  /** The same, if every member that has not reported its status yet is on another site. */
  boolean mayBeOnTwoSites(SyncSet set) {
    var local =
        set.members().stream().filter(it -> sites.containsKey(it.node()) && !isRemote(it.node()));
    return local.count() < set.copies();
  }
}
