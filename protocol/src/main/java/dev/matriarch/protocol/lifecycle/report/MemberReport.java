package dev.matriarch.protocol.lifecycle.report;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.election.state.Confirmed;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.formation.FormationView;
import dev.matriarch.protocol.lifecycle.health.CureRules;
import dev.matriarch.protocol.lifecycle.health.LoginRules;
import dev.matriarch.protocol.lifecycle.health.ReachRules;
import dev.matriarch.protocol.lifecycle.health.WriteRules;
import dev.matriarch.protocol.lifecycle.standby.AheadRules;
import dev.matriarch.protocol.lifecycle.standby.FeedRules;
import dev.matriarch.protocol.lifecycle.standby.RebuildRules;
import dev.matriarch.protocol.lifecycle.standby.StallRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.PinnedData;
import dev.matriarch.protocol.lifecycle.state.Reported;
import dev.matriarch.protocol.lifecycle.state.request.SwitchoverOrder;
import dev.matriarch.protocol.lifecycle.sync.ForeignStandbyRules;
import dev.matriarch.protocol.lifecycle.sync.SlotRules;
import dev.matriarch.protocol.lifecycle.turn.GatedEffects;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.postgres.WalSource;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.PrimaryDuties;
import dev.matriarch.protocol.status.Procedure;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.backup.ArchiveRepair;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.status.failover.Warmth;
import dev.matriarch.protocol.status.server.DiskSpace;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.protocol.status.text.DisplayText;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** What this member reports about itself to the other members and to operators. */
public final class MemberReport {

  private MemberReport() {}

  /**
   * The parts of a {@link MemberStatus} that the node machine does not know.
   *
   * @param copied the progress of a clone or rewind
   */
  public record Agent(
      String version,
      String apiUrl,
      Optional<Endpoint> postgres,
      FormationView.ActorSystemInstance actorSystem,
      boolean ready,
      Rebuilding.Amount copied,
      Optional<Map<String, Object>> scheduledRestart,
      Optional<Rehearsal> rehearsal,
      Optional<String> replacedAlive,
      List<Condition> conditions,
      Optional<ArchiveBacklog> archiveBacklog,
      Optional<BackupReport> backup,
      Optional<String> serverLog,
      Optional<Warmth> warmth,
      Optional<ArchiveRepair> archiveRepair,
      List<DiskSpace> disks) {}

  public static MemberStatus of(NodeState node, Agent agent, Duration now) {
    var status = node.postgres().status();
    var standby = node.postgres().standby();
    var replaying =
        node.postgres()
            .seen()
            .flatMap(
                it -> it instanceof Observation.Seen.Promoting(var backlog) ? backlog : standby)
            // A position beyond the leader's would be shown as no lag.
            .filter(_ -> node.postgres().ahead().isEmpty());
    var primary = node.postgres().primary();
    var pending = status.map(InstanceStatus::pendingRestart).filter(it -> !it.isEmpty());
    var conditions = conditions(node, agent, now);
    return MemberStatus.builder(node.self())
        .version(agent.version())
        .apiUrl(agent.apiUrl())
        .postgres(agent.postgres())
        .state(node.reported().state())
        .role(node.reported().role())
        .rebuilding(node.work().rebuilding().map(it -> it.with(agent.copied())))
        .timeline(
            primary
                .map(InstanceStatus.Primary::timeline)
                .or(() -> standby.map(InstanceStatus.Standby::timeline)))
        .location(primary.map(InstanceStatus.Primary::flushed))
        .received(replaying.map(it -> it.position().lsn()).filter(it -> !it.equals(Lsn.ZERO)))
        .replayed(replaying.flatMap(InstanceStatus.Standby::replayed))
        .replicationState(standby.flatMap(it -> replicationState(node, it)))
        .systemIdentifier(
            status
                .map(InstanceStatus::systemIdentifier)
                .or(() ->
                    node.data()
                        .systemIdentifier()
                        .filter(_ ->
                            node.reported().state() == PgState.STARTING
                                || node.isForeign(node.instance(now)))))
        .cluster(node.record().flatMap(ClusterRecord::systemIdentifier))
        .serverVersion(status.map(InstanceStatus::serverVersion))
        .tags(node.effectiveTags())
        .pendingRestart(pending.isPresent())
        .paused(node.dynamic().pause())
        .ready(agent.ready())
        .transport(agent.actorSystem().id())
        .transportPeers(agent.actorSystem().joinedWith())
        .incarnation(node.reported().local().flatMap(it -> it.replication().incarnation()))
        .ability(Optional.of(ability(node, now)))
        .trouble(
            WriteRules.status(node, now)
                .trouble()
                .or(node.postgres()::ahead)
                .or(() -> StallRules.trouble(node, trouble(node), now)))
        .upstream(
            node.instance(now) instanceof Instance.Standby it
                ? it.source()
                    .map(WalSource::node)
                    .filter(source -> !receivesFromOther(node, source))
                : Optional.empty())
        .earlyFollowers(node.reported().earlyFollowers())
        .leaderEnd(standby.flatMap(it -> leaderEnd(node, it)))
        .pendingParameters(pending)
        .scheduledRestart(agent.scheduledRestart())
        .rehearsal(agent.rehearsal())
        .replacedAlive(agent.replacedAlive())
        .problems(
            Optional.of(
                    conditions.stream()
                        .filter(it -> it.severity() != Severity.NOTE)
                        .map(Condition::textWithAdvice)
                        .toList())
                .filter(it -> !it.isEmpty()))
        .archiveBacklog(primary.flatMap(_ -> agent.archiveBacklog()))
        .backup(agent.backup())
        .slots(SlotRules.report(node))
        .hold(node.publishedHold())
        .poolers(Optional.of(node.clients().poolers()).filter(it -> !it.isEmpty()))
        .procedure(node.replacement().procedure().map(Procedure::command))
        .conditions(Optional.of(conditions))
        .serverLog(agent.serverLog())
        .warmth(agent.warmth())
        .archiveRepair(agent.archiveRepair())
        .disks(Optional.of(agent.disks().stream().map(DiskSpace::rounded).toList()))
        .build();
  }

