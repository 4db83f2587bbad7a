package dev.matriarch.protocol.explain;

import dev.matriarch.protocol.explain.HealthAssessment.Concern;
import dev.matriarch.protocol.explain.HealthAssessment.Severity;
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
          Severity.WARNING,
          "The cluster is paused: automatic failover is disabled",
          cluster.view().members().values().stream().anyMatch(it -> it.procedure().isPresent())
              ? "Do not resume it while its data is being replaced"
              : "To resume, run: matriarch resume");
    }
    cluster.view().allMembers().forEach(concerns::member);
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
          Severity.ALARM,
          "The cluster has no leader"
              + cluster.storeFailure().or(cluster::tooFew).map(it -> ": " + it).orElse(""),
          "A failover takes a few seconds. If no leader is elected, run: matriarch explain");
      return;
    }
    cluster
        .storeFailure()
        .ifPresent(
            it -> add(Severity.WARNING, it, "Check etcd. A failover is not possible without it"));
    var status = leader.flatMap(cluster::status);
    status
        .filter(it -> !ExplanationFacts.serves(it) && !cluster.view().pause())
        .ifPresent(it ->
            about(
                Severity.ALARM,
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
        .ifPresent(it ->
            trouble(Severity.ALARM, status.get(), it, "Check its disk and its PostgreSQL log"));
    LeaderLoss.of(cluster.view(), cluster.limits(), cluster.now())
        .filter(it -> it.successor().isEmpty() && !cluster.view().pause())
        .ifPresent(it ->
            found.add(
                new Concern(
                    cluster.view().allMembers().size() == 1 ? Severity.NOTE : Severity.WARNING,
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
          Severity.WARNING,
          leader,
          "is demoted, and waits for the synchronous standbys to receive all WAL",
          "Start them. To continue without them, set synchronous_mode to off");
    } else if (!leader.replicates() || leader.trouble().isPresent()) {
      about(
          Severity.ALARM,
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
                cluster.limits().synchronous().requiresTwoSites()
                    ? Severity.ALARM
                    : Severity.WARNING,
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
              Severity.WARNING,
              Optional.of(node),
              node + " is unreachable",
              Optional.of("Check its host, the network, and its matriarch service or container.")));
      return;
    }
    var status = heard.get();
    status.procedure().ifPresent(it -> about(Severity.NOTE, status, Procedure.describe(it), ""));
    if (status.postgres().isPresent()) {
      if (!cluster.leads(node)) {
        follower(status);
        rehearsal(status);
      }
      disk(status);
    }
    if (cluster.view().lacksVote(status)) {
      about(
          Severity.WARNING,
          status,
          "has no vote",
          "The leader gives a new member its vote within seconds. Otherwise check that the member's"
              + " agent and the leader's can reach each other, and see their logs");
    }
    for (var problem : status.problems().orElse(List.of())) {
      about(Severity.WARNING, status, problem, "");
    }
    OlderPatroni.risk(cluster, status)
        .ifPresent(it ->
            about(
                Severity.WARNING,
                status,
                "can lose acknowledged commits if it is promoted: " + it,
                OlderPatroni.ADVICE));
    if (status.pendingRestart()) {
      about(
          Severity.NOTE,
          status,
          "has a pending restart" + parameters(status),
          "To restart it, run: matriarch restart " + node);
    }
    if (status.scheduledRestart().isPresent()) {
      about(Severity.NOTE, status, "has a scheduled restart", "");
    }
  }

  private void follower(MemberStatus status) {
    if (status.rebuilding().isPresent()) {
      var work = status.rebuilding().get();
      about(
          Severity.WARNING,
          status,
          "is being %s from %s: %s"
              .formatted(work.rewinds() ? "rewound" : "cloned", work.source(), work.because()),
          "");
    } else if (status.trouble().isPresent()) {
      trouble(Severity.WARNING, status, status.trouble().get(), details(status));
    } else if (!ExplanationFacts.runs(status)) {
      about(
          Severity.WARNING,
          status,
          "is not replicating (PostgreSQL state: %s)".formatted(status.state().text()),
          "The agent restarts PostgreSQL automatically. If that fails, check the agent's log");
    } else if (!ExplanationFacts.streams(status) && !status.replicates()) {
      about(Severity.WARNING, status, "is not streaming", details(status));
    }
  }

  private static String details(MemberStatus status) {
    return "For details, run: matriarch explain " + status.node();
  }

  private void rehearsal(MemberStatus status) {
    var failure = status.rehearsal().flatMap(Rehearsal::failure);
    if (failure.isPresent()) {
      about(
          Severity.WARNING,
          status,
          failure.get(),
          "Fix the cause. The agent repeats the failover rehearsal every few seconds");
    } else if (status.streams() && RehearsalReasons.isRunningUnrehearsed(cluster, status)) {
      about(Severity.WARNING, status, RehearsalReasons.PENDING, "");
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
          Severity.WARNING,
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
            Severity.WARNING,
            self,
            "has removed WAL that replication slot %s requires".formatted(slot.name()),
            "Recreate the slot and reinitialize its consumer");
      } else if (!slot.active() && retained > SLOT_KEEPS_MAX_BYTES) {
        about(
            Severity.WARNING,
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
            Severity.WARNING,
            "The logical replication slot %s is lost".formatted(slot.name()),
            "Recreate the slot and reinitialize its consumer");
      }
    }
  }

  private void note(String text) {
    found.add(new Concern(Severity.NOTE, Optional.empty(), text, Optional.empty()));
  }

  private void add(Severity severity, String text, String advice) {
    found.add(new Concern(severity, Optional.empty(), text, Optional.of(advice)));
  }

  /** A member reports its problem as a full sentence, so its name is only a prefix. */
  private void trouble(Severity severity, MemberStatus member, String trouble, String advice) {
    var node = member.node();
    found.add(new Concern(severity, Optional.of(node), node + ": " + trouble, Optional.of(advice)));
  }

  private void about(Severity severity, MemberStatus member, String text, String advice) {
    found.add(
        new Concern(
            severity,
            Optional.of(member.node()),
            "%s %s".formatted(member.node(), text),
            Optional.of(advice).filter(it -> !it.isEmpty())));
  }
}
