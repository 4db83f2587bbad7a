package dev.matriarch.http.status;

import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.exchange.Query;
import dev.matriarch.http.status.NodeSnapshot.SyncPart;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.PoolerReport;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Whether a node is healthy in the sense of a path; load balancers send connections by it.
 *
 * <p>Without a picture nothing is: a node that knows nothing of itself must get no connections.
 */
final class HealthTable {
  private static final String TAG_PREFIX = "tag_";

  /** With {@code http-check disable-on-404}, HAProxy keeps a server's sessions but adds none. */
  private static final int DRAIN = 404;

  /** A failed check may end all sessions, so a short {@code suspicion} does not bring it sooner. */
  private static final Duration UNCONFIRMED_MIN = Duration.ofSeconds(2);

  private HealthTable() {}

  /** The HTTP status of a health check. */
  static int status(String path, Query query, Optional<NodeSnapshot> picture) {
    var healthy = isHealthy(path, query, picture);
    if (query.first("drain").filter("true"::equals).isPresent()) {
      var drains = picture.filter(it -> it.mayBeReplaced(Duration.ZERO)).isPresent();
      return healthy && drains ? DRAIN : Answer.code(healthy);
    }
    var isUnconfirmed = picture.filter(it -> it.mayBeReplaced(UNCONFIRMED_MIN)).isPresent();
    return Answer.code(healthy && !isUnconfirmed);
  }

  /** Whether a health check passes; any path, known or not. */
  static boolean isHealthy(String path, Query query, Optional<NodeSnapshot> picture) {
    return HealthCheck.of(path)
        .flatMap(check -> picture.map(now -> passes(check, query, now)))
        .orElse(false);
  }

  /**
   * Whether decisions still follow each other in time.
   *
   * @param started when this agent began to answer; counts until there is a first picture
   */
  static boolean isLive(
      Optional<NodeSnapshot> picture, Duration started, Duration now, Duration ttl) {
    var nextDecisionBy = picture.map(known -> known.view().nextDecisionBy()).orElse(started);
    var onPrimary =
        picture.filter(NodeSnapshot::running).filter(HealthTable::isPrimary).isPresent();
    var patience = onPrimary ? ttl : ttl.multipliedBy(2);
    var paused = picture.map(known -> known.view().pause()).orElse(false);
    return paused || nextDecisionBy.plus(patience).compareTo(now) > 0;
  }

  /**
   * Whether the node may be counted as one that can take over: the leader, or a replica that
   * streams and is close.
   *
   * @param lagMaxBytes the limit if the call does not say one
   */
  static boolean isReady(Query query, Optional<NodeSnapshot> picture, long lagMaxBytes) {
    return picture
        .filter(known ->
            (known.holdsLock() && !isBootstrapping(known)) || isClose(query, known, lagMaxBytes))
        .isPresent();
  }

  private static boolean passes(HealthCheck check, Query query, NodeSnapshot picture) {
    return switch (check) {
      case STANDBY_LEADER ->
          leads(picture) && picture.view().self().role() == PgRole.STANDBY_LEADER;
      case LEADER -> leads(picture);
      case PRIMARY -> leads(picture) && picture.view().settings().standbyCluster().isEmpty();
      case REPLICA -> isReplica(query, picture) && tagsMatch(query, picture);
      case READ_ONLY -> (leads(picture) || isReplica(query, picture)) && tagsMatch(query, picture);
      case HEALTH -> picture.running() && tagsMatch(query, picture);
      case SYNC -> inPart(SyncPart.SYNC, query, picture) && tagsMatch(query, picture);
      case QUORUM -> inPart(SyncPart.QUORUM, query, picture) && tagsMatch(query, picture);
      case ASYNC -> inPart(SyncPart.NONE, query, picture) && tagsMatch(query, picture);
      case READ_ONLY_QUORUM -> readOnlyIn(SyncPart.QUORUM, query, picture);
      case READ_ONLY_SYNC -> readOnlyIn(SyncPart.SYNC, query, picture);
      case PGBOUNCER -> poolersRoute(picture.view()) && tagsMatch(query, picture);
    };
  }

