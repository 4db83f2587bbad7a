package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.explain.Wellbeing.Concern;
import dev.matriarch.protocol.explain.Wellbeing.Weight;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.postgres.PendingParameter;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.slot.SlotOverview;
import dev.matriarch.protocol.slot.SlotSummary;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.Procedure;
import dev.matriarch.protocol.status.Rehearsal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The problems of a cluster that need an operator's attention. */
final class HealthIssues {
  /** An inactive slot causes a warning once it retains more WAL than this. */
  private static final long SLOT_KEEPS_MAX_BYTES = 1L << 30;

  private final ExplanationFacts cluster;
  private final List<Concern> found = new ArrayList<>();

  private HealthIssues(ExplanationFacts cluster) {
    this.cluster = cluster;
  }

  static List<Concern> of(ExplanationFacts cluster) {
    var concerns = new HealthIssues(cluster);
    concerns.leadership();
    if (cluster.view().pause()) {
      concerns.add(
          Weight.WARNING,
          "The cluster is paused: automatic failover is disabled",
          cluster.view().members().values().stream().anyMatch(it -> it.procedure().isPresent())
              ? "Do not resume it while its data is being replaced"
              : "To resume, run: matriarch resume");
    }
    cluster.view().everybody().forEach(concerns::member);
    concerns.slots();
    concerns.sites();
    cluster
        .record()
        .flatMap(it -> ScheduledSwitchover.in(it.config()))
        .ifPresent(it -> concerns.note("A switchover is scheduled for " + it.at()));
    return concerns.found;
  }

  private void leadership() {
    var leader = cluster.leader();
    if (leader.isEmpty()) {
      add(
          Weight.ALARM,
          "The cluster has no leader"
              + cluster.storeFailure().or(cluster::tooFew).map(it -> ": " + it).orElse(""),
          "A failover takes a few seconds. If no leader is elected, run: matriarch explain");
      return;
    }
    cluster
        .storeFailure()
        .ifPresent(
            it -> add(Weight.WARNING, it, "Check etcd. A failover is not possible without it"));
    var status = leader.flatMap(cluster::status);
    status
        .filter(it -> !ExplanationFacts.serves(it) && !cluster.view().pause())
        .ifPresent(it ->
            about(
                Weight.ALARM,
                it,
                isStandbyCluster()
                    ? "is the leader, but PostgreSQL is not running as a standby yet"
                    : "is the leader, but does not accept writes yet",
                ""));
    status
        .filter(it -> it.role() == PgRole.STANDBY_LEADER && ExplanationFacts.runs(it))
        .ifPresent(this::source);
    status
        .filter(it -> it.role() != PgRole.STANDBY_LEADER || !ExplanationFacts.runs(it))
        .flatMap(MemberStatus::trouble)
        .ifPresent(
            it -> trouble(Weight.ALARM, status.get(), it, "Check its disk and its PostgreSQL log"));
    LeaderLoss.of(cluster.view(), cluster.limits(), cluster.now())
        .filter(it -> it.successor().isEmpty() && !cluster.view().pause())
        .ifPresent(it ->
            found.add(
                new Concern(
                    cluster.view().everybody().size() == 1 ? Weight.NOTE : Weight.WARNING,
                    Optional.empty(),
                    it.text(),
                    Optional.empty())));
  }

  private boolean isStandbyCluster() {
    return cluster.record().filter(ClusterRecord::followsSource).isPresent();
  }

  private void source(MemberStatus leader) {
    if (!isStandbyCluster()) {
      about(
          Weight.WARNING,
          leader,
          "is demoted, and waits for the synchronous standbys to receive all WAL",
          "Start them. To continue without them, set synchronous_mode to off");
    } else if (!leader.replicates() || leader.trouble().isPresent()) {
      about(
          Weight.ALARM,
          leader,
          "is not replicating from the source cluster"
              + leader.trouble().map(": "::concat).orElse(""),
          "Check the source. If it is lost for good, run: matriarch promote-cluster");
    }
  }

  private void sites() {
    SiteReasons.commits(cluster.view(), cluster.limits())
        .filter(it -> !it.holds())
        .ifPresent(it ->
            add(
                cluster.limits().synchronous().requiresTwoSites() ? Weight.ALARM : Weight.WARNING,
                it.because(),
                "Check the other sites and the links to them"));
    var sites = SiteReasons.of(cluster);
    for (var site : sites) {
      if (sites.size() > 1 && !site.survivable().holds()) {
        note("If site %s were lost, %s".formatted(site.name(), site.survivable().because()));
      }
    }
  }

