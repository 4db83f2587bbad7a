package dev.matriarch.actors.condition;

import dev.matriarch.config.source.Secrets;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The conditions that this agent's background work has found. They are published with the member's
 * status, and logged by {@link ConditionLog}. For any thread.
 */
public final class Problems {
  /** A restart of PostgreSQL can cause fewer. */
  private static final int FAILURES_IN_A_ROW = 3;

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
      report(
          ConditionCode.TASK_FAILING,
          "task " + task,
          Optional.of(
              "the task \"%s\" keeps failing: %s".formatted(task, Secrets.hidden(message))));
    }
  }

  /** The message of some exceptions, such as a file's name, means nothing without their type. */
  public void failed(String task, Throwable failure) {
    failed(task, failure.toString());
  }

  /** Also for a task that is no longer needed. */
  public void succeeded(String task) {
    if (failuresByTask.remove(task) != null) {
      bySubject.remove("task " + task);
    }
  }

  public Optional<String> about(String subject) {
    return Optional.ofNullable(bySubject.get(subject)).map(Condition::text);
  }

  /** Ordered by subject. */
  public List<Condition> all() {
    return List.copyOf(new TreeMap<>(bySubject).values());
  }
}
