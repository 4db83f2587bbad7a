package dev.matriarch.http.status;

import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.exchange.Query;
import dev.matriarch.http.status.NodeSnapshot.SyncPart;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.PrimaryContact;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import dev.matriarch.protocol.status.server.Service;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Decides the health checks by which load balancers route connections.
 *
 * <p>They fail until the first snapshot exists: a member in an unknown state must get no
 * connections.
 */
final class HealthTable {
  private static final String TAG_PREFIX = "tag_";

  /** With {@code http-check disable-on-404}, HAProxy keeps a server's sessions but adds none. */
  private static final int DRAIN = 404;

  /**
   * The minimum time without a lease renewal before a check fails, even with a shorter {@code
   * suspicion}: a failed check may end all sessions.
   */
  private static final Duration UNCONFIRMED_MIN = Duration.ofSeconds(2);

  private HealthTable() {}

  /** The HTTP status of a health check. */
  static int status(String path, Query query, Optional<NodeSnapshot> snapshot) {
    if (HealthCheck.of(path).equals(Optional.of(HealthCheck.READ_ONLY))
        && query.first("prefer").equals(Optional.of("standby"))) {
      return snapshot.map(it -> readerStatus(query, it)).orElse(DRAIN);
    }
    var healthy = isHealthy(path, query, snapshot);
    if (isSet(query, "drain")) {
      if (snapshot.filter(it -> drainsReaders(path, query, it)).isPresent()) {
        return DRAIN;
      }
      var isOfPrimary = HealthCheck.of(path).equals(Optional.of(HealthCheck.PRIMARY));
      var drains =
          snapshot
              .filter(it -> it.mayBeReplaced(Duration.ZERO) || (isOfPrimary && isAboutToStop(it)))
              .isPresent();
      return healthy && drains ? DRAIN : Answer.code(healthy);
    }
    var isUnconfirmed = snapshot.filter(it -> it.mayBeReplaced(UNCONFIRMED_MIN)).isPresent();
    return Answer.code(healthy && !isUnconfirmed);
  }

  /** Whether the checks of this member's role pass. A witness has none. */
  static boolean passesOwnChecks(NodeSnapshot snapshot) {
    Predicate<String> passes =
        path -> status(path, Query.parse(""), Optional.of(snapshot)) == Answer.code(true);
    return snapshot.view().self().postgres().isEmpty()
        || (passes.test("/health")
            && (!snapshot.holdsLock()
                || passes.test("/primary")
                || passes.test("/standby-leader")));
  }

  private static boolean isAboutToStop(NodeSnapshot snapshot) {
    return snapshot.view().detail().draining() && snapshot.holdsLock();
  }

  /** Readers go to standbys, and lose their sessions only where the data grows stale. */
  private static int readerStatus(Query query, NodeSnapshot snapshot) {
    if (hasLostPrimary(snapshot)
        || (isLate(query, snapshot) && !isInMaintenance(snapshot.view()))) {
      return Answer.code(false);
    }
    var takesReaders =
        passes(HealthCheck.REPLICA, query, snapshot)
            || (passes(HealthCheck.STANDBY_LEADER, query, snapshot) && tagsMatch(query, snapshot));
    return takesReaders ? Answer.code(true) : DRAIN;
  }

  /** A standby that is in maintenance or late fails its check, but may keep its sessions. */
  private static boolean drainsReaders(String path, Query query, NodeSnapshot snapshot) {
    return HealthCheck.of(path).equals(Optional.of(HealthCheck.REPLICA))
        && isSet(query, "current")
        && (isInMaintenance(snapshot.view()) || isLate(query, snapshot))
        && isStandby(query, snapshot);
  }

  private static boolean isSet(Query query, String name) {
    return query.first(name).equals(Optional.of("true"));
  }

  /** Whether a health check passes; any path, known or not. */
  static boolean isHealthy(String path, Query query, Optional<NodeSnapshot> snapshot) {
    return HealthCheck.of(path)
        .flatMap(check -> snapshot.map(now -> passes(check, query, now)))
        .orElse(false);
  }

  /**
   * The liveness check: whether the agent's decision loop is running on time.
   *
   * @param started when the REST API started; used until the first snapshot exists
   */
  static boolean isLive(
      Optional<NodeSnapshot> snapshot, Duration started, Duration now, Duration ttl) {
    var nextDecisionBy = snapshot.map(known -> known.view().nextDecisionBy()).orElse(started);
    var onPrimary =
        snapshot.filter(NodeSnapshot::running).filter(HealthTable::isPrimary).isPresent();
    var patience = onPrimary ? ttl : ttl.multipliedBy(2);
    var paused = snapshot.map(known -> known.view().pause()).orElse(false);
    return paused || nextDecisionBy.plus(patience).compareTo(now) > 0;
  }