  private void member(NodeId node) {
    var heard = cluster.status(node);
    if (heard.isEmpty()) {
      found.add(
          new Concern(
              Weight.WARNING,
              Optional.of(node),
              node + " is unreachable",
              Optional.of(
                  "Check its host, the network and its agent: systemctl status matriarch")));
      return;
    }
    var status = heard.get();
    status.procedure().ifPresent(it -> about(Weight.NOTE, status, Procedure.describe(it), ""));
    if (status.postgres().isPresent()) {
      if (!cluster.leads(node)) {
        follower(status);
        rehearsal(status);
      }
      disk(status);
    }
    for (var problem : status.problems().orElse(List.of())) {
      about(Weight.WARNING, status, problem, "");
    }
    OlderPatroni.risk(cluster, status)
        .ifPresent(it ->
            about(
                Weight.WARNING,
                status,
                "can lose acknowledged commits if it is promoted: " + it,
                OlderPatroni.ADVICE));
    if (status.pendingRestart()) {
      about(
          Weight.NOTE,
          status,
          "has a pending restart" + parameters(status),
          "To restart it, run: matriarch restart " + node);
    }
    if (status.scheduledRestart().isPresent()) {
      about(Weight.NOTE, status, "has a scheduled restart", "");
    }
  }

  private void follower(MemberStatus status) {
    if (status.rebuilding().isPresent()) {
      var work = status.rebuilding().get();
      about(
          Weight.WARNING,
          status,
          "is being %s from %s: %s"
              .formatted(work.rewinds() ? "rewound" : "cloned", work.source(), work.because()),
          "");
    } else if (status.trouble().isPresent()) {
      trouble(Weight.WARNING, status, status.trouble().get(), details(status));
    } else if (!ExplanationFacts.runs(status)) {
      about(
          Weight.WARNING,
          status,
          "is not replicating (PostgreSQL state: %s)".formatted(status.state().text()),
          "The agent restarts PostgreSQL automatically. If that fails, check the agent's log");
    } else if (!ExplanationFacts.streams(status) && !status.replicates()) {
      about(Weight.WARNING, status, "is not streaming", details(status));
    }
  }

  private static String details(MemberStatus status) {
    return "For details, run: matriarch explain " + status.node();
  }

  private void rehearsal(MemberStatus status) {
    var failure = status.rehearsal().flatMap(Rehearsal::failure);
    if (failure.isPresent()) {
      about(
          Weight.WARNING,
          status,
          failure.get(),
          "Fix the cause. The agent repeats the failover rehearsal every few seconds");
    } else if (status.streams() && RehearsalReasons.isRunningUnrehearsed(cluster, status)) {
      about(Weight.WARNING, status, RehearsalReasons.PENDING, "");
    }
  }

  /** Checks only running members, because the free space may not have been measured before. */
  private void disk(MemberStatus status) {
    if (ExplanationFacts.runs(status)
        && status
            .ability()
            .filter(it -> !it.roomForWal())
            .filter(HealthIssues::isAtWork)
            .isPresent()) {
      about(
          Weight.WARNING,
          status,
          "is low on disk space: fewer than 16 more WAL segments fit",
          "Free up space on the file system that contains pg_wal");
    }
  }

  private static boolean isAtWork(Ability ability) {
    return ability.hindrances().isEmpty();
  }

  private static String parameters(MemberStatus status) {
    return status
        .pendingParameters()
        .map(all ->
            all.stream().map(PendingParameter::name).collect(Collectors.joining(", ", ": ", "")))
        .orElse("");
  }

  private void slots() {
    var self = cluster.view().self();
    var primary =
        cluster
            .leader()
            .filter(it -> !it.equals(self.node()))
            .flatMap(cluster::status)
            .flatMap(MemberStatus::slots);
    for (var slot : cluster.view().detail().slots()) {
      var retained = SlotOverview.retainedBytes(slot, self);
      if (primary.flatMap(it -> it.find(slot.name())).isPresent()) {
        continue; // a copy: the leader reports the original
      }
      if (slot.lost()) {
        about(
            Weight.WARNING,
            self,
            "has removed WAL that replication slot %s requires".formatted(slot.name()),
            "Recreate the slot and reinitialize its consumer");
      } else if (!slot.active() && retained > SLOT_KEEPS_MAX_BYTES) {
        about(
            Weight.WARNING,
            self,
            "retains %d GB of WAL for inactive replication slot %s"
                .formatted(retained >> 30, slot.name()),
            "Reconnect its consumer, or drop the slot: SELECT pg_drop_replication_slot('%s')"
                .formatted(slot.name()));
      }
    }
    for (var slot : SlotOverview.of(cluster.view()).slots()) {
      if (slot.state() == SlotSummary.State.LOST && slot.retainedBytes().isEmpty()) {
        add(
            Weight.WARNING,
            "The logical replication slot %s is lost".formatted(slot.name()),
            "Recreate the slot and reinitialize its consumer");
      }
    }
  }

  private void note(String text) {
    found.add(new Concern(Weight.NOTE, Optional.empty(), text, Optional.empty()));
  }

  private void add(Weight weight, String text, String advice) {
    found.add(new Concern(weight, Optional.empty(), text, Optional.of(advice)));
  }

  /** A member reports its problem as a full sentence, so its name is only a prefix. */
  private void trouble(Weight weight, MemberStatus member, String trouble, String advice) {
    var node = member.node();
    found.add(new Concern(weight, Optional.of(node), node + ": " + trouble, Optional.of(advice)));
  }

  private void about(Weight weight, MemberStatus member, String text, String advice) {
    found.add(
        new Concern(
            weight,
            Optional.of(member.node()),
            "%s %s".formatted(member.node(), text),
            Optional.of(advice).filter(it -> !it.isEmpty())));
  }
}
