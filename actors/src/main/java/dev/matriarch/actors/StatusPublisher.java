package dev.matriarch.actors;

import dev.matriarch.actors.postgres.Observation;
import dev.matriarch.actors.postgres.Observation.Seen;
import dev.matriarch.actors.postgres.os.Latest;
import dev.matriarch.actors.state.ElectionReport;
import dev.matriarch.actors.state.NodeState;
import dev.matriarch.actors.state.SwitchoverOrder;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.formation.FormationView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.operator.request.ScheduledRestart;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.postgres.ReplicationRow;
import dev.matriarch.protocol.postgres.WalSource;
import dev.matriarch.protocol.status.EarlyFollowers;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Rehearsal;
import dev.matriarch.protocol.status.Silence;
import dev.matriarch.protocol.status.StoreReport;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoField;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * What others get to see of the supervisor's knowledge: the election, the other members, and the
 * REST API. Each is told only when it changes.
 */
final class StatusPublisher {
  private static final DateTimeFormatter TIMESTAMP =
      new DateTimeFormatterBuilder()
          .appendPattern("uuuu-MM-dd HH:mm:ss")
          .appendFraction(ChronoField.NANO_OF_SECOND, 6, 6, true)
          .appendOffset("+HH:MM", "+00:00")
          .toFormatter()
          .withZone(ZoneOffset.UTC);

  /** Settings of a cluster that only an agent of Patroni can lead. */
  private static final Set<String> ALIEN = Set.of("slots", "standby_cluster");

  private final Supplier<AgentSettings> settings;
  private final String version;
  private final Supplier<FormationView.Life> life;
  private final ActorRef<Election.Command> election;
  private final ActorRef<Members.Command> members;
  private final Latest<SortedMap<NodeId, Silence>> silent;
  private final Latest<Optional<StoreReport>> store;
  private final Latest<Optional<NodeView>> published;
  private final Latest<Optional<ScheduledRestart>> scheduled;
  private Optional<LocalPostgres> toldElection = Optional.empty();
  private Optional<MemberStatus> toldMembers = Optional.empty();
  private Optional<Duration> silence = Optional.empty();
  private Optional<Instant> lastQuorum = Optional.empty();
  private PgState lastState = PgState.STOPPED;
  private PgRole lastRole = PgRole.UNINITIALIZED;
  private Optional<EarlyFollowers> earlyFollowers = Optional.empty();

  StatusPublisher(
      Supplier<AgentSettings> settings,
      String version,
      Supplier<FormationView.Life> life,
      ActorRef<Election.Command> election,
      ActorRef<Members.Command> members,
      Latest<SortedMap<NodeId, Silence>> silent,
      Latest<Optional<StoreReport>> store,
      Latest<Optional<NodeView>> published,
      Latest<Optional<ScheduledRestart>> scheduled) {
    this.settings = settings;
    this.version = version;
    this.life = life;
    this.election = election;
    this.members = members;
    this.silent = silent;
    this.store = store;
    this.published = published;
    this.scheduled = scheduled;
  }

  // --- for the election
  // ---------------------------------------------------------------------------

  void local(NodeState knowledge, Duration now) {
    var local =
        ElectionReport.of(
            knowledge, tags(knowledge), toldElection.orElse(LocalPostgres.NOTHING), now);
    if (!toldElection.equals(Optional.of(local))) {
      toldElection = Optional.of(local);
      election.tell(new Election.Tell(local));
    }
  }

  private Tags tags(NodeState knowledge) {
    var own = settings.get().tags();
    if (knowledge.isInMaintenance()) {
      return own.inMaintenance();
    }
    return unsupportedSetting(knowledge).map(own::asBystander).orElse(own);
  }

  /**
   * Where a store keeps the lease, this agent neither leads a cluster that asks for what it does
   * not do there, nor is it waited for.
   */
  private static Optional<String> unsupportedSetting(NodeState knowledge) {
    return knowledge
        .election()
        .lease()
        .known()
        .filter(it -> !it.isElected())
        .flatMap(it -> ALIEN.stream().filter(it.config()::containsKey).sorted().findFirst());
  }

  // --- for the others and the REST API
  // ------------------------------------------------------------

