package dev.matriarch.actors.server;

import dev.matriarch.actors.event.Event;
import dev.matriarch.actors.journal.ConditionLog;
import dev.matriarch.actors.leadership.Membership;
import dev.matriarch.actors.upkeep.AgentVolumeWatch;
import dev.matriarch.config.dynamic.EffectiveTags;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.explain.ClusterConditions;
import dev.matriarch.protocol.explain.Explanation;
import dev.matriarch.protocol.formation.FormationView;
import dev.matriarch.protocol.lifecycle.health.BlockedCommits;
import dev.matriarch.protocol.lifecycle.health.LoginRules;
import dev.matriarch.protocol.lifecycle.health.WriteRules;
import dev.matriarch.protocol.lifecycle.report.MemberReport;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.stop.PlannedStopRules;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.operator.request.ScheduledRestart;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.ReplicationRow;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.slot.ArchiveRetention;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.PrimaryContact;
import dev.matriarch.protocol.status.Silence;
import dev.matriarch.protocol.status.etcd.EtcdReport;
import dev.matriarch.protocol.status.failover.FailoverLog;
import dev.matriarch.protocol.status.failover.Warmth;
import dev.matriarch.protocol.status.server.Service;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoField;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Publishes the node's state to the other members and to the REST API. */
public final class StatusPublisher {
  private static final DateTimeFormatter TIMESTAMP =
      new DateTimeFormatterBuilder()
          .appendPattern("uuuu-MM-dd HH:mm:ss")
          .appendFraction(ChronoField.NANO_OF_SECOND, 6, 6, true)
          .appendOffset("+HH:MM", "+00:00")
          .toFormatter()
          .withZone(ZoneOffset.UTC);

  /** Decisions are much more frequent during a failover. */
  private static final Duration JUDGE_EVERY = Duration.ofSeconds(1);

  private final Supplier<AgentSettings> settings;
  private final String version;
  private final Supplier<FormationView.ActorSystemInstance> life;
  private final Membership members;
  private final Latest<SortedMap<NodeId, Silence>> silent;
  private final Latest<Optional<EtcdReport>> store;
  private final Latest<Optional<NodeView>> published;
  private final Latest<Optional<ScheduledRestart>> scheduled;
  private final Problems problems = new Problems();
  private final PrimaryWatch primary = new PrimaryWatch(problems);
  private final AgentVolumeWatch volume = new AgentVolumeWatch(problems);
  private final Problems ofProcess;
  private final Consumer<Event> events;
  private final Latest<Optional<Warmth>> warmth = new Latest<>(Optional.empty());
  private final ConditionLog conditions = new ConditionLog();
  private Map<Condition.Key, Long> since = Map.of();
  private Duration judgeAt = Duration.ZERO;
  private Optional<MemberStatus> toldMembers = Optional.empty();
  private Optional<Duration> silence = Optional.empty();
  private Optional<Instant> lastQuorum = Optional.empty();

  public StatusPublisher(
      Supplier<AgentSettings> settings,
      String version,
      Supplier<FormationView.ActorSystemInstance> life,
      Membership members,
      Latest<SortedMap<NodeId, Silence>> silent,
      Latest<Optional<EtcdReport>> store,
      Latest<Optional<NodeView>> published,
      Latest<Optional<ScheduledRestart>> scheduled,
      Problems ofProcess,
      Consumer<Event> events) {
    this.settings = settings;
    this.version = version;
    this.life = life;
    this.members = members;
    this.silent = silent;
    this.store = store;
    this.published = published;
    this.scheduled = scheduled;
    this.ofProcess = ofProcess;
    this.events = events;
  }

  /** For the events of background work; any thread may call it. */
  public Consumer<Event> events() {
    return events;
  }

  public Problems problems() {
    return problems;
  }

  public Latest<Optional<Warmth>> warmth() {
    return warmth;
  }

  public ConditionLog conditions() {
    return conditions;
  }

  public Tags tags(DynamicSettings dynamic) {
    return EffectiveTags.of(settings.get(), dynamic).tags();
  }

  public Optional<String> storeFailure() {
    return store.get().flatMap(EtcdReport::failure);
  }

  /** What the REST API answers from. */
  public Optional<NodeView> shown() {
    return published.get();
  }

  public void renewed(NodeState node) {
    published.set(published.get().map(it -> it.withLeaseUntil(leaseUntil(node))));
  }

