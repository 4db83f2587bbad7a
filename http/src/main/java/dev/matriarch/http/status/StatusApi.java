package dev.matriarch.http.status;

import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.exchange.Identity;
import dev.matriarch.http.exchange.Query;
import dev.matriarch.protocol.etcd.state.EtcdFacts;
import dev.matriarch.protocol.explain.Explanation;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.response.AgentReport;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Handles read-only requests as Patroni does: the method and the first path segment select the
 * handler, and a GET of an unknown path is a failing health check.
 */
public final class StatusApi {
  private static final int NOT_IMPLEMENTED = 501;
  private static final int BAD_GATEWAY = 502;
  private static final int UNAVAILABLE = 503;

  /**
   * The prefix for tools that choose their behavior by Patroni's version, as check_patroni does.
   */
  private static final String COMPATIBLE = "/compatible";

  private static final String PATRONI_VERSION = "4.1.4";

  private static final Set<String> POLLED =
      Set.of("/liveness", "/readiness", "/patroni", "/cluster", "/metrics");

  private final AgentAccess sources;
  private final Duration started;

  public StatusApi(AgentAccess sources) {
    this.sources = sources;
    started = sources.clock().get();
  }

  /**
   * Answers a request that only reads.
   *
   * @param path starts with a slash
   * @param rawQuery what follows the question mark, still encoded
   */
  public CompletionStage<Answer> answer(String method, String path, String rawQuery) {
    var now = sources.clock().get();
    var snapshot = sources.views().get().map(view -> new NodeSnapshot(view, now));
    if (method.equals("GET") && path.startsWith(COMPATIBLE + "/")) {
      return compatible(path.substring(COMPATIBLE.length()), rawQuery, snapshot, now);
    }
    return answerWithCurrentLag(method, path, rawQuery, snapshot, now);
  }

  /** Whether load balancers or monitors poll this path. */
  public static boolean isPolled(String path) {
    return HealthCheck.of(path).isPresent() || POLLED.contains(path);
  }

  /** Whether a GET of this path returns the dynamic configuration. */
  public static boolean isConfig(String path) {
    return firstSegment(
            path.startsWith(COMPATIBLE + "/") ? path.substring(COMPATIBLE.length()) : path)
        .equals("config");
  }

  private CompletionStage<Answer> compatible(
      String path, String rawQuery, Optional<NodeSnapshot> snapshot, Duration now) {
    var own = sources.identity();
    var patroni = new Identity(PATRONI_VERSION, own.scope(), own.name(), own.started());
    return switch (firstSegment(path)) {
      case "patroni" ->
          CompletableFuture.completedFuture(Answer.json(200, status(patroni, snapshot)));
      case "cluster" ->
          CompletableFuture.completedFuture(
              ifKnown(snapshot, known -> Answer.json(200, ClusterJson.withTimelines(known))));
      default -> answerWithCurrentLag("GET", path, rawQuery, snapshot, now);
    };
  }

  private CompletionStage<Answer> answerWithCurrentLag(
      String method, String path, String rawQuery, Optional<NodeSnapshot> snapshot, Duration now) {
    var query = Query.parse(rawQuery);
    if (snapshot.filter(known -> failsByLag(path, query, known)).isEmpty()) {
      return CompletableFuture.completedFuture(answer(method, path, query, snapshot, now));
    }
    return sources
        .progress()
        .get()
        .thenApply(newer -> {
          var newest = snapshot.map(known -> newer.map(known::with).orElse(known));
          return answer(method, path, query, newest, now);
        });
  }

  /**
   * Whether a health check fails only because of lag. The sample is up to a second old, and a
   * momentary lag must not remove a standby from the load balancer.
   */
  private boolean failsByLag(String path, Query query, NodeSnapshot snapshot) {
    Predicate<NodeSnapshot> passes =
        firstSegment(path).equals("readiness")
            ? it -> isReady(query, Optional.of(it))
            : it -> HealthTable.isHealthy(path, query, Optional.of(it));
    return !passes.test(snapshot) && passes.test(snapshot.caughtUp());
  }

