package dev.matriarch.protocol.operator.request;

import java.time.Duration;
import java.util.List;

/** One step of {@code matriarch restore --dump}. The agent that receives it carries it out. */
public sealed interface DumpRequest extends OperatorRequest {
  /** How long a copy that lacks a named table or database waits for another request. */
  Duration COPY_KEPT_FOR = Duration.ofMinutes(15);

  /**
   * Restores a copy, dumps from it, and deletes it.
   *
   * @param tables none for the whole database
   */
  record Begin(
      RestoreTarget target,
      boolean stopsAtHole,
      boolean allowsDamage,
      String database,
      List<String> tables)
      implements DumpRequest {
    public Begin {
      tables = List.copyOf(tables);
    }
  }

  /** Describes this member's last dump. */
  record Status() implements DumpRequest {}

  /** Ends the dump, and deletes its copy. */
  record Abort() implements DumpRequest {}
}
