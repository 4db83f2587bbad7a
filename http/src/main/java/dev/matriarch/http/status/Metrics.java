package dev.matriarch.http.status;

import dev.matriarch.config.source.Secrets;
import dev.matriarch.http.exchange.Identity;
import dev.matriarch.http.status.NodeSnapshot.SyncPart;
import dev.matriarch.protocol.etcd.state.EtcdFacts;
import dev.matriarch.protocol.explain.LeaderLoss;
import dev.matriarch.protocol.explain.SiteReasons;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.slot.SlotOverview;
import dev.matriarch.protocol.slot.SlotSummary;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.status.backup.RestoreTestReport;
import dev.matriarch.protocol.status.etcd.EtcdReport;
import dev.matriarch.protocol.status.etcd.PatroniFailover;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.failover.FailoverLog;
import dev.matriarch.protocol.status.failover.FailoverPhase;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import dev.matriarch.protocol.status.text.DisplayText;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncSetting;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The agent's metrics, made from a snapshot at each call. */
final class Metrics {
  private final Optional<NodeSnapshot> snapshot;
  private final PrometheusText text;
  private final Optional<EtcdFacts> store;

  private Metrics(Identity identity, Optional<NodeSnapshot> snapshot, Optional<EtcdFacts> store) {
    text = new PrometheusText(identity);
    this.snapshot = snapshot;
    this.store = store;
  }

  static String page(Identity identity, Optional<NodeSnapshot> snapshot) {
    return page(identity, snapshot, Optional.empty(), Map.of());
  }

  /**
   * Renders the body of {@code /metrics}.
   *
   * @param store present only with etcd
   * @param certificates the expiry of each certificate, by its configuration key
   */
  static String page(
      Identity identity,
      Optional<NodeSnapshot> snapshot,
      Optional<EtcdFacts> store,
      Map<String, Instant> certificates) {
    var metrics = new Metrics(identity, snapshot, store);
    metrics.text.head("patroni_version", "Agent version, with two digits per component", "gauge");
    metrics.text.sample("patroni_version", Map.of(), digits(identity.version()));
    metrics.addInstance();
    metrics.addPositions();
    metrics.addCluster();
    metrics.addElection();
    metrics.addTopology();
    metrics.addForecast();
    metrics.addFailovers();
    snapshot.ifPresent(metrics::addFailoverAges);
    snapshot.map(NodeSnapshot::view).ifPresent(metrics::addSlots);
    snapshot.map(NodeSnapshot::view).ifPresent(metrics::addBackups);
    metrics.addCertificates(certificates);
    snapshot.ifPresent(it -> HealthMetrics.add(it, metrics.text));
    return metrics.text.page();
  }

  /** {@code 4.1.4} is 040104. */
  private static String digits(String version) {
    var parts = version.split("[^0-9]+", -1);
    return IntStream.range(0, 3)
        .mapToObj(i -> i < parts.length && !parts[i].isEmpty() ? Integer.parseInt(parts[i]) : 0)
        .map("%02d"::formatted)
        .collect(Collectors.joining());
  }

  private void addInstance() {
    flag("patroni_postgres_running", "1 if PostgreSQL is running", NodeSnapshot::running);
    value(
        "patroni_postmaster_start_time",
        "Start time of PostgreSQL in epoch seconds, 0 if it is not running",
        it -> it.view().detail().postmasterStartEpochSeconds().filter(_ -> it.running()));
    flag("patroni_primary", "1 if PostgreSQL is the primary", it -> hasRole(it, PgRole.PRIMARY));
    flag(
        "patroni_standby_leader",
        "1 if this member is the leader of a standby cluster",
        it -> hasRole(it, PgRole.STANDBY_LEADER));
    flag("patroni_replica", "1 if PostgreSQL is a replica", it -> hasRole(it, PgRole.REPLICA));
    flag(
        "patroni_sync_standby",
        "1 if this member is a synchronous standby",
        it -> it.ownSyncPart() == SyncPart.SYNC);
    flag(
        "patroni_quorum_standby",
        "1 if this member is a quorum standby",
        it -> it.ownSyncPart() == SyncPart.QUORUM);
    value(
        "patroni_postgres_server_version",
        "PostgreSQL version, 0 if unknown",
        it -> it.view().self().serverVersion().map(Integer::doubleValue));
    flag(
        "patroni_postgres_streaming",
        "1 if the replica is streaming",
        it -> isReplicating(it, "streaming"));
    flag(
        "patroni_postgres_in_archive_recovery",
        "1 if the replica is restoring WAL from the archive",
        it -> isReplicating(it, "in archive recovery"));
    value(
        "patroni_postgres_timeline",
        "PostgreSQL timeline, 0 if unknown",
        it -> it.view().self().timeline().map(Integer::doubleValue));
    text.gauge(
        "patroni_postgres_state",
        "PostgreSQL state as a number, -1 if unknown",
        snapshot.flatMap(NodeSnapshot::state).map(Metrics::stateNumber).orElse(-1.0));
    flag(
        "patroni_pending_restart",
        "1 if a parameter change requires a restart",
        it -> it.view().self().pendingRestart());
  }

