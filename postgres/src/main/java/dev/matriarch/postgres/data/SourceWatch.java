package dev.matriarch.postgres.data;

import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.status.Rebuilding;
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
 * Looks after work that needs another server, and ends it once that makes no sense any more. A
 * program that copies cannot tell a source that is gone from one that takes long. It also says how
 * far the work is.
 *
 * <p>For one operation; the programs' output comes on threads of its own.
 */
public final class SourceWatch implements PgCommand.Listener {
  /** The time-out of a program that is looked after: it may take as long as it gets on. */
  static final Duration UNTIL_ENDED = Duration.ofNanos(Long.MAX_VALUE);

  private static final Logger LOG = LoggerFactory.getLogger(SourceWatch.class);
  private static final Duration LOOK_EVERY = Duration.ofMillis(100);
  private static final Duration ASK_AFTER = Duration.ofSeconds(2);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration TELL_EVERY = Duration.ofSeconds(10);

  /** SSLRequest (PostgreSQL documentation, "Message Formats"). */
  private static final byte[] FIRST_WORD = {0, 0, 0, 8, 0x04, (byte) 0xd2, 0x16, 0x2f};

  /** What says that the work is to end early. */
  public interface Rule {
    /**
     * Asked all the time.
     *
     * @param silence for how long neither data nor an answer has come from the source
     * @return why to end; empty: go on
     */
    Optional<String> whyEnd(Duration silence);
  }

  private final String work;
  private final Endpoint server;
  private final Rule rule;
  private final Consumer<Rebuilding.Amount> copied;
  private final AtomicBoolean asking = new AtomicBoolean();
  private volatile long heardAt = System.nanoTime();
  private volatile long newsAt = heardAt;
  private volatile CopyProgress progress = CopyProgress.NONE;
  private volatile Optional<String> ended = Optional.empty();

  /**
   * Watches nothing yet.
   *
   * @param work for the log, "copy of n1"
   * @param copied hears how far it is, on any thread
   */
  public SourceWatch(String work, Endpoint server, Rule rule, Consumer<Rebuilding.Amount> copied) {
    this.work = work;
    this.server = server;
    this.rule = rule;
    this.copied = copied;
  }

  /** Why the work was ended early; empty: it was not. */
  Optional<String> ended() {
    return ended;
  }

  CopyProgress progress() {
    return progress;
  }

  @Override
  public boolean isNews(String line) {
    progress = progress.after(line);
    newsAt = System.nanoTime();
    heardAt = newsAt;
    var amount = CopyProgress.amount(line);
    amount.ifPresent(copied);
    return amount.isPresent();
  }

  @Override
  public void heardAll() {
    progress = progress.heardAll();
  }

  /**
   * Does the work on a thread of its own, which is interrupted to end it.
   *
   * @return what the work makes of the interrupt, if it was ended
   */
  public <T> T during(Supplier<T> task) {
    newsAt = System.nanoTime();
    heardAt = newsAt;
    var result = new CompletableFuture<T>();
    var worker =
        BlockingWork.start(work, task::get, result::complete, result::completeExceptionally);
    try {
      var toldAt = System.nanoTime();
      while (!worker.join(LOOK_EVERY) && ended.isEmpty()) {
        if (since(toldAt).compareTo(TELL_EVERY) >= 0) {
          toldAt = System.nanoTime();
          LOG.info("{}: {}", work, progress.text(since(newsAt)));
        }
        if (!progress.received()) {
          ask();
          ended = rule.whyEnd(since(heardAt));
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

  /** Whoever waits for a checkpoint there hears nothing for long. */
  private void ask() {
    if (since(heardAt).compareTo(ASK_AFTER) >= 0 && asking.compareAndSet(false, true)) {
      Thread.ofVirtual()
          .name("ask " + server)
          .start(() -> {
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
   * Whether a server reads what it is sent. That takes neither a login nor a free place, and a
   * frozen one, whose kernel takes connections all the same, does not.
   */
  static boolean answers(Endpoint server, Duration timeout) {
    var millis = Math.toIntExact(timeout.toMillis());
    try (var socket = new Socket()) {
      socket.connect(new InetSocketAddress(server.host(), server.port()), millis);
      socket.setSoTimeout(millis);
      socket.getOutputStream().write(FIRST_WORD);
      return socket.getInputStream().read() >= 0;
    } catch (IOException e) {
      return false;
    }
  }
}
