package dev.matriarch.persistence.store.etcd;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.databind.ObjectReader;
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
 * A bell that etcd rings when a key changes. One that breaks is made anew each second and rings
 * each time, so that who goes by it looks often while nothing can be heard.
 */
final class Watch implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Watch.class);
  private static final Duration PATIENCE = Duration.ofSeconds(5);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  /** A change that is told later than this is not told any more: the connection is a dead one. */
  private static final Duration LATE = Duration.ofSeconds(2);

  /** What has changed is skipped as it comes: it may be large, and is read elsewhere. */
  private static final ObjectReader LINES = AnswerReader.JSON.readerFor(Line.class);

  private final Gateway gateway;
  private final Session session;
  private final Members members;
  private final byte[] question;
  private final Runnable bell;
  private final Semaphore hurry = new Semaphore(0);

  private boolean closed;
  private Optional<Open> open = Optional.empty();
  private Optional<Untold> untold = Optional.empty();

  /**
   * @param told the newest revision that it has told of
   */
  private record Open(URI member, InputStream lines, long told) {}

  /**
   * A change that was read before it was told.
   *
   * @param since {@link System#nanoTime}
   */
  private record Untold(long revision, long since) {}

  /** The error is not a {@code JsonNode}, because Jackson would read a missing one as present. */
  @JsonIgnoreProperties(ignoreUnknown = true)
  private record Line(Optional<Result> result, Optional<Object> error) {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  private record Result(Optional<Header> header, boolean canceled) {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  private record Header(long revision) {}

  Watch(Gateway gateway, Session session, Members members, Range range, Runnable bell) {
    this.gateway = gateway;
    this.session = session;
    this.members = members;
    this.bell = bell;
    question =
        Session.bytes(AnswerReader.JSON.createObjectNode().set("create_request", range.question()));
  }

  void start() {
    Thread.ofVirtual().name("etcd-watch").start(this::run);
  }

  private void run() {
    while (!isClosed()) {
      try {
        listen();
      } catch (IOException | RuntimeException e) {
        LOG.debug("the etcd watch has ended", e);
      }
      forget();
      bell.run();
      pause();
    }
  }

  private void listen() throws IOException {
    var member = members.inOrder().stream().findFirst();
    if (member.isEmpty() || session.logIn(member.get()).isPresent()) {
      return;
    }
    var token = session.token();
    try (var lines = gateway.open(member.get(), "/v3/watch", question, token, PATIENCE);
        var told = LINES.<Line>readValues(lines)) {
      remember(new Open(member.get(), lines, 0));
      while (told.hasNextValue()) {
        var line = told.nextValue();
        if (line.error().isPresent() || line.result().filter(Result::canceled).isPresent()) {
          // The likely reason, and no harm otherwise.
          session.forget(token);
          return;
        }
        hear(line.result().flatMap(Result::header).map(Header::revision).orElse(0L));
        bell.run();
      }
    }
  }

  private synchronized void remember(Open begun) throws IOException {
    if (closed) {
      throw new IOException("closed");
    }
    open = Optional.of(begun);
  }

  private synchronized void hear(long revision) {
    open = open.map(it -> new Open(it.member(), it.lines(), Math.max(it.told(), revision)));
  }

  private synchronized void forget() {
    open = Optional.empty();
    untold = Optional.empty();
  }

  private void pause() {
    try {
      var _ = hurry.tryAcquire(PAUSE.toMillis(), TimeUnit.MILLISECONDS);
      hurry.drainPermits();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Another member answers now: this one may be cut off, and tell nothing. */
  synchronized void follow(URI member) {
    if (open.filter(it -> !it.member().equals(member)).isPresent()) {
      renew();
    }
  }

  /** A change was read that should have been told as well. */
  synchronized void compare(long revision) {
    var told = open.map(Open::told).orElse(Long.MAX_VALUE);
    if (untold.filter(it -> told < it.revision()).isEmpty()) {
      untold =
          told < revision ? Optional.of(new Untold(revision, System.nanoTime())) : Optional.empty();
    } else if (System.nanoTime() - untold.get().since() > LATE.toNanos()) {
      LOG.info("the etcd watch has stopped reporting changes; restarting it");
      renew();
    }
  }

  private void renew() {
    open.ifPresent(it -> {
      try {
        it.lines().close();
      } catch (IOException e) {
        LOG.debug("could not close the etcd watch", e);
      }
    });
    open = Optional.empty();
    hurry.release();
  }

  private synchronized boolean isClosed() {
    return closed;
  }

  @Override
  public synchronized void close() {
    closed = true;
    renew();
  }
}
