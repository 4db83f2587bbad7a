package dev.matriarch.postgres.condition;

import dev.matriarch.config.source.Secrets;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The conditions that this agent's background work has found. They are published with the member's
 * status, and logged by {@code ConditionLog}. For any thread.
 */
public final class Problems {
  /** A restart of PostgreSQL can cause fewer. */
  private static final int FAILURES_IN_A_ROW = 3;

  /** Longer than a restart of PostgreSQL, and than one attempt that times out. */
  private static final Duration RETRIES_SPAN = Duration.ofSeconds(15);

  private record Retries(Duration first, Duration last, String message) {
    boolean haveEnded(Duration now) {
      return now.minus(last).compareTo(RETRIES_SPAN) > 0;
    }
  }

  private final Map<String, Retries> retriesByTask = new ConcurrentHashMap<>();
  private final Map<String, Condition> bySubject = new ConcurrentHashMap<>();
  private final Map<String, Integer> failuresByTask = new ConcurrentHashMap<>();

  /**
   * Replaces what was reported about a subject.
   *
   * @param problem a sentence whose subject is the member and is left out, such as "could not
   *     promote PostgreSQL: ..."; empty: it is resolved
   */
  public void report(ConditionCode code, String subject, Optional<String> problem) {
    report(subject, problem.map(code::of));
  }

  /** As above, for a condition that may have advice. */
  public void report(String subject, Optional<Condition> problem) {
    problem.ifPresentOrElse(
        it -> bySubject.put(subject, it.withSubject(subject)), () -> bySubject.remove(subject));
  }

  /**
   * Repeated failures become a condition with the last message, until the task has {@link
   * #succeeded}.
   */
  public void failed(String task, String message) {
    if (failuresByTask.merge(task, 1, Integer::sum) >= FAILURES_IN_A_ROW) {
      report(ConditionCode.subjectOfTask(task), Optional.of(keepsFailing(task, message)));
    }
  }

  private static Condition keepsFailing(String task, String message) {
    return ConditionCode.TASK_FAILING
        .of("the task \"%s\" keeps failing: %s".formatted(task, Secrets.hidden(message)))
        .withSubject(ConditionCode.subjectOfTask(task));
  }

  /**
   * As {@link #failed}, for work that is retried every few seconds while it is needed. The
   * condition ends when the failures stop.
   */
  public void retrying(String task, String message) {
    retrying(task, message, HostClock.now());
  }

  void retrying(String task, String message, Duration now) {
    retriesByTask.merge(
        task,
        new Retries(now, now, message),
        (before, next) -> before.haveEnded(now) ? next : new Retries(before.first(), now, message));
  }

  /** The message of some exceptions, such as a file's name, means nothing without their type. */
  public void failed(String task, Throwable failure) {
    failed(task, failure.toString());
  }

  /** Also for a task that is no longer needed. */
  public void succeeded(String task) {
    retriesByTask.remove(task);
    if (failuresByTask.remove(task) != null) {
      bySubject.remove(ConditionCode.subjectOfTask(task));
    }
  }

  public Optional<String> about(String subject) {
    return Optional.ofNullable(bySubject.get(subject)).map(Condition::text);
  }

  /** Ordered by subject. */
  public List<Condition> all() {
    return all(HostClock.now());
  }

  List<Condition> all(Duration now) {
    var all = new TreeMap<>(bySubject);
    retriesByTask.values().removeIf(it -> it.haveEnded(now));
    retriesByTask.forEach((task, it) -> {
      if (it.last().minus(it.first()).compareTo(RETRIES_SPAN) >= 0) {
        all.put(ConditionCode.subjectOfTask(task), keepsFailing(task, it.message()));
      }
    });
    return List.copyOf(all.values());
  }
}
