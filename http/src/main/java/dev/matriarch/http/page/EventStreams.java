package dev.matriarch.http.page;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.config.source.Secrets;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Json;
import dev.matriarch.http.exchange.TlsOffer;
import dev.matriarch.http.status.Overview;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.explain.ClusterEvents;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.OverflowStrategy;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.stream.javadsl.SourceQueueWithComplete;
import org.apache.pekko.util.ByteString;

/**
 * The server-sent events of {@code /events}. Each event is a complete cluster overview, so a slow
 * client gets only the latest, and one that reconnects has missed nothing.
 *
 * <p>One thread polls for all clients, and exits some time after the last has left.
 */
final class EventStreams {
  static final int STREAMS_MAX = 64;

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  /**
   * The longest interval between events. A client that misses several switches to another agent.
   */
  private static final Duration HEARTBEAT = Duration.ofSeconds(1);

  /** How long recent events are kept without a client, so that they survive a page reload. */
  private static final Duration LINGER = Duration.ofMinutes(1);

  private static final int HAPPENED_MAX = 40;

  private final AgentAccess sources;
  private final Supplier<TlsOffer> tls;
  private final Set<SourceQueueWithComplete<ByteString>> readers = ConcurrentHashMap.newKeySet();

  @GuardedBy("this")
  private boolean watching;

  /** An event from before TLS was required contains the configuration. */
  private volatile TlsOffer newestOffer = TlsOffer.NONE;

  private volatile Optional<ByteString> newest = Optional.empty();

  EventStreams(AgentAccess sources, Supplier<TlsOffer> tls) {
    this.tls = tls;
    this.sources = sources;
  }

  /** Opens a stream for one client; empty if there are too many. */
  Optional<Source<ByteString, NotUsed>> open() {
    return readers.size() >= STREAMS_MAX
        ? Optional.empty()
        : Optional.of(
            Source.<ByteString>queue(1, OverflowStrategy.dropHead())
                .mapMaterializedValue(this::joined));
  }

  private NotUsed joined(SourceQueueWithComplete<ByteString> reader) {
    readers.add(reader);
    reader.watchCompletion().whenComplete((_, _) -> readers.remove(reader));
    newest.filter(_ -> newestOffer == tls.get()).ifPresent(reader::offer);
    watch();
    return NotUsed.getInstance();
  }

  private synchronized void watch() {
    if (!watching) {
      watching = true;
      BackgroundTask.start("events", () -> new Watch().run());
    }
  }

  private synchronized boolean endsAfter(Duration deserted) {
    watching = !readers.isEmpty() || deserted.compareTo(LINGER) < 0;
    return !watching;
  }

  private void send(ByteString event) {
    readers.forEach(it -> it.offer(event));
  }

  /** The state of the polling thread. */
  private final class Watch {
    private final Deque<Map<String, Object>> happened = new ArrayDeque<>();
    private Optional<NodeView> shown = Optional.empty();
    private Duration shownAt = now();
    private Duration readAt = now();
    private String last = "";

    void run() {
      while (!endsAfter(now().minus(readAt))) {
        if (readers.isEmpty()) {
          forget();
        } else {
          readAt = now();
          look();
        }
        LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      }
    }

    /**
     * Publishes on every change, and also periodically, because a lease can expire without a new
     * view.
     */
    private void look() {
      var view = sources.views().get();
      if (view.filter(it -> !Overview.isCurrent(it, sources.clock().get())).isPresent()) {
        forget(); // without a heartbeat, clients switch to another agent
        return;
      }
      var isDue = now().minus(shownAt).compareTo(HEARTBEAT) >= 0;
      if (view.isEmpty() || (view.equals(shown) && !isDue)) {
        if (isDue) {
          shownAt = now();
          send(ByteString.fromString("event: beat\ndata:\n\n"));
        }
        return;
      }
      shown
          .map(before -> ClusterEvents.between(before, view.get()))
          .orElse(List.of())
          .forEach(this::remember);
      shown = view;
      shownAt = now();
      var offer = tls.get();
      var text = text(view.get(), offer);
      if (text.equals(last)) {
        send(ByteString.fromString("event: beat\ndata:\n\n"));
        return;
      }
      last = text;
      var event = ByteString.fromString("event: cluster\ndata: " + text + "\n\n");
      newest = Optional.of(event);
      newestOffer = offer;
      send(event);
    }

    /** A new client must not begin with an outdated overview. */
    private void forget() {
      newest = Optional.empty();
      last = "";
    }

    private void remember(String text) {
      var one = new LinkedHashMap<String, Object>();
      one.put("at", Instant.now().truncatedTo(ChronoUnit.MILLIS).toString());
      one.put("text", text);
      happened.addLast(one);
      if (happened.size() > HAPPENED_MAX) {
        happened.removeFirst();
      }
    }

    private String text(NodeView view, TlsOffer offer) {
      var overview = Overview.of(sources.identity(), view, sources.clock().get());
      overview.put("happened", List.copyOf(happened));
      overview.put("tls", offer.text());
      if (offer == TlsOffer.REQUIRED) {
        overview.remove("settings");
        overview.remove("settings_version");
      }
      return Secrets.hiddenInJson(Json.write(overview), offer == TlsOffer.REQUIRED, Json::write);
    }

    private static Duration now() {
      return Duration.ofNanos(System.nanoTime());
    }
  }
}