  private static boolean poolersRoute(NodeView view) {
    return view.self()
            .poolers()
            .filter(it -> it.stream().allMatch(PoolerReport::routes))
            .isPresent()
        && !view.settings().maintenance().contains(view.self().node())
        && view.settings().standbyCluster().isEmpty();
  }

  /** In maintenance with nothing known of the cluster, the local role is all there is to go by. */
  private static boolean leads(NodeSnapshot picture) {
    if (picture.view().pause() && picture.view().record().isEmpty()) {
      return picture.running() && isPrimary(picture);
    }
    return picture.holdsLock() && !isBootstrapping(picture);
  }

  /** Clients must not be sent to a new cluster before {@code post_bootstrap} has prepared it. */
  private static boolean isBootstrapping(NodeSnapshot picture) {
    var self = picture.view().self();
    return self.role() == PgRole.UNINITIALIZED
        || self.state() == PgState.INITIALIZING
        || self.state() == PgState.RUNNING_CUSTOM_BOOTSTRAP;
  }

  private static boolean readOnlyIn(SyncPart part, Query query, NodeSnapshot picture) {
    var knowsCluster = picture.view().record().isPresent();
    return knowsCluster
        && (leads(picture) || inPart(part, query, picture))
        && tagsMatch(query, picture);
  }

  private static boolean inPart(SyncPart part, Query query, NodeSnapshot picture) {
    return picture.view().record().isPresent()
        && isReplica(query, picture)
        && picture.ownSyncPart() == part;
  }

  private static boolean isPrimary(NodeSnapshot picture) {
    return picture.view().self().role() == PgRole.PRIMARY;
  }

  private static boolean isReplica(Query query, NodeSnapshot picture) {
    var self = picture.view().self();
    return self.role() == PgRole.REPLICA
        && picture.running()
        && !isForeign(picture)
        && !self.tags().noLoadBalance()
        && !isLagging(query, picture)
        && query
            .first("replication_state")
            .map(wanted -> self.replicationState().filter(wanted::equals).isPresent())
            .orElse(true);
  }

  /** A standby of another cluster, or with data that has been replaced, must not be read from. */
  private static boolean isForeign(NodeSnapshot picture) {
    var ours = picture.view().record().flatMap(record -> record.systemIdentifier());
    var its = picture.view().self().systemIdentifier();
    var timeline = picture.view().self().timeline();
    return (ours.isPresent() && its.isPresent() && !ours.equals(its))
        || picture
            .view()
            .record()
            .flatMap(it -> timeline.filter(on -> !it.isInGeneration(on)))
            .isPresent();
  }

  private static boolean isLagging(Query query, NodeSnapshot picture) {
    // A limit that cannot be read is no limit, as in Patroni.
    var limit = query.first("lag").flatMap(LagLimit::parse);
    return limit.isPresent()
        && picture
            .sourceLsn()
            .map(source -> lag(picture.own().replayed(), source) > limit.get())
            .orElse(false);
  }

  private static boolean isClose(Query query, NodeSnapshot picture, long lagMaxBytes) {
    var self = picture.view().self();
    var streams = self.replicationState().filter("streaming"::equals).isPresent();
    var limit = query.first("lag").flatMap(LagLimit::parse).orElse(lagMaxBytes);
    var received = query.first("mode").filter("write"::equals).isPresent();
    var own = picture.own();
    var held = received ? own.received().or(own::replayed) : own.replayed();
    return picture.running()
        && streams
        && picture.sourceLsn().map(source -> lag(held, source) <= limit).orElse(false);
  }

  private static long lag(Optional<Lsn> own, Lsn source) {
    return own.orElse(Lsn.ZERO).bytesBehind(source);
  }

  private static boolean tagsMatch(Query query, NodeSnapshot picture) {
    var tags = picture.view().self().tags().values();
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
