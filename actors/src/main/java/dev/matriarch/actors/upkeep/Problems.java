package dev.matriarch.actors.upkeep;

import dev.matriarch.protocol.lifecycle.state.server.Failures;
import dev.matriarch.protocol.status.DisplayText;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What has failed on this member and needs an operator's attention. {@code matriarch list}, the
 * REST API and the web UI show it on every member. For any thread.
 */
public final class Problems {

  private final Map<String, String> bySubject = new ConcurrentHashMap<>();

  /**
   * Replaces what was reported about a subject.
   *
   * @param problem a sentence whose subject is the member and is left out, such as "could not
   *     promote PostgreSQL: ..."; empty: it is resolved
   */
  public void report(String subject, Optional<String> problem) {
    problem.ifPresentOrElse(it -> bySubject.put(subject, it), () -> bySubject.remove(subject));
  }

  public Optional<String> about(String subject) {
    return Optional.ofNullable(bySubject.get(subject));
  }

  /** These problems and the failed operations, ordered by subject. */
  public List<String> with(Failures failures) {
    var all = new TreeMap<>(bySubject);
    failures.problems().forEach((operation, text) -> all.put(operation.name(), text));
    return all.values().stream().map(DisplayText::shortened).toList();
  }
}