  private static List<Condition> conditions(NodeState node, Agent agent, Duration now) {
    return Stream.of(
            agent.conditions().stream(),
            node.failures().conditions(),
            GatedEffects.condition(node, now).stream(),
            AheadRules.condition(node).stream(),
            LoginRules.condition(node).stream(),
            ReachRules.condition(node, now).stream(),
            CureRules.condition(node).stream(),
            RebuildRules.condition(node).stream(),
            node.switchover().flatMap(it -> it.note(now)).stream(),
            FeedRules.problem(node).map(ConditionCode.UPSTREAM_UNUSABLE::of).stream(),
            new PinnedData(node).condition().stream(),
            WriteRules.diskProblem(node).map(ConditionCode.DISK_FULL::of).stream(),
            DutyRules.problems(node),
            ForeignStandbyRules.conditions(node, now),
            SlotRules.conditions(node))
        .flatMap(it -> it)
        .map(it -> it.withText(DisplayText.shortened(it.text())))
        .toList();
  }

  private static Optional<String> replicationState(NodeState node, InstanceStatus.Standby standby) {
    if (standby.isStreaming()) {
      return Optional.of("streaming");
    }
    if (standby.replayDelayed() && (node.readings().tags().isDelayed() || node.followsSource())) {
      return Optional.of(MemberStatus.WAITING);
    }
    return Optional.of(MemberStatus.FROM_ARCHIVE).filter(_ -> node.receivesOnlyFromArchive());
  }

  /** What speaks against this node as the leader, as far as other members cannot see it. */
  public static Ability ability(NodeState node, Duration now) {
    var instance = node.instance(now);
    var hindrances = EnumSet.noneOf(Hindrance.class);
    if (node.stop().asked() || node.postgres().shuttingDownSince().isPresent()) {
      hindrances.add(Hindrance.STOPPING);
    }
    if (node.work().rebuildsData()) {
      hindrances.add(Hindrance.REBUILDING);
    } else if (instance instanceof Instance.Unusable) {
      hindrances.add(Hindrance.UNREADABLE);
    } else if (instance instanceof Instance.Stopped
        || instance instanceof Instance.Killed
        || instance instanceof Instance.Starting
        || (instance instanceof Instance.Unobserved
            && node.reported().local().flatMap(LocalPostgres::hasData).isEmpty())) {
      hindrances.add(Hindrance.UNKNOWN_POSITION);
    }
    if (node.eligibility().isBackingOff(now)) {
      hindrances.add(Hindrance.CRASHED);
    }
    if (node.lease() instanceof LeaseView.Mute) {
      hindrances.add(Hindrance.MUTE);
    }
    var duties = DutyRules.of(node);
    return new Ability(
        hindrances,
        node.orders().fenceFor().map(Ballot::toString),
        node.writes().disk().hasAmpleSpace(),
        ElectionReport.obstacle(node, now).or(duties::collationFault).or(node.yielding()::outage),
        Optional.of(duties).filter(it -> !it.equals(PrimaryDuties.NONE)),
        node.election().view().store(),
        Optional.of(DynamicSettings.VERSION),
        LoginRules.access(node, now),
        node.yielding().outage(),
        confirmed(node));
  }

  /** A leader omits what a standby has, whose own report is older and would seem to lack it. */
  private static Optional<Position> confirmed(NodeState node) {
    return node.election()
        .view()
        .confirmed()
        .filter(it -> node.record().filter(it::isRequiredBy).isPresent())
        .map(Confirmed::position)
        .filter(it -> !node.holdsLease() || isOnNoStandby(node, it.lsn()));
  }