  /**
   * The readiness check: passes for the leader, and for a streaming replica within the lag limit.
   *
   * @param lagMaxBytes the limit if the request specifies none
   */
  static boolean isReady(Query query, Optional<NodeSnapshot> snapshot, long lagMaxBytes) {
    return snapshot
        .filter(known -> known.view().detail().service() != Service.FAILING)
        .filter(known ->
            (known.holdsLock() && !isBootstrapping(known)) || isClose(query, known, lagMaxBytes))
        .isPresent();
  }

  private static boolean passes(HealthCheck check, Query query, NodeSnapshot snapshot) {
    return switch (check) {
      case STANDBY_LEADER ->
          servesAsLeader(snapshot) && snapshot.view().self().role() == PgRole.STANDBY_LEADER;
      case LEADER -> leads(snapshot);
      case PRIMARY ->
          servesAsLeader(snapshot)
              && snapshot.view().settings().standbyCluster().isEmpty()
              && (!isSet(query, "promoted") || isPromoted(snapshot));
      case REPLICA -> isReplica(query, snapshot) && tagsMatch(query, snapshot);
      case READ_ONLY ->
          (servesAsLeader(snapshot) || isReplica(query, snapshot)) && tagsMatch(query, snapshot);
      case HEALTH -> serves(snapshot) && tagsMatch(query, snapshot);
      case SYNC -> inPart(SyncPart.SYNC, query, snapshot) && tagsMatch(query, snapshot);
      case QUORUM -> inPart(SyncPart.QUORUM, query, snapshot) && tagsMatch(query, snapshot);
      case ASYNC -> inPart(SyncPart.NONE, query, snapshot) && tagsMatch(query, snapshot);
      case READ_ONLY_QUORUM -> readOnlyIn(SyncPart.QUORUM, query, snapshot);
      case READ_ONLY_SYNC -> readOnlyIn(SyncPart.SYNC, query, snapshot);
      case PGBOUNCER ->
          poolersRoute(snapshot.view())
              && !new PrimaryContact(snapshot.view()).isCutOff()
              && tagsMatch(query, snapshot);
      case CUT_OFF -> hasLostPrimary(snapshot);
    };
  }

  /** During a restart it keeps passing, so that HAProxy retries its new connections. */
  private static boolean isPromoted(NodeSnapshot snapshot) {
    return isPrimary(snapshot)
        || (snapshot.view().self().role() == PgRole.DEMOTED
            && snapshot.view().detail().restarting());
  }

  /** Whether its sessions would be better off on any member that has the primary. */
  private static boolean hasLostPrimary(NodeSnapshot snapshot) {
    var contact = new PrimaryContact(snapshot.view());
    return contact.isCutOff()
        || (contact.isStuck() && !isInMaintenance(snapshot.view()))
        || snapshot.mayBeReplaced(UNCONFIRMED_MIN);
  }

  private static boolean isInMaintenance(NodeView view) {
    return view.settings().maintenance().contains(view.self().node());
  }

  /** Whether a new connection can read. */
  private static boolean serves(NodeSnapshot snapshot) {
    if (holdsStatements(snapshot)) {
      return false;
    }
    return switch (snapshot.view().detail().service()) {
      case AS_OBSERVED -> snapshot.running();
      case FAILING -> false;
      case RUNNING, STREAMING -> true;
    };
  }

  /** On a former primary, the commit guard makes statements wait until it follows a leader. */
  private static boolean holdsStatements(NodeSnapshot snapshot) {
    var self = snapshot.view().self();
    return self.role() == PgRole.REPLICA
        && !snapshot.holdsLock()
        && replicationState(snapshot).isEmpty()
        && snapshot
            .view()
            .record()
            .filter(it -> it.sync().isPresent() && !it.followsSource())
            .filter(it -> it.elected().equals(Optional.of(self.node())))
            .isPresent();
  }

  /** A standby leader has its role as soon as it has data, which may take long to start. */
  private static boolean servesAsLeader(NodeSnapshot snapshot) {
    var detail = snapshot.view().detail();
    return leads(snapshot)
        && detail.service() != Service.FAILING
        && (snapshot.view().self().role() != PgRole.STANDBY_LEADER
            || serves(snapshot)
            || detail.restarting());
  }

  private static Optional<String> replicationState(NodeSnapshot snapshot) {
    return snapshot.view().detail().service() == Service.STREAMING
        ? Optional.of("streaming")
        : snapshot.view().self().replicationState();
  }

  private static boolean poolersRoute(NodeView view) {
    return view.self()
            .poolers()
            .filter(it -> it.stream().allMatch(PoolerReport::routes))
            .isPresent()
        && !isInMaintenance(view)
        && view.settings().standbyCluster().isEmpty();
  }

  /**
   * Whether this member is the leader. When paused and without a cluster record, PostgreSQL's role
   * decides.
   */
  private static boolean leads(NodeSnapshot snapshot) {
    if (snapshot.view().pause() && snapshot.view().record().isEmpty()) {
      return snapshot.running() && isPrimary(snapshot);
    }
    return snapshot.holdsLock() && !isBootstrapping(snapshot);
  }

