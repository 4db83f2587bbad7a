package dev.matriarch.http.status;

import static java.time.temporal.ChronoUnit.SECONDS;

import dev.matriarch.protocol.explain.LeaderLoss;
import dev.matriarch.protocol.explain.SiteReasons;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.Rehearsal;
import dev.matriarch.protocol.status.Silence;
import dev.matriarch.protocol.status.Warmth;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** What a node knows of the cluster: the bodies of {@code /cluster, /history, /config}. */
final class ClusterJson {
  private static final String UNKNOWN = "unknown";
  private static final List<String> LAG_KEYS =
      List.of("receive_lsn", "receive_lag", "replay_lsn", "replay_lag", "lsn", "lag");

  private ClusterJson() {}

  /** The body of {@code /cluster}, with all members sorted by name, including unreachable ones. */
  static Map<String, Object> cluster(NodeSnapshot snapshot) {
    var cluster = new LinkedHashMap<String, Object>();
    cluster.put(
        "members",
        snapshot.view().allMembers().stream()
            .map(node ->
                snapshot
                    .view()
                    .statusIfReachable(node)
                    .map(it -> member(snapshot, it))
                    .orElseGet(() -> unreachable(snapshot, node)))
            .toList());
    if (snapshot.view().pause()) {
      cluster.put("pause", true);
    }
    snapshot
        .view()
        .record()
        .flatMap(it -> ScheduledSwitchover.in(it.config()))
        .ifPresent(it -> cluster.put(ScheduledSwitchover.KEY, it.json()));
    snapshot.leaderLoss().ifPresent(it -> cluster.put("if_leader_lost", lossOf(it)));
    SiteReasons.commits(snapshot.view(), snapshot.limits())
        .ifPresent(it -> cluster.put("cross_site", ExplanationText.json(it)));
    if (snapshot.view().settings().security().verifyServers()) {
      cluster.put("sslmode", "verify-full");
    }
    cluster.put("conditions", snapshot.conditions().stream().map(ConditionJson::of).toList());
    snapshot
        .view()
        .record()
        .flatMap(ClusterRecord::systemIdentifier)
        .ifPresent(it -> cluster.put("system_identifier", it));
    cluster.put("scope", snapshot.view().scope());
    return cluster;
  }

  /**
   * As {@link #cluster}, with only the members that report a timeline. check_patroni fails on
   * others.
   */
  static Map<String, Object> withTimelines(NodeSnapshot snapshot) {
    var cluster = cluster(snapshot);
    cluster.put(
        "members",
        snapshot.view().allMembers().stream()
            .flatMap(node -> snapshot.view().statusIfReachable(node).stream())
            .filter(it -> it.timeline().isPresent())
            .map(it -> member(snapshot, it))
            .toList());
    return cluster;
  }

  private static Map<String, Object> lossOf(LeaderLoss forecast) {
    var loss = new LinkedHashMap<String, Object>();
    forecast.successor().ifPresent(it -> loss.put("successor", it.value()));
    if (forecast.atRiskBytes() < Long.MAX_VALUE) {
      loss.put("at_risk_bytes", forecast.atRiskBytes());
    }
    loss.put("text", forecast.text());
    return loss;
  }

  /**
   * One row for each timeline that ended: its number, where it ended, why the next leader was
   * elected, when, and who. The first timeline has no parent, so it makes no row.
   */
  static List<List<Object>> history(ClusterRecord record) {
    var rows = new ArrayList<List<Object>>();
    var ended = 0;
    for (var entry : record.wholeHistory()) {
      // If older entries were trimmed, assume that the parent is the previous timeline.
      var parent = ended > 0 ? ended : entry.timeline() - 1;
      if (entry.reason().equals(HistoryEntry.PROMOTION)) {
        parent = entry.parent().orElse(parent);
      }
      if (parent > 0) {
        rows.add(historyRow(parent, entry));
      }
      ended = entry.timeline();
    }
    return rows;
  }

  static Map<String, Object> config(ClusterRecord record) {
    return new TreeMap<>(ScheduledSwitchover.settings(record.config()));
  }

  /**
   * One history row. The fields are positional, so without a timestamp the leader is omitted too.
   */
  private static List<Object> historyRow(int ended, HistoryEntry next) {
    var fork = next.fork().bytes();
    return next.at()
        .map(at -> List.<Object>of(ended, fork, next.reason(), at, next.leader().value()))
        .orElseGet(() -> List.of(ended, fork, next.reason()));
  }

  /** The entry of an unreachable member, without its outdated status. */
  private static Map<String, Object> unreachable(NodeSnapshot snapshot, NodeId node) {
    var leads = snapshot.leads(node);
    var silence = Optional.ofNullable(snapshot.view().unreachable().get(node));
    var row = new LinkedHashMap<String, Object>();
    row.put("name", node.value());
    row.put("role", leads ? roleOfLeader(snapshot) : "replica");
    row.put("state", "not heard");
    silence.ifPresent(it -> row.put("since", it.since().truncatedTo(SECONDS).toString()));
    silence
        .flatMap(Silence::last)
        .ifPresent(last -> {
          putAddresses(row, last);
          putTags(row, last);
        });
    if (!leads) {
      LAG_KEYS.forEach(key -> row.put(key, UNKNOWN));
    }
    return row;
  }

