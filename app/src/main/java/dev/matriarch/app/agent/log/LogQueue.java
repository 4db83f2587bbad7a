package dev.matriarch.app.agent.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import dev.matriarch.postgres.os.BackgroundTask;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Writes the log in the background, so that a hung disk or journal cannot hold up the lease. While
 * the log works, callers wait for their entry, and a killed agent loses none.
 */
final class LogQueue extends UnsynchronizedAppenderBase<ILoggingEvent> {

  static final String NAME = "queue";
  static final int ENTRIES_MAX = 1000;

  private static final Duration WAIT = Duration.ofMillis(20);
  private static final Duration WAIT_AT_EXIT = Duration.ofSeconds(2);

  private final Logger root;
  private final Appender<ILoggingEvent> target;
  private final BlockingQueue<Runnable> queue = new LinkedBlockingQueue<>(ENTRIES_MAX);
  private final AtomicInteger dropped = new AtomicInteger();
  private final BackgroundTask writer = new BackgroundTask("log", this::write);
  private volatile CountDownLatch overdue = new CountDownLatch(0);

  private LogQueue(Logger root) {
    this.root = root;
    target = root.iteratorForAppenders().next();
  }

  /** Puts a queue before the only appender. */
  static void install(Logger root) {
    var log = new LogQueue(root);
    log.setContext(root.getLoggerContext());
    log.setName(NAME);
    log.start();
    log.writer.start();
    root.addAppender(log);
    root.detachAppender(log.target);
  }

  @Override
  protected void append(ILoggingEvent event) {
    event.prepareForDeferredProcessing();
    submit(() -> target.doAppend(event), overdue.getCount() == 0 ? WAIT : Duration.ZERO);
  }

  @Override
  public void stop() {
    submit(writer::interrupt, WAIT_AT_EXIT);
    super.stop();
  }

  private void submit(Runnable entry, Duration wait) {
    var written = new CountDownLatch(1);
    try {
      if (!queue.offer(
          () -> {
            entry.run();
            written.countDown();
          })) {
        dropped.incrementAndGet();
      } else if (!written.await(wait.toNanos(), TimeUnit.NANOSECONDS)) {
        overdue = written;
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void write() {
    try {
      while (true) {
        queue.take().run();
        if (queue.isEmpty() && dropped.get() > 0) {
          var text =
              "dropped %d log entries, because the log could not be written in time"
                  .formatted(dropped.getAndSet(0));
          target.doAppend(new LoggingEvent(Logger.FQCN, root, Level.WARN, text, null, null));
        }
      }
    } catch (InterruptedException _) {
      target.stop();
    }
  }
}