  /** Clients must not be sent to a new cluster before {@code post_bootstrap} has prepared it. */
  private static boolean isBootstrapping(NodeSnapshot snapshot) {
    var self = snapshot.view().self();
    return self.role() == PgRole.UNINITIALIZED
        || self.state() == PgState.INITIALIZING
        || self.state() == PgState.RUNNING_CUSTOM_BOOTSTRAP;
  }

  private static boolean readOnlyIn(SyncPart part, Query query, NodeSnapshot snapshot) {
    var knowsCluster = snapshot.view().record().isPresent();
    return knowsCluster
        && (servesAsLeader(snapshot) || inPart(part, query, snapshot))
        && tagsMatch(query, snapshot);
  }

  private static boolean inPart(SyncPart part, Query query, NodeSnapshot snapshot) {
    return snapshot.view().record().isPresent()
        && isReplica(query, snapshot)
        && snapshot.syncPart(snapshot.view().self()) == part;
  }

  private static boolean isPrimary(NodeSnapshot snapshot) {
    return snapshot.view().self().role() == PgRole.PRIMARY;
  }

  private static boolean isReplica(Query query, NodeSnapshot snapshot) {
    return isStandby(query, snapshot)
        && !snapshot.view().self().tags().noLoadBalance()
        && !isLate(query, snapshot);
  }

  /** An invalid limit is ignored, as that of {@code lag} is. */
  private static boolean isLate(Query query, NodeSnapshot snapshot) {
    return query
        .first("lag_seconds")
        .filter(it -> it.matches("\\d{1,9}"))
        .map(it -> Duration.ofSeconds(Long.parseLong(it)))
        .filter(limit -> snapshot.view().detail().primary().lag().compareTo(limit) > 0)
        .isPresent();
  }

  private static boolean isStandby(Query query, NodeSnapshot snapshot) {
    return snapshot.view().self().role() == PgRole.REPLICA
        && serves(snapshot)
        && !isForeign(snapshot)
        && !isLagging(query, snapshot)
        && replicatesAsWanted(query, snapshot);
  }

  /**
   * PostgreSQL reports {@code streaming} for a minute after a partition, and not at all during a
   * failover. {@code current=true} corrects both.
   */
  private static boolean replicatesAsWanted(Query query, NodeSnapshot snapshot) {
    var wanted = query.first("replication_state");
    var matches = wanted.isEmpty() || wanted.equals(replicationState(snapshot));
    if (!isSet(query, "current")) {
      return matches;
    }
    var contact = new PrimaryContact(snapshot.view());
    return !contact.isCutOff() && (matches || contact.awaitsFailover());
  }

  /** A standby of another cluster, or with data that has been replaced, must not be read from. */
  private static boolean isForeign(NodeSnapshot snapshot) {
    var ours = snapshot.view().record().flatMap(record -> record.systemIdentifier());
    var its = snapshot.view().self().systemIdentifier();
    var timeline = snapshot.view().self().timeline();
    return (ours.isPresent() && its.isPresent() && !ours.equals(its))
        || snapshot
            .view()
            .record()
            .flatMap(it -> timeline.filter(on -> !it.isInGeneration(on)))
            .isPresent();
  }

  private static boolean isLagging(Query query, NodeSnapshot snapshot) {
    // An invalid limit is ignored, as in Patroni.
    var limit = query.first("lag").flatMap(LagLimit::parse);
    return limit.isPresent()
        && snapshot
            .sourceLsn()
            .map(source -> lag(snapshot.own().replayed(), source) > limit.get())
            .orElse(false);
  }

  private static boolean isClose(Query query, NodeSnapshot snapshot, long lagMaxBytes) {
    var self = snapshot.view().self();
    var streams = self.replicationState().filter("streaming"::equals).isPresent();
    var limit = query.first("lag").flatMap(LagLimit::parse).orElse(lagMaxBytes);
    var received = query.first("mode").filter("write"::equals).isPresent();
    var own = snapshot.own();
    var held = received ? own.received().or(own::replayed) : own.replayed();
    return snapshot.running()
        && streams
        && snapshot.sourceLsn().map(source -> lag(held, source) <= limit).orElse(false);
  }

  private static long lag(Optional<Lsn> own, Lsn source) {
    return own.orElse(Lsn.ZERO).bytesBehind(source);
  }

  private static boolean tagsMatch(Query query, NodeSnapshot snapshot) {
    var tags = snapshot.view().self().tags().values();
    return query.values().entrySet().stream()
        .filter(parameter -> parameter.getKey().startsWith(TAG_PREFIX))
        .allMatch(parameter -> {
          var tag = tags.get(parameter.getKey().substring(TAG_PREFIX.length()));
          return tag != null && allEqual(parameter.getValue(), tagText(tag));
        });
  }

  private static boolean allEqual(List<String> wanted, String actual) {
    return wanted.stream().allMatch(actual::equals);
  }

  private static String tagText(Object tag) {
    return tag instanceof String text ? text : tag.toString().toLowerCase(Locale.ROOT);
  }
}
