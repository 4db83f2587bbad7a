package dev.matriarch.app.cli.top;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Connection;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.http.status.Overview;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** The latest cluster overview, from the event stream of any reachable member. */
final class LiveCluster implements AutoCloseable {
  /** The timeout of the stream. An agent sends an event every second. */
  private static final Duration SILENCE_MAX = Duration.ofSeconds(3);

  private static final Duration BETWEEN_TRIES = Duration.ofMillis(300);
  private static final String DATA = "data: ";

  /**
   * The latest overview.
   *
   * @param trouble why it is out of date, if it is
   */
  record Seen(Optional<JsonNode> overview, Optional<String> trouble) {}

  private final AgentClient agents;
  private final Thread reader = Thread.ofVirtual().name("events").unstarted(this::follow);
  private volatile Seen seen = new Seen(Optional.empty(), Optional.empty());
  private volatile long heardNanos = System.nanoTime();
  private volatile boolean closed;

  LiveCluster(AgentClient agents) {
    this.agents = agents;
  }

  /**
   * Connects, then reads events in the background.
   *
   * @throws CliFailure if no agent responds
   */
  void start() {
    var first = agents.events();
    Thread.ofVirtual().name("first-events").start(() -> read(first, reader::start));
  }

  Seen seen() {
    return seen;
  }

  private void follow() {
    while (!closed) {
      try {
        read(agents.events(), () -> {});
      } catch (CliFailure nobody) {
        seen = new Seen(seen.overview(), Optional.of("no member is reachable"));
        LockSupport.parkNanos(BETWEEN_TRIES.toNanos());
      }
    }
  }

  /** Reads events until the stream ends or times out. */
  private void read(Stream<String> events, Runnable then) {
    heardNanos = System.nanoTime();
    var over = new AtomicBoolean();
    Thread.ofVirtual().name("silence").start(() -> endIfSilent(events, over));
    try (events) {
      events.forEach(this::take);
    } catch (UncheckedIOException _) {
      // The same as the end of the stream.
    } finally {
      seen = new Seen(seen.overview(), Optional.of("connecting to another member"));
      over.set(true);
      then.run();
    }
  }

  private void endIfSilent(Stream<String> events, AtomicBoolean over) {
    while (!over.get()) {
      if (closed || System.nanoTime() - heardNanos > SILENCE_MAX.toNanos()) {
        events.close();
        return;
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200));
    }
  }

  private void take(String line) {
    heardNanos = System.nanoTime();
    if (!line.startsWith(DATA)) {
      return;
    }
    try {
      var picture = PlainJson.MAPPER.readTree(line.substring(DATA.length()));
      for (var member : Overview.membersIn(picture)) {
        member.knownApiUrl().map(Connection::address).ifPresent(agents::learn);
      }
      seen = new Seen(Optional.of(picture), Optional.empty());
    } catch (JsonProcessingException e) {
      seen =
          new Seen(
              seen.overview(),
              Optional.of("the response is not valid JSON; check the agent's address"));
    }
  }

  @Override
  public void close() {
    closed = true;
  }
}
