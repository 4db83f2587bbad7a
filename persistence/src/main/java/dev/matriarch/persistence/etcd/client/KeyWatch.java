package dev.matriarch.persistence.etcd.client;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.databind.ObjectReader;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.config.json.PlainJson;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An etcd watch that calls back when a key changes. A broken watch is reopened every second and
 * calls back each time, so the caller polls meanwhile.
 */
final class KeyWatch implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KeyWatch.class);
  private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  /** If the watch has not reported a change after this time, its connection is considered dead. */
  private static final Duration LATE = Duration.ofSeconds(2);

  /** Skips the events while parsing. They may be large, and the keys are read separately. */
  private static final ObjectReader LINES = PlainJson.MAPPER.readerFor(Line.class);

  private final Gateway gateway;
  private final Session session;
  private final EtcdMembers members;
  private final byte[] question;
  private final Runnable onChange;
  private final Semaphore wakeUp = new Semaphore(0);

  @GuardedBy("this")
  private boolean closed;

  @GuardedBy("this")
  private Optional<Open> open = Optional.empty();

  @GuardedBy("this")
  private Optional<Unreported> unreported = Optional.empty();

  /** An open stream, with the newest revision that it has reported. */
  private record Open(URI member, InputStream lines, long reported) {}

  /**
   * A revision that a read has returned before the watch reported it.
   *
   * @param since by {@link System#nanoTime}
   */
  private record Unreported(long revision, long since) {}

  /** The error is not a {@code JsonNode}, because Jackson would read a missing one as present. */
  @JsonIgnoreProperties(ignoreUnknown = true)
  private record Line(Optional<Result> result, Optional<Object> error) {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  private record Result(Optional<Header> header, boolean canceled) {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  private record Header(long revision) {}

  KeyWatch(Gateway gateway, Session session, EtcdMembers members, Range range, Runnable onChange) {
    this.gateway = gateway;
    this.session = session;
    this.members = members;
    this.onChange = onChange;
    question =
        Session.bytes(PlainJson.MAPPER.createObjectNode().set("create_request", range.request()));
  }

  /** Blocks until the watch is closed. */
  void run() {
    while (!isClosed()) {
      try {
        listen();
      } catch (IOException | RuntimeException e) {
        LOG.debug("the etcd watch has ended", e);
      }
      forget();
      onChange.run();
      pause();
    }
  }

  private void listen() throws IOException {
    var member = members.inOrder().stream().findFirst();
    if (member.isEmpty() || session.logIn(member.get()).isPresent()) {
      return;
    }
    var token = session.token();
    try (var lines = gateway.open(member.get(), "/v3/watch", question, token, OPEN_TIMEOUT);
        var reported = LINES.<Line>readValues(lines)) {
      remember(new Open(member.get(), lines, 0));
      while (reported.hasNextValue()) {
        var line = reported.nextValue();
        if (line.error().isPresent() || line.result().filter(Result::canceled).isPresent()) {
          // An expired token is the likely cause, and a new login does no harm.
          session.forget(token);
          return;
        }
        advance(line.result().flatMap(Result::header).map(Header::revision).orElse(0L));
        onChange.run();
      }
    }
  }

  private synchronized void remember(Open begun) throws IOException {
    if (closed) {
      throw new IOException("closed");
    }
    open = Optional.of(begun);
  }

  private synchronized void advance(long revision) {
    open = open.map(it -> new Open(it.member(), it.lines(), Math.max(it.reported(), revision)));
  }

  private synchronized void forget() {
    open = Optional.empty();
    unreported = Optional.empty();
  }

  private void pause() {
    try {
      var _ = wakeUp.tryAcquire(PAUSE.toMillis(), TimeUnit.MILLISECONDS);
      wakeUp.drainPermits();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Moves the watch to the member that now answers requests. The previous one may be partitioned.
   */
  synchronized void follow(URI member) {
    if (open.filter(it -> !it.member().equals(member)).isPresent()) {
      reopen();
    }
  }

  /** Restarts the watch if it fails to report a revision that a read has returned. */
  synchronized void compare(long revision) {
    var reported = open.map(Open::reported).orElse(Long.MAX_VALUE);
    if (unreported.filter(it -> reported < it.revision()).isEmpty()) {
      unreported =
          reported < revision
              ? Optional.of(new Unreported(revision, System.nanoTime()))
              : Optional.empty();
    } else if (System.nanoTime() - unreported.get().since() > LATE.toNanos()) {
      LOG.info("the etcd watch has stopped reporting changes; restarting it");
      reopen();
    }
  }

  @GuardedBy("this")
  private void reopen() {
    open.ifPresent(it -> {
      try {
        it.lines().close();
      } catch (IOException e) {
        LOG.debug("could not close the etcd watch", e);
      }
    });
    open = Optional.empty();
    wakeUp.release();
  }

  private synchronized boolean isClosed() {
    return closed;
  }

  @Override
  public synchronized void close() {
    closed = true;
    reopen();
  }
}
