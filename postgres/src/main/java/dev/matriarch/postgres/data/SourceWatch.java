package dev.matriarch.postgres.data;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.protocol.status.text.Pace;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supervises a clone or rewind: reports its progress, and cancels it when its {@link Rule} says so.
 * The copying program cannot tell a lost source from a slow one.
 *
 * <p>An instance serves one operation. The program's output arrives on other threads.
 */
public final class SourceWatch implements PgCommand.Listener {
  /** No timeout: a supervised program runs until it finishes or is canceled. */
  static final Duration UNTIL_ENDED = Duration.ofNanos(Long.MAX_VALUE);

  private static final Logger LOG = LoggerFactory.getLogger(SourceWatch.class);
  private static final Duration POLL_EVERY = Duration.ofMillis(100);
  private static final Duration ASK_AFTER = Duration.ofSeconds(2);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration LOG_EVERY = Duration.ofSeconds(10);

  /** SSLRequest (PostgreSQL documentation, "Message Formats"). */
  private static final byte[] SSL_REQUEST = {0, 0, 0, 8, 0x04, (byte) 0xd2, 0x16, 0x2f};

  /** Decides when the work is canceled. */
  public interface Rule {
    /**
     * Polled while the work runs.
     *
     * @param silence how long the source has sent neither data nor a response
     * @return the reason to cancel, or empty to continue
     */
    Optional<String> reasonToAbort(Duration silence);
  }

  private final String work;
  private final Endpoint server;
  private final Rule rule;
  private final Consumer<Rebuilding.Amount> copied;
  private final AtomicBoolean asking = new AtomicBoolean();
  private volatile long heardAt = System.nanoTime();
  private volatile long outputAt = heardAt;
  private volatile ProgressOutput progress = ProgressOutput.NONE;
  private volatile Optional<String> ended = Optional.empty();

  @GuardedBy("this")
  private Optional<Pace> pace = Optional.empty();

  /**
   * Creates an idle watch.
   *
   * @param work a description for the log, such as "copy of n1"
   * @param copied receives the progress, on any thread
   */
  public SourceWatch(String work, Endpoint server, Rule rule, Consumer<Rebuilding.Amount> copied) {
    this.work = work;
    this.server = server;
    this.rule = rule;
    this.copied = copied;
  }

  /** Why the work was canceled, if it was. */
  public Optional<String> ended() {
    return ended;
  }

  ProgressOutput progress() {
    return progress;
  }

  @Override
  public boolean consumeProgress(String line) {
    var amount = ProgressOutput.amount(line);
    outputAt = System.nanoTime();
    heardAt = outputAt;
    amount.ifPresentOrElse(this::report, () -> progress = progress.after(line));
    return amount.isPresent();
  }

  /** Publishes the amount with the remaining time. Progress counts as a sign of the source. */
  public synchronized void report(Rebuilding.Amount amount) {
    var now = HostClock.now();
    if (pace.filter(it -> it.done() == amount.copied()).isEmpty()) {
      outputAt = System.nanoTime();
      heardAt = outputAt;
    }
    var next =
        pace.map(it -> it.after(amount.copied(), now))
            .orElseGet(() -> Pace.startingAt(amount.copied(), now));
    pace = Optional.of(next);
    var estimated = amount.with(next.remaining(amount.total(), now));
    progress = progress.at(estimated);
    copied.accept(estimated);
  }

  @Override
  public void outputEnded() {
    progress = progress.outputEnded();
  }

  /**
   * Runs the task on its own thread, and interrupts that thread to cancel it.
   *
   * @return the task's result, also after a cancellation
   */
  public <T> T during(Supplier<T> task) {
    outputAt = System.nanoTime();
    heardAt = outputAt;
    var result = new CompletableFuture<T>();
    var worker =
        BlockingWork.start(work, task::get, result::complete, result::completeExceptionally);
    try {
      var loggedAt = System.nanoTime();
      while (!worker.join(POLL_EVERY) && ended.isEmpty()) {
        if (since(loggedAt).compareTo(LOG_EVERY) >= 0) {
          loggedAt = System.nanoTime();
          LOG.info("{}: {}", work, progress.text(since(outputAt)));
        }
        if (!progress.received()) {
          ask();
          ended = rule.reasonToAbort(since(heardAt));
        }
      }
      if (ended.isPresent()) {
        worker.interrupt();
      }
    } catch (InterruptedException e) {
      worker.interrupt();
      Thread.currentThread().interrupt();
    }
    return result.join();
  }

  /** Probes the source, because a program prints nothing while it waits for a checkpoint there. */
  private void ask() {
    if (since(heardAt).compareTo(ASK_AFTER) >= 0 && asking.compareAndSet(false, true)) {
      BackgroundTask.start(
          "ask " + server,
          () -> {
            if (answers(server, ANSWER_TIMEOUT)) {
              heardAt = System.nanoTime();
            }
            asking.set(false);
          });
    }
  }

  private static Duration since(long nanoTime) {
    return Duration.ofNanos(System.nanoTime() - nanoTime);
  }

  /**
   * Whether the server answers an SSLRequest. That needs neither a login nor a free connection
   * slot, and detects a frozen server whose kernel still accepts connections.
   */
  static boolean answers(Endpoint server, Duration timeout) {
    var millis = Math.toIntExact(timeout.toMillis());
    try (var socket = new Socket()) {
      socket.connect(new InetSocketAddress(server.host(), server.port()), millis);
      socket.setSoTimeout(millis);
      socket.getOutputStream().write(SSL_REQUEST);
      return socket.getInputStream().read() >= 0;
    } catch (IOException e) {
      return false;
    }
  }
}
