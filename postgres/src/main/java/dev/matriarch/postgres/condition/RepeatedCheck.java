package dev.matriarch.postgres.condition;

import dev.matriarch.config.source.Secrets;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.condition.ConditionCode;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/**
 * Repeats blocking work in the background, one run at a time. Work that keeps throwing, or does not
 * return, becomes a condition. For one actor, which calls it regularly; no method blocks.
 */
public final class RepeatedCheck {

  private static final Duration RETRY_AFTER = Duration.ofSeconds(15);
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final Duration ARCHIVE_LIMIT = Duration.ofMinutes(5);

  /** One run. */
  public interface Work {
    void run() throws Exception;
  }

  private final String name;
  private final Duration every;
  private final Duration limit;
  private final Problems problems;
  private Optional<BackgroundTask> task = Optional.empty();
  private Optional<FutureTask<Optional<String>>> result = Optional.empty();
  private Optional<Object> subject = Optional.empty();
  private Optional<String> finding = Optional.empty();
  private Duration startedAt = Duration.ZERO;
  private Duration dueAt = Duration.ZERO;

  /**
   * @param name an imperative for the operator, such as "read the backup key"
   */
  public RepeatedCheck(String name, Duration every, Problems problems) {
    this(name, every, LIMIT, problems);
  }

  /**
   * @param limit a run that takes longer counts as hung, but is not canceled
   */
  public RepeatedCheck(String name, Duration every, Duration limit, Problems problems) {
    this.name = name;
    this.every = every;
    this.limit = limit;
    this.problems = problems;
  }

  /** For work on the WAL archive or the backup repository, which may be slow. */
  public static RepeatedCheck ofArchive(String name, Duration every, Problems problems) {
    return new RepeatedCheck(name, every, ARCHIVE_LIMIT, problems);
  }

  /**
   * Starts work that repeats by itself until it is interrupted. Its failure becomes a condition.
   */
  public static BackgroundTask loop(String name, Problems problems, Work loop) {
    problems.report(name, Optional.empty());
    return BackgroundTask.start(
        name,
        () -> {
          try {
            loop.run();
          } catch (Exception | Error e) {
            if (!(e instanceof InterruptedException) && !Thread.currentThread().isInterrupted()) {
              var stopped =
                  ConditionCode.TASK_FAILING.of(
                      "the task \"%s\" has stopped: %s"
                          .formatted(name, Secrets.hidden(e.toString())));
              problems.report(name, Optional.of(stopped.advise("Run `matriarch restart-agent`")));
              throw new IllegalStateException(e);
            }
          }
        });
  }

  /** Starts the work if it is due. */
  public void run(Duration now, Work work) {
    run(name, now, work);
  }

  /** The work is also due when its subject has changed. */
  public void run(Object current, Duration now, Work work) {
    find(
        current,
        now,
        () -> {
          work.run();
          return Optional.empty();
        });
  }

  /** As {@link #run}, for work that returns a {@link #finding}. */
  public void find(Object current, Duration now, Callable<Optional<String>> check) {
    if (task.filter(BackgroundTask::isAlive).isPresent()) {
      if (now.minus(startedAt).compareTo(limit) > 0) {
        problems.failed(name, "it has not finished within %d s".formatted(limit.toSeconds()));
      }
      return;
    }
    result.ifPresent(it -> ended(it, now));
    result = Optional.empty();
    if (now.compareTo(dueAt) >= 0 || !subject.orElse(current).equals(current)) {
      subject = Optional.of(current);
      startedAt = now;
      dueAt = now.plus(every);
      result = Optional.of(new FutureTask<>(check));
      task = Optional.of(BackgroundTask.start(name, result.get()));
    }
  }

  /** Makes the next run due at most {@code interval} after the start of the last one. */
  public void hurry(Duration interval) {
    dueAt = Collections.min(List.of(dueAt, startedAt.plus(interval)));
  }

  private void ended(FutureTask<Optional<String>> run, Duration now) {
    var hasFailed = run.state() == Future.State.FAILED;
    if (hasFailed) {
      problems.failed(name, run.exceptionNow());
    } else {
      problems.succeeded(name);
      finding = run.resultNow();
    }
    if ((hasFailed || finding.isPresent()) && every.compareTo(RETRY_AFTER) > 0) {
      dueAt = now.plus(RETRY_AFTER);
    }
  }

  /** What the last completed run has found wrong. */
  public Optional<String> finding() {
    return finding;
  }

  /** The check does not apply now: forgets all results, including that of a run in progress. */
  public void suspend(Duration until) {
    dueAt = until;
    result = Optional.empty();
    subject = Optional.empty();
    finding = Optional.empty();
    problems.succeeded(name);
  }

  /** As above, but the next run is due no earlier than it was. */
  public void suspend() {
    suspend(dueAt);
  }

  /** As {@link #suspend}, and interrupts a run in progress. */
  public void cancel() {
    result.ifPresent(it -> it.cancel(true));
    suspend(Duration.ZERO);
  }
}