  void show(
      NodeState knowledge,
      boolean ready,
      Optional<Rehearsal> rehearsal,
      Decision decision,
      Duration now) {
    lastState = state(knowledge, now);
    lastRole = role(knowledge, now);
    rememberEarlyFollowers(knowledge);
    var status = status(knowledge, ready, rehearsal, now);
    if (!toldMembers.equals(Optional.of(status))) {
      toldMembers = Optional.of(status);
      members.tell(new Members.Publish(status));
    }
    var dynamic = knowledge.dynamic();
    if (!silence.equals(Optional.of(dynamic.ttl()))) {
      silence = Optional.of(dynamic.ttl());
      members.tell(new Members.Remember(dynamic.ttl()));
    }
    if (knowledge.leader().isPresent()) {
      lastQuorum = Optional.of(Instant.now());
    }
    var agent = settings.get();
    var all = new TreeMap<>(knowledge.members().all());
    all.put(agent.name(), status);
    published.set(
        Optional.of(
            new NodeView(
                agent.scope(),
                status,
                detail(knowledge),
                knowledge.election().lease() instanceof LeaseView.Mine,
                knowledge.election().lease() instanceof LeaseView.Mine(_, var until, _)
                    ? until
                    : Duration.ZERO,
                knowledge.leader(),
                knowledge.election().lost(),
                Collections.unmodifiableSortedMap(all),
                silent.get(),
                List.<NodeId>copyOf(agent.cluster().members().keySet()),
                knowledge.election().lease().known(),
                lastQuorum,
                dynamic,
                now.plus(dynamic.loopWait()),
                decision.text(),
                knowledge.writes().status(),
                knowledge.failovers().log(),
                store.get())));
  }

  /** What the REST API answers from. */
  Optional<NodeView> shown() {
    return published.get();
  }

  private MemberStatus status(
      NodeState knowledge, boolean ready, Optional<Rehearsal> rehearsal, Duration now) {
    var up = up(knowledge);
    var standby =
        up.map(InstanceStatus::role)
            .flatMap(it ->
                it instanceof InstanceStatus.Standby standing
                    ? Optional.of(standing)
                    : Optional.empty());
    var primary =
        up.map(InstanceStatus::role)
            .flatMap(it ->
                it instanceof InstanceStatus.Primary leading
                    ? Optional.of(leading)
                    : Optional.empty());
    var replayed = standby.flatMap(InstanceStatus.Standby::replayed);
    var alive = life.get();
    var agent = settings.get();
    return new MemberStatus(
        agent.name(),
        version,
        agent.restApi().url(),
        agent.postgresql().map(it -> it.connectAddress()),
        lastState,
        lastRole,
        knowledge.work().rebuilding(),
        primary
            .map(InstanceStatus.Primary::timeline)
            .or(() -> standby.map(InstanceStatus.Standby::timeline)),
        primary.map(InstanceStatus.Primary::flushed),
        standby.map(it -> it.position().lsn()).filter(it -> !it.equals(Lsn.ZERO)),
        replayed,
        standby.filter(InstanceStatus.Standby::isStreaming).map(_ -> "streaming"),
        up.map(InstanceStatus::systemIdentifier),
        knowledge.election().lease().known().flatMap(it -> it.systemIdentifier()),
        up.map(InstanceStatus::serverVersion),
        tags(knowledge),
        up.filter(it -> !it.pendingRestart().isEmpty()).isPresent(),
        knowledge.dynamic().pause(),
        ready,
        alive.id(),
        alive.joinedWith(),
        toldElection.flatMap(it -> it.replication().incarnation()),
        Optional.of(ElectionReport.ability(knowledge, now)),
        trouble(knowledge, up, standby),
        source(knowledge, now),
        earlyFollowers,
        standby.flatMap(it -> leaderEnd(knowledge, it)),
        up.map(InstanceStatus::pendingRestart).filter(it -> !it.isEmpty()),
        scheduled.get().map(ScheduledRestart::json),
        rehearsal,
        knowledge.failovers().log().heartbeats().replacedAlive(),
        Optional.of(knowledge.problems().all()).filter(it -> !it.isEmpty()),
        primary.flatMap(_ -> knowledge.archiveBacklog()));
  }

  /**
   * Of the commits of a primary, of a standby that does not stream, or of a server that is down.
   */
  private static Optional<String> trouble(
      NodeState knowledge, Optional<InstanceStatus> up, Optional<InstanceStatus.Standby> standby) {
    return knowledge
        .writes()
        .status()
        .trouble()
        .or(() ->
            up.isEmpty()
                ? whyDown(knowledge)
                : standby
                    .filter(it -> !it.isStreaming())
                    .flatMap(_ -> knowledge.work().obstacle()));
  }

  private static Optional<String> whyDown(NodeState knowledge) {
    return knowledge
        .postgres()
        .observed()
        .flatMap(it ->
            it.seen() instanceof Seen.Unusable(var reason)
                ? Optional.of(reason)
                : knowledge.work().failure());
  }

  /** As the leader's agent or its PostgreSQL told before the standby was looked at. */
  private static Optional<Lsn> leaderEnd(NodeState knowledge, InstanceStatus.Standby standby) {
    var streamed =
        standby
            .walReceiver()
            .filter(_ -> standby.isStreaming())
            .flatMap(InstanceStatus.WalReceiver::latestEnd);
    return Stream.of(knowledge.leader().flatMap(knowledge.members()::endOf), streamed)
        .flatMap(Optional::stream)
        .max(Lsn::compareTo);
  }

