package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.lifecycle.state.PinnedData;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.slot.SlotOverview;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The one judgment of a cluster's health, from which every display, the log and the metric derive.
 */
public final class ClusterConditions {
  private static final Comparator<Condition> CAUSES_FIRST =
      Comparator.<Condition, Boolean>comparing(it -> it.severity() == Severity.NOTE)
          .thenComparingLong(it -> ConditionCode.rank(it.code()));

  private final ExplanationFacts cluster;
  private final NodeView view;
  private final List<Condition> found = new ArrayList<>();

  private ClusterConditions(ExplanationFacts cluster) {
    this.cluster = cluster;
    view = cluster.view();
  }

  /**
   * The conditions that one member sees, causes first.
   *
   * @param now on the host's clock since boot
   */
  public static List<Condition> of(NodeView view, Explanation.Limits limits, Duration now) {
    var all = new ClusterConditions(ExplanationFacts.of(view, limits, now));
    view.record().flatMap(ClusterRecord::stoppedLeader).ifPresentOrElse(all::stopped, all::running);
    return all.found.stream()
        .sorted(CAUSES_FIRST)
        .map(it ->
            it.withSince(
                it.since().or(() -> Optional.ofNullable(view.conditionsSince().get(it.key())))))
        .toList();
  }

  private void running() {
    leadership();
    view.allMembers().forEach(this::member);
    sites();
    slots();
    requests();
  }

  /** Most other conditions would only list the consequences. */
  private void stopped(NodeId leader) {
    found.add(
        ConditionCode.CLUSTER_STOPPED
            .of("")
            .about(leader)
            .withText("The cluster is stopped; its last leader is " + leader)
            .advise(
                view.mode().isHandingBack()
                    ? "It is being handed back. On each remaining member, run: matriarch hand-back"
                    : "To start it, run: matriarch start-cluster"));
    view.allMembers().stream()
        .filter(it -> cluster.status(it).isEmpty())
        .forEach(this::unreachable);
    view.allMembers().forEach(it -> cluster.status(it).ifPresent(this::whileStopped));
  }

  private void whileStopped(MemberStatus status) {
    var isUnreadable =
        status.ability().filter(it -> it.hindrances().contains(Hindrance.UNREADABLE)).isPresent();
    Stream.concat(
            status.conditions().orElse(List.of()).stream()
                .filter(it -> it.has(ConditionCode.UNARCHIVED_WAL)),
            status
                .trouble()
                .filter(_ -> isUnreadable)
                .map(ConditionCode.DATA_REJECTED::of)
                .stream())
        .forEach(it -> found.add(it.reportedBy(status.node())));
  }

  private void leadership() {
    view.store().flatMap(it -> it.space().condition()).ifPresent(found::add);
    cluster
        .storeFailure()
        .ifPresent(it ->
            found.add(
                ConditionCode.DCS_FAILING
                    .of(it)
                    .advise("Check etcd. A failover is not possible without it")
                    .reportedBy(view.self().node())));
    if (awaitsAdoption()) {
      found.add(
          ConditionCode.NO_LEADER
              .of("The cluster has no leader until it has adopted the server")
              .advise("On that server's host, run: matriarch install --start FOLDER")
              .with(Severity.WARNING));
    } else if (cluster.leader().isEmpty()) {
      found.add(
          ConditionCode.NO_LEADER
              .of(
                  "The cluster has no leader"
                      + cluster.storeFailure().or(cluster::tooFew).map(": "::concat).orElse(""))
              .advise(withoutLeader()));
    } else if (!view.pause()) {
      cluster
          .record()
          .filter(ClusterRecord::hasVoters)
          .map(ClusterRecord::voters)
          .ifPresent(this::quorum);
      LeaderLoss.of(view, cluster.limits(), cluster.now())
          .filter(it -> it.successor().isEmpty())
          .map(it -> ConditionCode.NO_FAILOVER_CANDIDATE.of(it.text()))
          .ifPresent(it -> found.add(view.allMembers().size() == 1 ? it.with(Severity.NOTE) : it));
    }
  }