  private void addPositions() {
    position(
        "patroni_xlog_location",
        "Current WAL position in bytes, 0 on a replica",
        PgRole.PRIMARY,
        MemberStatus::location);
    position(
        "patroni_xlog_received_location",
        "Received WAL position in bytes, 0 on a primary",
        PgRole.REPLICA,
        self -> self.received().or(self::replayed));
    position(
        "patroni_xlog_replayed_location",
        "Replayed WAL position in bytes, 0 on a primary",
        PgRole.REPLICA,
        MemberStatus::replayed);
    value(
        "patroni_xlog_replayed_timestamp",
        "Time of the last replayed commit in epoch seconds, 0 if there is none",
        it -> it.view().detail().replayTimestampEpochSeconds());
    flag(
        "patroni_xlog_paused",
        "1 if WAL replay is paused",
        it -> it.view().self().role().isStandby() && it.view().detail().replayPaused());
  }

  private void addCluster() {
    text.gauge(
        "patroni_cluster_unlocked",
        "1 if the cluster has no leader",
        snapshot.map(NodeSnapshot::unlocked).orElse(true) ? 1 : 0);
    flag(
        "patroni_failsafe_mode_is_active",
        "1 if failsafe mode is active",
        _ -> store.filter(EtcdFacts::failsafeActive).isPresent());
    flag(
        "patroni_failsafe_mode_enabled",
        "1 if failsafe mode is enabled",
        _ -> store.filter(EtcdFacts::failsafe).isPresent());
    flag(
        "patroni_failsafe_member",
        "1 if this member is listed in the failsafe key",
        it ->
            store
                .flatMap(EtcdFacts::failsafeMembers)
                .filter(all -> all.containsKey(it.view().self().node()))
                .isPresent());
    value(
        "patroni_dcs_last_seen",
        "Time of the last contact with a majority of members, or with etcd, in epoch seconds",
        it -> it.view().lastQuorumContact().map(seen -> (double) seen.getEpochSecond()));
    flag(
        "patroni_is_paused",
        "1 if the cluster is paused (maintenance mode)",
        it -> it.view().pause());
    value(
        "patroni_failover_priority",
        "Priority among equally advanced candidates, 0 if this member is never promoted",
        it -> Optional.of((double) Math.max(0, it.view().self().tags().failoverPriority())));
  }

  /** A clone that is copying data is making progress, whatever has failed before. */
  private void addStall() {
    snapshot
        .map(NodeSnapshot::view)
        .filter(it -> !it.leader().equals(Optional.of(it.self().node())))
        .map(NodeView::self)
        .filter(it -> it.rebuilding().filter(work -> work.amount().isKnown()).isEmpty())
        .flatMap(MemberStatus::trouble)
        .ifPresent(it -> {
          var name = "matriarch_replica_stalled";
          text.head(name, "1 while a replica cannot start, stream or replay WAL", "gauge");
          text.sample(name, Map.of("reason", Secrets.hidden(it)), "1");
        });
  }