  /** Who has let the lease go says it on: others may hear that before they hear who leads. */
  private void rememberEarlyFollowers(NodeState knowledge) {
    if (knowledge.election().lease() instanceof LeaseView.Mine) {
      earlyFollowers = knowledge.tasks().handover().flatMap(SwitchoverOrder::standbys);
    } else if (knowledge.leaderStatus().filter(it -> it.role() == PgRole.PRIMARY).isPresent()) {
      earlyFollowers = Optional.empty();
    }
  }

  private static Optional<NodeId> source(NodeState knowledge, Duration now) {
    return knowledge.instance(now) instanceof Instance.Standby standby
        ? standby.source().map(WalSource::node)
        : Optional.empty();
  }

  private static Optional<InstanceStatus> up(NodeState knowledge) {
    return knowledge
        .postgres()
        .observed()
        .map(Observation::seen)
        .flatMap(
            it -> it instanceof Seen.Up(var status, _) ? Optional.of(status) : Optional.empty());
  }

  /** A server accepts connections; the others need not wait until it was looked at. */
  void started() {
    lastState = PgState.RUNNING;
  }

  /** The own lease lasts longer; nothing else has changed. */
  void renewed(NodeState knowledge) {
    if (knowledge.election().lease() instanceof LeaseView.Mine(_, var until, _)) {
      published.set(published.get().map(it -> it.withLeaseUntil(until)));
    }
  }

  private PgState state(NodeState knowledge, Duration now) {
    return knowledge
        .work()
        .busy()
        .flatMap(Operation::state)
        .orElseGet(() -> state(knowledge.instance(now)));
  }

  private PgState state(Instance instance) {
    return switch (instance) {
      case Instance.Absent _, Instance.Empty _, Instance.Unusable _ -> PgState.STOPPED;
      case Instance.Stopped(_, _, var shutdown) ->
          shutdown == Instance.Shutdown.PRIMARY_UNCLEAN ? PgState.CRASHED : PgState.STOPPED;
      case Instance.Killed _ -> PgState.STOP_FAILED;
      case Instance.Starting _ -> PgState.STARTING;
      case Instance.Unseen _ -> lastState;
      case Instance.Promoting _, Instance.Primary _, Instance.Standby _, Instance.Silent _ ->
          PgState.RUNNING;
    };
  }

  private PgRole role(NodeState knowledge, Duration now) {
    return switch (knowledge.instance(now)) {
      case Instance.Absent _, Instance.Empty _ -> PgRole.UNINITIALIZED;
      case Instance.Primary _ -> PgRole.PRIMARY;
      case Instance.Silent(_, var primary, _) -> primary ? PgRole.PRIMARY : PgRole.REPLICA;
      case Instance.Starting(_, var asPrimary) -> asPrimary ? PgRole.PRIMARY : PgRole.REPLICA;
      case Instance.Stopped(_, _, var shutdown) ->
          shutdown == Instance.Shutdown.STANDBY ? PgRole.REPLICA : PgRole.DEMOTED;
      case Instance.Promoting _, Instance.Standby _, Instance.Unusable _ -> PgRole.REPLICA;
      case Instance.Killed _ -> lastRole == PgRole.PRIMARY ? PgRole.DEMOTED : lastRole;
      case Instance.Unseen _ -> lastRole;
    };
  }

  private InstanceDetail detail(NodeState knowledge) {
    return up(knowledge)
        .map(status -> {
          var standby =
              status.role() instanceof InstanceStatus.Standby standing
                  ? Optional.of(standing)
                  : Optional.<InstanceStatus.Standby>empty();
          var replayedAt = standby.flatMap(InstanceStatus.Standby::replayedAt);
          return new InstanceDetail(
              Optional.of(TIMESTAMP.format(status.startedAt())),
              Optional.of(seconds(status.startedAt())),
              replayedAt.map(TIMESTAMP::format),
              replayedAt.map(StatusPublisher::seconds),
              standby.filter(InstanceStatus.Standby::replayPaused).isPresent(),
              status.walSenders().stream().map(StatusPublisher::row).toList(),
              status.slots(),
              fencedAt(),
              knowledge.tasks().isRestarting());
        })
        .orElse(knowledge.tasks().isRestarting() ? InstanceDetail.RESTARTING : InstanceDetail.NONE);
  }

  /** As the election was told it, so that the end is the one that was measured behind the fence. */
  private Optional<Position> fencedAt() {
    return toldElection
        .filter(it -> it.replication().fencedFor().isPresent())
        .flatMap(LocalPostgres::position);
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