  /** Promises a failover only if one is possible. */
  private String withoutLeader() {
    if (cluster.storeFailure().isPresent()) {
      return "No leader can be elected until etcd is available";
    }
    if (cluster.tooFewReachable().isPresent()) {
      return "No leader can be elected until more members are reachable. Start their agents, or"
          + " repair the network";
    }
    if (view.pause()) {
      return "No leader is elected while the cluster is paused";
    }
    return view.allMembers().stream().anyMatch(it -> CandidateReasons.of(cluster, it).holds())
        ? "A failover takes a few seconds. If no leader is elected, run: matriarch explain"
        : "No member can be elected at present. For the reasons, run: matriarch explain";
  }

  /** The empty members are started first, while the server still serves its clients alone. */
  private boolean awaitsAdoption() {
    var withServer =
        view.members().values().stream().filter(it -> it.postgres().isPresent()).toList();
    return cluster.leader().isEmpty()
        && !withServer.isEmpty()
        && withServer.stream().allMatch(PinnedData::isAwaitedBy);
  }

  private void quorum(VoterSet voters) {
    var all = voters.stores().keySet();
    var reachable = all.stream().filter(it -> cluster.status(it).isPresent()).count();
    if (reachable < all.size() && reachable == voters.majority()) {
      found.add(
          ConditionCode.QUORUM_AT_RISK.of(
              "%d of %d members are reachable: if one more agent stops, quorum is lost and the primary stops"
                  .formatted(reachable, all.size())));
    }
  }

  private void member(NodeId node) {
    cluster.status(node).ifPresent(it -> found.addAll(MemberConditions.of(cluster, it)));
    if (cluster.currentStatus(node).isEmpty()) {
      unreachable(node);
    }
  }

  private void unreachable(NodeId node) {
    var silence = Optional.ofNullable(view.unreachable().get(node));
    found.add(
        ConditionCode.MEMBER_UNREACHABLE
            .of("is unreachable")
            .advise("Check its host, the network, and its matriarch service or container.")
            .withSince(silence.map(it -> it.since().getEpochSecond()))
            .about(node));
  }

  private void sites() {
    var blocks = cluster.policy().requiresTwoSites();
    SiteReasons.commits(view, cluster.limits())
        .filter(it -> !it.holds())
        .map(it -> ConditionCode.SECOND_SITE_MISSING.of(it.because()))
        .map(it -> it.advise("Check the other sites and the links to them"))
        .ifPresent(it -> found.add(blocks ? it.with(Severity.ALARM) : it));
    var sites = SiteReasons.of(cluster);
    for (var site : sites) {
      if (sites.size() > 1 && !site.survivable().holds()) {
        var text = "If site %s were lost, %s".formatted(site.name(), site.survivable().because());
        found.add(ConditionCode.SITE_ESSENTIAL.of(text).withSubject(site.name()));
      }
    }
  }

  private void slots() {
    for (var slot : SlotOverview.of(view).vanished()) {
      found.add(
          ConditionCode.SLOT_LOST
              .of("The logical replication slot %s is lost".formatted(slot))
              .advise(MemberConditions.RECREATE_SLOT)
              .withSubject(slot));
    }
  }

  private void requests() {
    if (view.pause()) {
      found.add(
          ConditionCode.PAUSED
              .of("The cluster is paused: automatic failover is disabled")
              .advise(
                  view.members().values().stream().anyMatch(it -> it.procedure().isPresent())
                      ? "Do not resume it while its data is being replaced"
                      : "To resume, run: matriarch resume"));
    }
    cluster
        .record()
        .flatMap(it -> ScheduledSwitchover.in(it.config()))
        .map(
            it -> ConditionCode.SWITCHOVER_SCHEDULED.of("A switchover is scheduled for " + it.at()))
        .ifPresent(found::add);
  }
}
