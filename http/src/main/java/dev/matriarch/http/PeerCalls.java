package dev.matriarch.http;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.actors.etcd.LeaderNote;
import dev.matriarch.actors.etcd.MemberCalls;
import dev.matriarch.config.settings.RestApiSettings.Login;
import dev.matriarch.http.exchange.Json;
import dev.matriarch.persistence.etcd.client.AdaptiveTimeout;
import dev.matriarch.protocol.etcd.state.Continuity;
import dev.matriarch.protocol.etcd.state.PeerAnswer;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks each member for {@code GET /patroni}, all at once. */
public final class PeerCalls implements MemberCalls {
  private static final Logger LOG = LoggerFactory.getLogger(PeerCalls.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final Set<String> PRIMARY = Set.of("primary", "master", "promoted");

  private final ApiClient client;
  private final Map<NodeId, AdaptiveTimeout> timeouts = new ConcurrentHashMap<>();
  private final Supplier<Optional<Login>> login;

  /** The last failure of each kind of call to each member, so that it is logged once. */
  private final Map<String, String> failures = new ConcurrentHashMap<>();

  /** For members that require no authentication. */
  public PeerCalls(ApiClient client) {
    this(client, Optional::empty);
  }

  /**
   * @param login the credentials that the members require for change requests
   */
  public PeerCalls(ApiClient client, Supplier<Optional<Login>> login) {
    this.client = client;
    this.login = login;
  }

  @Override
  public Map<NodeId, PeerAnswer> ask(Map<NodeId, String> apis) {
    var answers = askOnce(apis);
    if (answers.size() < apis.size()) {
      // The others may have been fenced during the wait for a dead host. Another whole round would
      // wait for it again.
      var responsive = new HashMap<>(apis);
      responsive.keySet().retainAll(answers.keySet());
      answers.putAll(askOnce(responsive));
    }
    return answers;
  }

  private Map<NodeId, PeerAnswer> askOnce(Map<NodeId, String> apis) {
    var replies = new HashMap<NodeId, CompletableFuture<ApiClient.Reply>>();
    apis.forEach(
        (node, api) -> replies.put(node, call(node, api, "GET /patroni", it -> query(node, it))));
    var start = System.nanoTime();
    var answers = new HashMap<NodeId, PeerAnswer>();
    replies.forEach((node, reply) -> {
      var timeout = timeoutOf(node).atLeast(TIMEOUT);
      if (await(reply, start + timeout.toNanos())
          instanceof ApiClient.Reply.Answered(_, var body)) {
        answers.put(node, answer(body));
      } else {
        timeoutOf(node).expired(timeout);
      }
    });
    return answers;
  }

  private CompletableFuture<ApiClient.Reply> query(NodeId node, URI api) {
    var sentAt = System.nanoTime();
    return client
        .patroni(api, AdaptiveTimeout.MAX)
        .thenApply(reply -> {
          if (reply instanceof ApiClient.Reply.Answered) {
            timeoutOf(node).responded(sentAt);
          }
          return reply;
        });
  }

  private AdaptiveTimeout timeoutOf(NodeId node) {
    return timeouts.computeIfAbsent(node, _ -> new AdaptiveTimeout());
  }

  @Override
  public Set<NodeId> requestFailsafe(Map<NodeId, String> apis, LeaderNote leader) {
    var note = Json.write(note(leader));
    var replies = new HashMap<NodeId, CompletableFuture<ApiClient.Reply>>();
    apis.forEach((node, api) ->
        replies.put(node, call(node, api, "POST /failsafe", it -> postFailsafe(it, note))));
    var agreed = new HashSet<NodeId>();
    replies.forEach((node, reply) -> {
      if (reply.join() instanceof ApiClient.Reply.NotJson(var code, var text)
          && code == 200
          && text.strip().equals("Accepted")) {
        agreed.add(node);
      }
    });
    return agreed;
  }

  /** Sends {@code POST /failsafe}, and retries once if the member is unreachable. */
  private CompletableFuture<ApiClient.Reply> postFailsafe(URI api, String note) {
    return client
        .post(api, "/failsafe", note, login.get())
        .thenCompose(reply ->
            reply instanceof ApiClient.Reply.Unreachable
                ? client.post(api, "/failsafe", note, login.get())
                : CompletableFuture.completedFuture(reply));
  }

  private static Map<String, Object> note(LeaderNote leader) {
    var note = new LinkedHashMap<String, Object>();
    note.put("name", leader.name().value());
    note.put(
        "conn_url",
        leader.postgres().map(it -> "postgres://%s/postgres".formatted(it.format())).orElse(""));
    note.put("api_url", leader.apiUrl());
    var slots = new TreeMap<String, Long>();
    leader.slots().forEach((name, at) -> slots.put(name, at.bytes()));
    note.put("slots", slots);
    return note;
  }

  private CompletableFuture<ApiClient.Reply> call(
      NodeId node,
      String api,
      String request,
      Function<URI, CompletableFuture<ApiClient.Reply>> send) {
    CompletableFuture<ApiClient.Reply> reply;
    try {
      reply = send.apply(new URI(api));
    } catch (URISyntaxException e) {
      reply = CompletableFuture.completedFuture(new ApiClient.Reply.Unreachable(e.toString()));
    }
    return reply.thenApply(it -> {
      log("%s on member %s".formatted(request, node), failure(it));
      return it;
    });
  }

  private void log(String call, Optional<String> failure) {
    if (failure.isEmpty()) {
      if (failures.remove(call) != null) {
        LOG.info("{} is working again", call);
      }
    } else if (!failure.get().equals(failures.put(call, failure.get()))) {
      LOG.warn("{} failed: {}", call, failure.get());
    }
  }

  private static Optional<String> failure(ApiClient.Reply reply) {
    return switch (reply) {
      case ApiClient.Reply.Answered _ -> Optional.empty();
      case ApiClient.Reply.NotJson(var code, var text) ->
          Optional.of("HTTP status %d, %.200s".formatted(code, text.lines().findFirst().orElse("")))
              .filter(_ -> code != 200);
      case ApiClient.Reply.Unreachable(var reason) -> Optional.of(reason);
    };
  }

  private static ApiClient.Reply await(CompletableFuture<ApiClient.Reply> reply, long endNs) {
    try {
      return reply.get(Math.max(1, endNs - System.nanoTime()), TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException e) {
      return new ApiClient.Reply.Unreachable(e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new ApiClient.Reply.Unreachable(e.toString());
    }
  }

  /**
   * Parses the status of a Matriarch or Patroni member, which a candidate checks before it tries to
   * become the leader.
   */
  static PeerAnswer answer(JsonNode body) {
    var running = body.path("state").asText().equals("running");
    var tags = new HashMap<String, Object>();
    body.path("tags")
        .properties()
        .forEach(it -> value(it.getValue()).ifPresent(value -> tags.put(it.getKey(), value)));
    var fenced = fencedAt(body.path("matriarch").path("fenced"));
    var isFit = !body.path("watchdog_failed").asBoolean(false);
    var canLead = body.path("matriarch").path("could_lead").asBoolean(isFit);
    return new PeerAnswer(
        running && PRIMARY.contains(body.path("role").asText()),
        running && canLead,
        fenced.or(() -> position(body)),
        new Tags(tags),
        fenced.isPresent(),
        Optional.of(body.path("database_system_identifier").asText()).filter(it -> !it.isEmpty()),
        continuity(body.path("matriarch").path("caught_up")));
  }

  private static Continuity continuity(JsonNode caughtUp) {
    if (!caughtUp.isBoolean()) {
      return Continuity.UNKNOWN;
    }
    return caughtUp.booleanValue() ? Continuity.CAUGHT_UP : Continuity.RECREATED;
  }

  /** The member's final WAL position, measured after it stopped receiving WAL. */
  private static Optional<Position> fencedAt(JsonNode fenced) {
    return fenced.path("location").isIntegralNumber() && fenced.path("timeline").isInt()
        ? Optional.of(
            new Position(
                fenced.path("timeline").intValue(), new Lsn(fenced.path("location").longValue())))
        : Optional.empty();
  }

  private static Optional<Position> position(JsonNode body) {
    var xlog = body.path("xlog");
    var end =
        Math.max(
            xlog.path("location").asLong(),
            Math.max(
                xlog.path("received_location").asLong(), xlog.path("replayed_location").asLong()));
    return end == 0
        ? Optional.empty()
        : Optional.of(new Position(body.path("timeline").asInt(), new Lsn(end)));
  }

  private static Optional<Object> value(JsonNode node) {
    if (node.isBoolean()) {
      return Optional.of(node.booleanValue());
    }
    return node.isNumber() ? Optional.of(node.numberValue()) : Optional.of(node.asText());
  }
}