  private void addTopology() {
    addStall();
    flag(
        "matriarch_replicating",
        "1 if the replica is streaming, or is not because of its nostream tag or its delay",
        it -> it.running() && it.view().self().replicates());
    flag(
        "matriarch_commits_unreplicated",
        "1 if this primary acknowledges commits without a standby although synchronous mode is on",
        Metrics::commitsAlone);
    text.head(
        "matriarch_unreplicated_periods_total",
        "Number of times this primary began to acknowledge commits without a standby in synchronous"
            + " mode",
        "counter");
    text.sample(
        "matriarch_unreplicated_periods_total",
        Map.of(),
        Long.toString(snapshot.map(it -> it.view().detail().periodsAlone()).orElse(0L)));
    flag(
        "matriarch_second_site_missing",
        "1 if synchronous_cross_site asks for commits on two sites, and no synchronous standby is"
            + " on another site",
        it ->
            SiteReasons.commits(it.view(), it.limits())
                .filter(verdict -> !verdict.holds())
                .isPresent());
    snapshot
        .map(NodeSnapshot::view)
        .filter(it -> it.settings().standbyCluster().isEmpty())
        .flatMap(it -> it.self().poolers())
        .ifPresent(it ->
            text.gauge(
                "matriarch_pgbouncer_routing",
                "1 if all PgBouncer processes of this member route to the last known primary",
                it.stream().allMatch(PoolerReport::routes) ? 1 : 0));
  }

  private static boolean commitsAlone(NodeSnapshot node) {
    var view = node.view();
    var policy = node.limits().synchronous().under(view.record());
    return node.running()
        && view.self().role() == PgRole.PRIMARY
        && view.leader().equals(Optional.of(view.self().node()))
        && policy.mode() != SyncMode.OFF
        && policy.settingFor(view.record().flatMap(ClusterRecord::sync))
            instanceof SyncSetting.Unset;
  }

  private void addElection() {
    value(
        "matriarch_term",
        "Election term of the newest cluster record on this member",
        it -> it.view().record().map(record -> (double) record.term()));
    text.gauge(
        "matriarch_lease_remaining_seconds",
        "Remaining time of this member's leader lease, 0 if it holds none",
        seconds(snapshot.map(NodeSnapshot::leaseLeft).orElse(Duration.ZERO)));
    text.gauge(
        "matriarch_commits_failing_seconds",
        "How long commits have been failing on this primary, 0 if they succeed",
        seconds(snapshot.map(it -> it.view().writePath().failingFor()).orElse(Duration.ZERO)));
    value(
        "matriarch_members_heard",
        "Number of reachable members, including this member",
        it -> Optional.of((double) heard(it)));
    value(
        "matriarch_members_joined",
        "Number of reachable members in the same Pekko cluster, including this member",
        it -> Optional.of((double) joined(it)));
  }

  /** Adds the forecast of {@link LeaderLoss}: what would happen if the leader failed now. */
  private void addForecast() {
    var loss = snapshot.flatMap(NodeSnapshot::leaderLoss);
    var successor = loss.flatMap(LeaderLoss::successor);
    text.gauge(
        "matriarch_successor",
        "1 if a standby would be promoted if the leader failed now",
        successor.isPresent() ? 1 : 0);
    successor.ifPresent(it -> {
      text.head(
          "matriarch_successor_info",
          "The member that would be promoted if the leader failed now",
          "gauge");
      text.sample("matriarch_successor_info", Map.of("successor", it.value()), "1");
    });
    text.gauge(
        "matriarch_wal_at_risk_bytes",
        "Known amount of WAL that would be lost if the leader failed now, 0 in synchronous mode",
        loss.map(LeaderLoss::atRiskBytes).filter(it -> it < Long.MAX_VALUE).orElse(0L));
    flag(
        "matriarch_rehearsal_failed",
        "1 if the failover rehearsal of this standby fails",
        it -> it.view().self().rehearsal().flatMap(Rehearsal::failure).isPresent());
  }

  /** Adds the failovers that this member won, and the phases that occurred in the last one. */
  private void addFailovers() {
    var log = snapshot.map(it -> it.view().failovers()).orElse(FailoverLog.EMPTY);
    text.head(
        "matriarch_failovers_total",
        "Failovers and switchovers to this member since its agent started",
        "counter");
    text.sample("matriarch_failovers_total", Map.of(), Long.toString(log.count()));
    value(
        "matriarch_heartbeat_gap_max_seconds",
        "Longest gap between the leader's heartbeats in the last 5 to 10 minutes",
        it -> Optional.of(seconds(log.heartbeats().gaps().longest(it.now()))));
    value(
        "matriarch_voter_save_seconds",
        "Duration of the current or last write of the voter state file; 0 after 10 minutes",
        _ -> Optional.of(seconds(log.saveTime())));
    text.head(
        "matriarch_suspicions_cleared_total",
        "Number of times the leader was suspected to have failed but no failover followed",
        "counter");
    text.sample(
        "matriarch_suspicions_cleared_total", Map.of(), Long.toString(log.heartbeats().cleared()));
    if (log.last().isEmpty()) {
      return;
    }
    var last = log.last().getLast();
    text.head(
        "matriarch_failover_info",
        "Kind, members and cause of the last failover or switchover to this member",
        "gauge");
    text.sample("matriarch_failover_info", kindOf(last), "1");
    text.head(
        "matriarch_failover_phase_ms",
        "Duration of each phase of the last failover or switchover to this member",
        "gauge");
    last.phases()
        .forEach((phase, took) ->
            text.sample(
                "matriarch_failover_phase_ms",
                Map.of("phase", phase.text()),
                Long.toString(took.toMillis())));
  }

