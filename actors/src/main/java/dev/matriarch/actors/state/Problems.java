package dev.matriarch.actors.state;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * What has failed on this member and needs an operator's attention. {@code matriarch list}, the
 * REST API and the web UI show it on every member. For any thread.
 */
public final class Problems {
  /** A member's status is sent with each change, and a program's output can be long. */
  private static final int LENGTH_MAX = 600;

  private final SortedMap<String, String> bySubject = new ConcurrentSkipListMap<>();

  /**
   * Replaces what was reported about a subject.
   *
   * @param problem a sentence whose subject is the member and is left out, such as "could not
   *     promote PostgreSQL: ..."; empty: it is resolved
   */
  public void report(String subject, Optional<String> problem) {
    problem
        .map(it ->
            it.codePointCount(0, it.length()) > LENGTH_MAX
                ? it.substring(0, it.offsetByCodePoints(0, LENGTH_MAX)) + "..."
                : it)
        .ifPresentOrElse(it -> bySubject.put(subject, it), () -> bySubject.remove(subject));
  }

  public List<String> all() {
    return List.copyOf(bySubject.values());
  }
}
