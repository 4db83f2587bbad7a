package dev.matriarch.protocol.operator.request;

import dev.matriarch.protocol.model.Lsn;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;

/** Where a recovery stops. */
public sealed interface RestoreTarget {
  String LATEST = "latest";
  String POINT = "point:";

  /** PostgreSQL refuses a longer name for a restore point. */
  int NAME_LENGTH_MAX = 63;

  /** Commits after this time are left out. */
  record At(OffsetDateTime time) implements RestoreTarget {}

  /** The WAL records that begin at or after this position are left out. */
  record Position(Lsn lsn) implements RestoreTarget {}

  /** The last call of {@code pg_create_restore_point} with this name. */
  record Point(String name) implements RestoreTarget {}

  /** The end of the WAL archive. */
  record Latest() implements RestoreTarget {}

  /** In a form that {@link #parse} reads. PostgreSQL reads that of a time or a position. */
  default String text() {
    return switch (this) {
      case At(var time) -> ScheduledTime.SHOWN.format(time);
      case Position(var lsn) -> lsn.format();
      case Point(var name) -> POINT + name;
      case Latest() -> LATEST;
    };
  }

  /** Whether the same target can mean other data later. */
  default boolean moves() {
    return switch (this) {
      case At _, Position _ -> false;
      case Point _, Latest _ -> true;
    };
  }

  /** Whether something that happened at {@code moment} can precede the target. */
  default boolean isAfter(Instant moment) {
    return switch (this) {
      case At(var time) -> time.toInstant().isAfter(moment);
      case Position _, Point _, Latest _ -> true;
    };
  }

  /**
   * Reads a time with its zone, an LSN, {@code point:NAME} or {@code latest}.
   *
   * @throws IllegalArgumentException with a message for the operator
   */
  static RestoreTarget parse(String text) {
    var written = text.strip();
    if (written.equalsIgnoreCase(LATEST)) {
      return new Latest();
    }
    if (written.matches("\\p{XDigit}{1,8}/\\p{XDigit}{1,8}")) {
      return new Position(Lsn.parse(written));
    }
    if (written.startsWith(POINT)) {
      return point(text.stripLeading().substring(POINT.length()));
    }
    try {
      if (ScheduledTime.read(written) instanceof OffsetDateTime time) {
        return new At(time);
      }
    } catch (DateTimeException _) {
      throw new IllegalArgumentException(
          "'%s' is not a valid time. Use a format like '2027-03-14 02:00:00+01', an LSN like 0/3000148, point:NAME, or latest."
              .formatted(written));
    }
    throw new IllegalArgumentException(ScheduledTime.withoutZone(written));
  }

  private static Point point(String name) {
    if (name.isEmpty()
        || name.length() > NAME_LENGTH_MAX
        || name.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException(
          "the name of a restore point must have 1 to %d printable characters."
              .formatted(NAME_LENGTH_MAX));
    }
    return new Point(name);
  }
}
