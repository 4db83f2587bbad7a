package dev.matriarch.http.status;

import static java.time.temporal.ChronoUnit.SECONDS;

import dev.matriarch.protocol.explain.LeaderLoss;
import dev.matriarch.protocol.explain.SiteReasons;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.response.CloneProgress;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ConditionReport;
import dev.matriarch.protocol.response.ValueChange;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.Silence;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.status.failover.Warmth;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/** What a node knows of the cluster: the bodies of {@code /cluster, /history, /config}. */
final class ClusterJson {
  private static final String UNKNOWN = "unknown";

  private ClusterJson() {}

  /** The body of {@code /cluster}, with all members sorted by name, including unreachable ones. */
  static ClusterReport cluster(NodeSnapshot snapshot) {
    var view = snapshot.view();
    return new ClusterReport(
        view.allMembers().stream().map(it -> member(snapshot, it)).toList(),
        view.pause(),
        view.record().flatMap(it -> ScheduledSwitchover.in(it.config())).map(ClusterJson::planned),
        snapshot.leaderLoss().map(ClusterJson::forecast),
        SiteReasons.commits(view, snapshot.limits()).map(ExplanationText::json),
        Optional.of("verify-full").filter(_ -> view.settings().security().verifyServers()),
        Optional.of(snapshot.conditions().stream().map(ConditionReport::of).toList()),
        view.record().flatMap(ClusterRecord::systemIdentifier),
        view.scope());
  }

  /**
   * As {@link #cluster}, with only the members that report a timeline. check_patroni fails on
   * others.
   */
  static ClusterReport withTimelines(NodeSnapshot snapshot) {
    return cluster(snapshot).only(it -> it.timeline().isPresent());
  }

  private static ClusterReport.PlannedSwitchover planned(ScheduledSwitchover switchover) {
    return new ClusterReport.PlannedSwitchover(
        switchover.at(),
        Optional.of(switchover.from().value()),
        switchover.to().map(NodeId::value));
  }

  private static ClusterReport.Forecast forecast(LeaderLoss loss) {
    return new ClusterReport.Forecast(
        loss.successor().map(NodeId::value),
        Optional.of(loss.atRiskBytes()).filter(it -> it < Long.MAX_VALUE),
        loss.text());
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

  private static ClusterReport.Member member(NodeSnapshot snapshot, NodeId node) {
    var leads = snapshot.leads(node);
    var current = snapshot.view().statusIfReachable(node);
    var silence =
        Optional.ofNullable(snapshot.view().unreachable().get(node)).filter(_ -> current.isEmpty());
    var last = current.or(() -> silence.flatMap(Silence::last));
    var follower = current.filter(_ -> !leads);
    var received = position(snapshot, node, MemberStatus::received);
    var replayed = position(snapshot, node, MemberStatus::replayed);
    var newest = position(snapshot, node, MemberStatus::newest);
    return new ClusterReport.Member(
        node.value(),
        leads
            ? roleOfLeader(snapshot)
            : current.map(it -> roleOfFollower(snapshot, it)).orElse("replica"),
        current.map(it -> state(it, leads)).orElse(ClusterReport.Member.UNREACHABLE),
        silence.map(it -> it.since().truncatedTo(SECONDS).toString()),
        last.map(MemberStatus::apiUrl),
        last.flatMap(MemberStatus::postgres).map(Endpoint::host),
        last.flatMap(MemberStatus::postgres).map(Endpoint::port),
        current.flatMap(MemberStatus::timeline),
        current.filter(MemberStatus::pendingRestart).isPresent(),
        current.map(ValueChange::pendingOn).orElse(Map.of()),
        current.flatMap(MemberStatus::scheduledRestart),
        last.flatMap(it -> it.tags().site()),
        new TreeMap<>(last.map(it -> it.tags().values()).orElse(Map.of())),
        current.flatMap(MemberStatus::rebuilding).map(CloneProgress::of),
        current.flatMap(MemberStatus::ability).flatMap(Ability::configVersion),
        current.flatMap(MemberStatus::trouble),
        current.flatMap(MemberStatus::procedure),
        current.flatMap(MemberStatus::problems).orElse(List.of()),
        current.flatMap(MemberStatus::backup).map(it -> BackupJson.of(it, Instant.now())),
        current.flatMap(MemberStatus::rehearsal).flatMap(Rehearsal::failure),
        current.filter(snapshot.view()::lacksVote).map(_ -> false),
        current.flatMap(MemberStatus::poolers).map(ClusterJson::states),
        current.flatMap(MemberStatus::poolers).map(ClusterJson::processes).orElse(List.of()),
        follower
            .filter(it -> it.tags().replicateFrom().isPresent())
            .flatMap(MemberStatus::upstream)
            .map(NodeId::value),
        follower.flatMap(MemberStatus::rehearsal).map(ClusterJson::stateOf),
        follower.flatMap(MemberStatus::warmth).map(ClusterJson::prewarm),
        received.map(ShownPosition::lsn),
        received.map(ShownPosition::lag),
        replayed.map(ShownPosition::lsn),
        replayed.map(ShownPosition::lag),
        newest.map(ShownPosition::lsn),
        newest.map(ShownPosition::lag));
  }

  private static List<String> states(List<PoolerReport> poolers) {
    return poolers.stream().map(it -> it.state().name().toLowerCase(Locale.ROOT)).toList();
  }

  private static List<ClusterReport.PgBouncer> processes(List<PoolerReport> poolers) {
    var all = new ArrayList<ClusterReport.PgBouncer>();
    for (var pooler : poolers) {
      if (pooler.program().isEmpty()) {
        return List.of();
      }
      var program = pooler.program().get();
      all.add(
          new ClusterReport.PgBouncer(
              program.version(), program.preparedStatements(), pooler.clients()));
    }
    return List.copyOf(all);
  }

  private static ClusterReport.Prewarm prewarm(Warmth warmth) {
    return new ClusterReport.Prewarm(
        warmth.percent(),
        warmth.hotBytes(),
        warmth.cachedBytes(),
        warmth.pendingBytes(),
        warmth.isRising());
  }

  private static String stateOf(Rehearsal rehearsal) {
    if (rehearsal.failure().isPresent()) {
      return "failed";
    }
    return rehearsal.recent() ? "passed" : "pending";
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

  private static String state(MemberStatus member, boolean leads) {
    return Optional.of(member)
        .filter(it -> !leads || it.role() == PgRole.STANDBY_LEADER)
        .filter(it -> it.state() == PgState.RUNNING)
        .flatMap(MemberStatus::replicationState)
        .orElse(member.stateText());
  }

  private record ShownPosition(String lsn, Object lag) {}

  /** Empty for the leader. */
  private static Optional<ShownPosition> position(
      NodeSnapshot snapshot, NodeId node, Function<MemberStatus, Optional<Lsn>> which) {
    if (snapshot.leads(node)) {
      return Optional.empty();
    }
    var member = snapshot.view().statusIfReachable(node);
    var held = member.flatMap(which);
    Optional<Object> lag = held.flatMap(it -> snapshot.lag(member.orElseThrow(), it));
    return Optional.of(
        new ShownPosition(held.map(Lsn::format).orElse(UNKNOWN), lag.orElse(UNKNOWN)));
  }
}