  private static Map<String, Object> member(NodeSnapshot snapshot, MemberStatus member) {
    var leads = snapshot.leads(member.node());
    var row = new LinkedHashMap<String, Object>();
    row.put("name", member.node().value());
    row.put("role", leads ? roleOfLeader(snapshot) : roleOfFollower(snapshot, member));
    row.put(
        "state",
        leads && member.role() != PgRole.STANDBY_LEADER
            ? member.stateText()
            : stateOfFollower(member));
    putAddresses(row, member);
    member.timeline().ifPresent(timeline -> row.put("timeline", timeline));
    if (member.pendingRestart()) {
      row.put("pending_restart", true);
      putReason(row, member);
    }
    member.scheduledRestart().ifPresent(it -> row.put("scheduled_restart", it));
    putTags(row, member);
    putWork(row, member);
    if (snapshot.view().lacksVote(member)) {
      row.put("voting", false);
    }
    member
        .poolers()
        .ifPresent(it ->
            row.put(
                "pgbouncer",
                it.stream().map(one -> one.state().name().toLowerCase(Locale.ROOT)).toList()));
    if (!leads) {
      member
          .tags()
          .replicateFrom()
          .flatMap(_ -> member.upstream())
          .ifPresent(it -> row.put("upstream", it.value()));
      member.rehearsal().ifPresent(it -> row.put("rehearsal", stateOf(it)));
      member.warmth().ifPresent(it -> row.put("prewarm", prewarm(it)));
      putLag(row, "receive_lsn", "receive_lag", snapshot, member, member.received());
      putLag(row, "replay_lsn", "replay_lag", snapshot, member, member.replayed());
      putLag(row, "lsn", "lag", snapshot, member, member.newest());
    }
    return row;
  }

  private static Map<String, Object> prewarm(Warmth warmth) {
    var json = new LinkedHashMap<String, Object>();
    json.put("percent", warmth.percent());
    json.put("hot_bytes", warmth.hotBytes());
    json.put("cached_bytes", warmth.cachedBytes());
    json.put("pending_bytes", warmth.pendingBytes());
    json.put("in_progress", warmth.isRising());
    return json;
  }

  private static String stateOf(Rehearsal rehearsal) {
    if (rehearsal.failure().isPresent()) {
      return "failed";
    }
    return rehearsal.recent() ? "passed" : "pending";
  }

  private static void putAddresses(Map<String, Object> row, MemberStatus member) {
    row.put("api_url", member.apiUrl());
    member
        .postgres()
        .ifPresent(endpoint -> {
          row.put("host", endpoint.host());
          row.put("port", endpoint.port());
        });
  }

  private static void putTags(Map<String, Object> row, MemberStatus member) {
    member.tags().site().ifPresent(it -> row.put("site", it));
    if (!member.tags().values().isEmpty()) {
      row.put("tags", new TreeMap<>(member.tags().values()));
    }
  }

  private static String roleOfLeader(NodeSnapshot snapshot) {
    return snapshot.view().record().filter(ClusterRecord::followsSource).isPresent()
        ? "standby_leader"
        : "leader";
  }

  private static String roleOfFollower(NodeSnapshot snapshot, MemberStatus member) {
    return switch (snapshot.syncPart(member)) {
      case SYNC -> "sync_standby";
      case QUORUM -> "quorum_standby";
      case NONE -> "replica";
    };
  }

  private static String stateOfFollower(MemberStatus member) {
    return Optional.of(member)
        .filter(it -> it.state() == PgState.RUNNING)
        .flatMap(MemberStatus::replicationState)
        .orElse(member.stateText());
  }

  private static void putLag(
      Map<String, Object> row,
      String lsnKey,
      String lagKey,
      NodeSnapshot snapshot,
      MemberStatus member,
      Optional<Lsn> held) {
    row.put(lsnKey, held.map(Lsn::format).orElse(UNKNOWN));
    var lag = held.flatMap(lsn -> snapshot.lag(member, lsn));
    row.put(lagKey, lag.<Object>map(bytes -> bytes).orElse(UNKNOWN));
  }

  /** Adds the progress of a clone or rewind, and any problem that the member reports. */
  static void putWork(Map<String, Object> row, MemberStatus member) {
    member
        .rebuilding()
        .ifPresent(work -> {
          var progress = new LinkedHashMap<String, Object>();
          progress.put("from", work.source().value());
          progress.put("because", work.because());
          if (work.amount().isKnown()) {
            progress.put("copied_bytes", work.amount().copied());
            progress.put("total_bytes", work.amount().total());
            progress.put("percent", work.amount().percent());
          }
          row.put("progress", progress);
        });
    member.ability().flatMap(Ability::configVersion).ifPresent(it -> row.put("config_version", it));
    member.trouble().ifPresent(it -> row.put("trouble", it));
    member.procedure().ifPresent(it -> row.put("procedure", it));
    member.problems().ifPresent(it -> row.put("problems", it));
    member.backup().ifPresent(it -> row.put("backup", BackupJson.of(it, Instant.now())));
    member
        .rehearsal()
        .flatMap(Rehearsal::failure)
        .ifPresent(it -> row.put("rehearsal_failure", it));
  }

  /** Adds the parameters that are pending a restart, if the member reports them. */
  static void putReason(Map<String, Object> row, MemberStatus member) {
    member
        .pendingParameters()
        .ifPresent(all -> {
          var reasons = new LinkedHashMap<String, Object>();
          for (var it : all) {
            var change = new LinkedHashMap<String, Object>();
            change.put("old_value", it.oldValue());
            change.put("new_value", it.newValue());
            reasons.put(it.name(), change);
          }
          row.put("pending_restart_reason", reasons);
        });
  }
}