  /** The WAL sender of a standby that was reverted may remain, with the old position. */
  private static boolean isOnNoStandby(NodeState leader, Lsn position) {
    var members = leader.members();
    return leader.postgres().primary().isPresent()
        && members.confirmed(leader.postgres().status()).entrySet().stream()
            .filter(it -> members.of(it.getKey()).filter(MemberStatus::streams).isPresent())
            .allMatch(it -> it.getValue().compareTo(position) < 0);
  }

  /** Why the server is down, or why the standby does not stream. */
  private static Optional<String> trouble(NodeState node) {
    return node.postgres()
        .observed()
        .flatMap(it ->
            switch (it.seen()) {
              case Observation.Seen.Up _ ->
                  node.postgres()
                      .standby()
                      .filter(standby -> !standby.isStreaming())
                      .flatMap(_ -> node.rejoining().obstacle());
              case Observation.Seen.Unusable(var reason, _) -> Optional.of(reason);
              default -> node.failures().last();
            })
        // Nothing is observed for a moment after each attempt.
        .or(() ->
            node.failures()
                .last()
                .or(node.rejoining()::obstacle)
                .filter(_ ->
                    node.postgres().observed().isEmpty() && node.rejoining().stall().isPresent()));
  }

  /** For a moment after a reload, the WAL receiver is still that of the previous upstream. */
  private static boolean receivesFromOther(NodeState node, NodeId upstream) {
    var addresses = node.members().addresses();
    return node.postgres()
        .standby()
        .flatMap(InstanceStatus.Standby::walReceiver)
        .flatMap(InstanceStatus.WalReceiver::sender)
        .filter(it -> addresses.containsValue(it) && !it.equals(addresses.get(upstream)))
        .isPresent();
  }

  /** As the leader's agent or server reported it before the standby was observed. */
  private static Optional<Lsn> leaderEnd(NodeState node, InstanceStatus.Standby standby) {
    var streamed =
        standby
            .walReceiver()
            .filter(_ -> standby.isStreaming())
            .flatMap(InstanceStatus.WalReceiver::latestEnd);
    var told = node.leader().flatMap(node.members()::endOf);
    return told.filter(it -> streamed.isEmpty() || it.compareTo(streamed.get()) > 0)
        .or(() -> streamed);
  }

  /** The state and role to report after a decision. An unobserved server keeps the last ones. */
  public static Reported next(NodeState node, Duration now) {
    var before = node.reported();
    var instance = node.instance(now);
    var followers =
        node.holdsLease()
            ? node.handover().flatMap(SwitchoverOrder::standbys)
            : before
                .earlyFollowers()
                .filter(
                    _ -> node.leaderStatus().filter(it -> it.role() == PgRole.PRIMARY).isEmpty());
    var state =
        node.work()
            .busy()
            .flatMap(Operation::state)
            .or(() ->
                node.postgres()
                    .seen()
                    .filter(Observation.Seen.Starting.class::isInstance)
                    .filter(_ -> instance instanceof Instance.Standby)
                    .map(_ -> PgState.STARTING))
            .orElseGet(() -> state(instance, before.state()));
    var role = role(instance, before.role());
    if (role.isStandby()) {
      var leads =
          node.ownSource().isPresent()
              && !(instance instanceof Instance.Promoting)
              && (node.followsSource() || isOnTimeline(node));
      role = leads ? PgRole.STANDBY_LEADER : PgRole.REPLICA;
    }
    return new Reported(before.local(), state, role, followers);
  }

  private static boolean isOnTimeline(NodeState node) {
    return node.postgres().standby().filter(it -> it.timeline() == node.timeline()).isPresent();
  }

  private static PgState state(Instance instance, PgState last) {
    return switch (instance) {
      case Instance.Absent _, Instance.Empty _, Instance.Unusable _ -> PgState.STOPPED;
      case Instance.Stopped(_, _, var how) ->
          how == Instance.Shutdown.PRIMARY_UNCLEAN ? PgState.CRASHED : PgState.STOPPED;
      case Instance.Killed _ -> PgState.STOP_FAILED;
      case Instance.Starting _ -> PgState.STARTING;
      case Instance.Unobserved _ -> last;
      case Instance.Promoting _, Instance.Primary _, Instance.Standby _, Instance.Unresponsive _ ->
          PgState.RUNNING;
    };
  }

  private static PgRole role(Instance instance, PgRole last) {
    return switch (instance) {
      case Instance.Absent _, Instance.Empty _ -> PgRole.UNINITIALIZED;
      case Instance.Primary _, Instance.Unresponsive _, Instance.Starting _ ->
          instance.runsAsPrimary() ? PgRole.PRIMARY : PgRole.REPLICA;
      case Instance.Stopped(_, _, var how) ->
          how == Instance.Shutdown.STANDBY ? PgRole.REPLICA : PgRole.DEMOTED;
      case Instance.Promoting _, Instance.Standby _, Instance.Unusable _ -> PgRole.REPLICA;
      case Instance.Killed _ -> last == PgRole.PRIMARY ? PgRole.DEMOTED : last;
      case Instance.Unobserved _ -> last;
    };
  }
}