  /** The labels are the text of an alert. All agents give a failover to Patroni the same ones. */
  private void addFailoverAges(NodeSnapshot known) {
    var name = "matriarch_failover_age_seconds";
    var times = new LinkedHashMap<Map<String, String>, Duration>();
    known.view().failovers().last().reversed().stream()
        .filter(it -> !it.isPlanned() && it.phases().containsKey(FailoverPhase.PROMOTED))
        .filter(it -> !it.from().equals(Optional.of(it.to())))
        .findFirst()
        .ifPresent(it -> times.put(alertLabels(it), it.reachedAt()));
    known
        .view()
        .store()
        .flatMap(EtcdReport::patroniFailover)
        .ifPresent(it -> times.put(alertLabels(it), it.at()));
    if (!times.isEmpty()) {
      text.head(
          name,
          "Time since the last unplanned change of the leader to this member or to Patroni",
          "gauge");
    }
    times.forEach((labels, at) ->
        text.sample(name, labels, Long.toString(Math.max(0, known.now().minus(at).toSeconds()))));
  }

  private static Map<String, String> alertLabels(Failover it) {
    var labels = new LinkedHashMap<String, String>();
    labels.put("from", it.from().map(NodeId::value).orElse("unknown"));
    labels.put("to", it.to().value());
    labels.put("timeline", Integer.toString(it.timeline()));
    labels.put(
        "reason",
        DisplayText.cause(it.causeInBrief()) + it.evidence().map(" (%s)"::formatted).orElse(""));
    return labels;
  }

  private static Map<String, String> alertLabels(PatroniFailover it) {
    return new TreeMap<>(
        Map.of("from", it.from().value(), "to", it.to().value(), "reason", "Patroni took over"));
  }

  /** Each member reports for its own disk; only the leader judges the slots. */
  private void addSlots(NodeView view) {
    var retained = "matriarch_slot_retained_bytes";
    var own = view.detail().slots().stream().filter(it -> !it.temporary()).toList();
    if (!own.isEmpty()) {
      text.head(retained, "WAL that a replication slot retains on this member", "gauge");
    }
    own.forEach(it ->
        text.sample(
            retained,
            Map.of("slot", it.name()),
            Long.toString(SlotOverview.retainedBytes(it, view.self()))));
    var state = "matriarch_slot_state";
    var judged = view.holdsLease() ? SlotOverview.of(view).slots() : List.<SlotSummary>of();
    if (!judged.isEmpty()) {
      text.head(
          state,
          "Whether a replication slot would survive a failover; only on the leader",
          "gauge");
    }
    for (var slot : judged) {
      var more =
          new TreeMap<>(
              Map.of("slot", slot.name(), "state", slot.state().text(), "type", slot.type()));
      text.sample(state, more, "1");
    }
  }

  /** On every member with data, so that a failover does not interrupt an alert. */
  private void addRestoreTest(Optional<RestoreTestReport.Result> last) {
    text.gauge(
        "matriarch_restore_test_failed",
        "1 if the cluster's last restore test failed",
        last.flatMap(RestoreTestReport.Result::error).isPresent() ? 1 : 0);
    text.gauge(
        "matriarch_restore_test_last_success_timestamp_seconds",
        "End of the last restore test that passed in epoch seconds, 0 if none has",
        last.map(RestoreTestReport.Result::passedAt).orElse(0L));
  }