  private boolean isReady(Query query, Optional<NodeSnapshot> snapshot) {
    return HealthTable.isReady(
        query, snapshot, sources.dynamic().get().maximumLagOnFailoverBytes());
  }

  private Answer answer(
      String method, String path, Query query, Optional<NodeSnapshot> snapshot, Duration now) {
    return switch (method) {
      case "GET" -> get(path, query, snapshot, now);
      case "HEAD", "OPTIONS" ->
          switch (firstSegment(path)) {
            case "liveness", "readiness" -> get(path, query, snapshot, now);
            default -> new Answer(HealthTable.status(path, query, snapshot), Optional.empty());
          };
      default -> Answer.text(NOT_IMPLEMENTED, "Unsupported method ('%s')".formatted(method));
    };
  }

  private Answer get(String path, Query query, Optional<NodeSnapshot> snapshot, Duration now) {
    var settings = sources.dynamic();
    return switch (firstSegment(path)) {
      case "patroni" -> Answer.json(200, status(sources.identity(), snapshot));
      case "cluster" -> ifKnown(snapshot, known -> Answer.json(200, ClusterJson.cluster(known)));
      case "history" -> ifKnown(snapshot, known -> Answer.json(200, history(known.view())));
      case "failovers" ->
          ifKnown(snapshot, known -> Answer.json(200, FailoverJson.of(known.view())));
      case "slots" -> ifKnown(snapshot, known -> Answer.json(200, SlotJson.of(known.view())));
      case "explain" -> ifKnown(snapshot, known -> explanation(known, query));
      case "config" ->
          recordIn(snapshot)
              .map(record ->
                  Answer.json(
                      200,
                      query.first("format").filter("versioned"::equals).isPresent()
                          ? Overview.settings(record)
                          : ClusterJson.config(record)))
              .orElseGet(
                  () -> Answer.text(BAD_GATEWAY, "the dynamic configuration is not available yet"));
      case "failsafe" ->
          sources
              .storeFacts()
              .flatMap(EtcdFacts::failsafeMembers)
              .map(it -> Answer.json(200, StatusJson.failsafe(it)))
              .orElseGet(() -> Answer.text(BAD_GATEWAY, "failsafe mode is not enabled"));
      case "metrics" ->
          Answer.metrics(
              Metrics.page(
                  sources.identity(),
                  snapshot,
                  sources.storeFacts(),
                  sources.certificates().get()));
      case "liveness" ->
          Answer.statusOnly(HealthTable.isLive(snapshot, started, now, settings.get().ttl()));
      case "readiness" -> Answer.statusOnly(isReady(query, snapshot));
      default ->
          Answer.json(
              HealthTable.status(path, query, snapshot), status(sources.identity(), snapshot));
    };
  }

  private static Answer ifKnown(
      Optional<NodeSnapshot> snapshot, Function<NodeSnapshot, Answer> answer) {
    return snapshot
        .map(answer)
        .orElseGet(() -> Answer.text(UNAVAILABLE, "the cluster state is not known yet"));
  }

  private AgentReport status(Identity identity, Optional<NodeSnapshot> snapshot) {
    return StatusJson.of(identity, snapshot, sources.storeFacts());
  }

  private Answer explanation(NodeSnapshot snapshot, Query query) {
    var explanation = Explanation.of(snapshot.view(), snapshot.limits(), snapshot.now());
    return query.first("format").filter("text"::equals).isPresent()
        ? Answer.plain(ExplanationText.text(sources.identity(), explanation))
        : Answer.json(200, ExplanationText.json(sources.identity(), explanation));
  }

  private static Object history(NodeView view) {
    return view.record().map(ClusterJson::history).orElseGet(List::of);
  }

  private static Optional<ClusterRecord> recordIn(Optional<NodeSnapshot> snapshot) {
    return snapshot.flatMap(known -> known.view().record());
  }

  private static String firstSegment(String path) {
    var start = 0;
    while (start < path.length() && path.charAt(start) == '/') {
      start++;
    }
    var end = path.indexOf('/', start);
    return path.substring(start, end < 0 ? path.length() : end);
  }
}
