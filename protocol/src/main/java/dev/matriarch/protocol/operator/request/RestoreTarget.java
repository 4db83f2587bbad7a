package dev.matriarch.protocol.operator.request;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;

/** Where a recovery stops. */
public sealed interface RestoreTarget {
  String LATEST = "latest";

  /** Commits after this time are left out. */
  record At(OffsetDateTime time) implements RestoreTarget {}

  /** The end of the WAL archive. */
  record Latest() implements RestoreTarget {}

  /** In a form that {@link #parse} and PostgreSQL read. */
  default String text() {
    return switch (this) {
      case At(var time) -> ScheduledTime.SHOWN.format(time);
      case Latest() -> LATEST;
    };
  }

  /** Whether something that happened at {@code moment} precedes the target. */
  default boolean isAfter(Instant moment) {
    return switch (this) {
      case At(var time) -> time.toInstant().isAfter(moment);
      case Latest() -> true;
    };
  }

  /**
   * Reads a time with its zone, or {@code latest}.
   *
   * @throws IllegalArgumentException with a message for the operator
   */
  static RestoreTarget parse(String text) {
    var written = text.strip();
    if (written.equalsIgnoreCase(LATEST)) {
      return new Latest();
    }
    try {
      if (ScheduledTime.read(written) instanceof OffsetDateTime time) {
        return new At(time);
      }
    } catch (DateTimeException _) {
      throw new IllegalArgumentException(
          "'%s' is not a valid time. Use a format like '2027-03-14 02:00:00+01', or latest."
              .formatted(written));
    }
    throw new IllegalArgumentException(ScheduledTime.withoutZone(written));
  }
}