  private void addBackups(NodeView view) {
    var settings = view.settings().backup();
    if (settings.isPresent()
        && view.settings().standbyCluster().isEmpty()
        && view.self().postgres().isPresent()) {
      addRestoreTest(view.self().restoreTests().current());
    }
    var report = view.self().backup().filter(_ -> view.holdsLease());
    if (settings.isEmpty() || report.isEmpty()) {
      return;
    }
    var now = Instant.now().getEpochSecond();
    text.gauge(
        "matriarch_archive_failing_seconds",
        "How long the archiver has been unable to archive a WAL file, 0 if it works",
        report.get().archiver().map(it -> Math.max(0, now - it.since())).orElse(0L));
    text.gauge(
        "matriarch_backup_max_age_seconds",
        "The age at which the last good backup is overdue",
        seconds(settings.get().maxAge()));
    report
        .get()
        .repository()
        .ifPresent(it -> {
          text.gauge(
              "matriarch_backup_last_success_timestamp_seconds",
              "End of the last good backup in epoch seconds, 0 if none is known",
              it.last().map(BackupReport.Backup::finishedAt).orElse(0L));
          text.gauge(
              "matriarch_archive_hole",
              "1 if the WAL archive lacks a file that a recovery from the last good backup needs",
              it.hole().isPresent() ? 1 : 0);
          text.gauge(
              "matriarch_backup_repository_error",
              "1 if the backup repository cannot be read, or its stanza does not match the data",
              it.error().isPresent() ? 1 : 0);
        });
  }

  private void addCertificates(Map<String, Instant> certificates) {
    var name = "matriarch_certificate_expiry_timestamp_seconds";
    if (!certificates.isEmpty()) {
      text.head(
          name,
          "Earliest expiry time of the certificates in a loaded file, in epoch seconds",
          "gauge");
    }
    new TreeMap<>(certificates)
        .forEach((key, at) ->
            text.sample(name, Map.of("file", key), Long.toString(at.getEpochSecond())));
    Optional.ofNullable(certificates.get("restapi.certfile"))
        .ifPresent(it ->
            text.gauge(
                "patroni_restapi_certificate_expiry",
                "Expiry time of restapi.certfile, in epoch seconds",
                (double) it.getEpochSecond()));
  }

  private Map<String, String> kindOf(Failover it) {
    var kind = new LinkedHashMap<String, String>();
    kind.put("kind", it.kind());
    kind.put("from", it.from().map(NodeId::value).orElse(""));
    kind.put("to", it.to().value());
    kind.put("cause", it.causeInBrief());
    return kind;
  }

  private static long heard(NodeSnapshot snapshot) {
    return snapshot.view().members().keySet().stream()
        .filter(it -> snapshot.view().statusIfReachable(it).isPresent())
        .count();
  }

  /**
   * Counts the members in this agent's Pekko cluster. A restarted agent counts only after it has
   * rejoined.
   */
  private static long joined(NodeSnapshot snapshot) {
    var together = snapshot.view().self().transportPeers();
    return snapshot.view().members().values().stream()
        .filter(member -> together.contains(member.transport()))
        .count();
  }

  @SuppressWarnings("EnumOrdinal") // The ordinals are the published metric values.
  private static double stateNumber(PgState state) {
    return state.ordinal();
  }

  private static double seconds(Duration duration) {
    return duration.toMillis() / 1e3;
  }

  private static boolean hasRole(NodeSnapshot snapshot, PgRole role) {
    return snapshot.view().self().role() == role;
  }

  private static boolean isReplicating(NodeSnapshot snapshot, String state) {
    return snapshot.view().self().role().isStandby()
        && snapshot.running()
        && snapshot.view().self().replicationState().filter(state::equals).isPresent();
  }

  private void position(
      String name, String help, PgRole role, Function<MemberStatus, Optional<Lsn>> of) {
    var bytes =
        snapshot
            .filter(it ->
                it.running()
                    && (hasRole(it, role)
                        || (role.isStandby() && hasRole(it, PgRole.STANDBY_LEADER))))
            .flatMap(it -> of.apply(it.view().self()))
            .map(Lsn::bytes);
    text.head(name, help, "counter");
    text.sample(name, Map.of(), Long.toUnsignedString(bytes.orElse(0L)));
  }

  private void flag(String name, String help, Predicate<NodeSnapshot> condition) {
    text.gauge(name, help, snapshot.filter(condition).isPresent() ? 1 : 0);
  }

  private void value(String name, String help, Function<NodeSnapshot, Optional<Double>> of) {
    text.gauge(name, help, snapshot.flatMap(of).orElse(0.0));
  }
}