  public NodeView show(
      NodeState node,
      LocalServer.Upkeep upkeep,
      FailoverLog failovers,
      Decision decision,
      Duration now) {
    var agent = settings.get();
    volume.look(agent, now);
    problems.report(
        "threads",
        BackgroundTask.threadShortage()
            .map(it ->
                ConditionCode.TASK_FAILING
                    .of("could not start a thread: " + it)
                    .advise("Raise TasksMax or the container's process limit, or free memory")));
    var details =
        new MemberReport.Agent(
            version,
            agent.restApi().url(),
            agent.postgresql().map(it -> it.connectAddress()),
            life.get(),
            upkeep.ready(),
            upkeep.copied(),
            scheduled.get().map(ScheduledRestart::json),
            upkeep.rehearsal(),
            failovers.heartbeats().replacedAlive(),
            Stream.of(
                    problems.all().stream(),
                    ofProcess.all().stream(),
                    BlockedCommits.of(node, now).stream(),
                    EffectiveTags.of(agent, node.dynamic())
                        .problem()
                        .map(ConditionCode.CONFIGURATION_PROBLEM::of)
                        .stream(),
                    node
                        .election()
                        .view()
                        .diskProblem()
                        .map(ConditionCode.VOTER_DISK_SLOW::of)
                        .stream())
                .flatMap(it -> it)
                .toList(),
            upkeep.archiveBacklog(),
            upkeep.backup(),
            upkeep.files().serverLog(),
            warmth.get(),
            upkeep.archiveRepair(),
            upkeep.files().disks());
    var status = MemberReport.of(node, details, now);
    if (!toldMembers.equals(Optional.of(status))) {
      toldMembers = Optional.of(status);
      members.publish(status);
    }
    var dynamic = node.dynamic();
    if (!silence.equals(Optional.of(dynamic.ttl()))) {
      silence = Optional.of(dynamic.ttl());
      members.forgetAfter(dynamic.ttl());
    }
    if (node.leader().isPresent()) {
      lastQuorum = Optional.of(Instant.now());
    }
    var all = new TreeMap<>(node.members().all());
    all.put(agent.name(), status);
    var contact =
        published.get().map(it -> primary.look(it, now)).orElse(PrimaryContact.History.NONE);
    var view =
        new NodeView(
            agent.scope(),
            status,
            detail(node)
                .with(
                    LoginRules.service(node, now),
                    contact,
                    PlannedStopRules.drains(node),
                    upkeep.periodsAlone()),
            node.holdsLease(),
            leaseUntil(node),
            node.leader(),
            node.election().view().lastLeaderPosition(),
            Collections.unmodifiableSortedMap(all),
            silent.get(),
            List.<NodeId>copyOf(agent.cluster().members().keySet()),
            node.record(),
            lastQuorum,
            dynamic,
            now.plus(dynamic.loopWait()),
            decision.text(),
            WriteRules.status(node, now),
            failovers,
            store.get(),
            since,
            upkeep.files().disks());
    published.set(Optional.of(view));
    if (now.compareTo(judgeAt) >= 0) {
      judgeAt = now.plus(JUDGE_EVERY);
      var limits =
          new Explanation.Limits(dynamic.maximumLagOnFailoverBytes(), dynamic.synchronous());
      since = conditions.look(view, ClusterConditions.of(view, limits, now), now, Instant.now());
    }
    return view;
  }

  private static Duration leaseUntil(NodeState node) {
    return node.lease() instanceof LeaseView.Mine mine ? mine.until() : Duration.ZERO;
  }

  private static InstanceDetail detail(NodeState node) {
    var standby = node.postgres().standby();
    var replayedAt = standby.flatMap(InstanceStatus.Standby::replayedAt);
    // As reported to the election, so that it is the position that was measured behind the fence.
    var fencedAt =
        node.reported()
            .local()
            .filter(it -> it.replication().fencedFor().isPresent())
            .flatMap(LocalPostgres::position);
    return node.postgres()
        .status()
        .map(status ->
            new InstanceDetail(
                Optional.of(TIMESTAMP.format(status.startedAt())),
                Optional.of(seconds(status.startedAt())),
                replayedAt.map(TIMESTAMP::format),
                replayedAt.map(StatusPublisher::seconds),
                standby.filter(InstanceStatus.Standby::replayPaused).isPresent(),
                status.walSenders().stream().map(StatusPublisher::row).toList(),
                ArchiveRetention.otherSlots(status.slots()),
                fencedAt,
                node.tasks().restarting(),
                Service.AS_OBSERVED,
                PrimaryContact.History.NONE,
                false,
                0))
        .orElse(
            node.tasks().restarting()
                ? InstanceDetail.RESTARTING
                : InstanceDetail.withoutSession(
                    fencedAt.filter(_ ->
                        node.data().measured().isPresent()
                            && node.data()
                                .systemIdentifier()
                                .equals(node.record().flatMap(ClusterRecord::systemIdentifier)))));
  }

  private static ReplicationRow row(InstanceStatus.WalSender sender) {
    return new ReplicationRow(
        sender.user(),
        sender.applicationName(),
        sender.clientAddress(),
        sender.state(),
        sender.syncState(),
        sender.syncPriority(),
        sender.flushed());
  }

  private static double seconds(Instant instant) {
    return instant.getEpochSecond() + instant.getNano() / 1e9;
  }
}
