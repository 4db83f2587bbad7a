package dev.matriarch.protocol.operator.request;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAccessor;
import java.util.Locale;
import java.util.Optional;

/** When an operator wants something to be done: ISO 8601 with a zone, or {@code now}. */
public sealed interface ScheduledTime {
  /** A time further ahead is rejected as a probable typo. */
  Duration FARTHEST = Duration.ofDays(366);

  DateTimeFormatter WRITTEN =
      new DateTimeFormatterBuilder()
          .parseCaseInsensitive()
          .append(DateTimeFormatter.ISO_LOCAL_DATE)
          .appendPattern("['T'][' ']")
          .append(DateTimeFormatter.ISO_LOCAL_TIME)
          .appendPattern("[' ']")
          .optionalStart()
          .appendOffset("+HHMM", "Z")
          .optionalEnd()
          .optionalStart()
          .appendOffset("+HH:mm", "Z")
          .optionalEnd()
          .toFormatter(Locale.ROOT)
          .withResolverStyle(ResolverStyle.STRICT);

  DateTimeFormatter SHOWN =
      new DateTimeFormatterBuilder()
          .appendPattern("uuuu-MM-dd'T'HH:mm:ss")
          .appendFraction(ChronoField.MICRO_OF_SECOND, 0, 6, true)
          .appendOffset("+HH:MM", "+00:00")
          .toFormatter(Locale.ROOT);

  record Now() implements ScheduledTime {}

  /**
   * A time in the future.
   *
   * @param text ISO 8601 with zone, in the form in which schedules are shown
   */
  record Later(String text) implements ScheduledTime {}

  /**
   * An invalid time.
   *
   * @param lacksZone whether only the zone is missing
   * @param why the message for the operator
   */
  record Invalid(boolean lacksZone, String why) implements ScheduledTime {}

  static ScheduledTime parse(String text, Instant now) {
    var written = text.strip();
    if (written.equalsIgnoreCase("now")) {
      return new Now();
    }
    try {
      return read(written) instanceof OffsetDateTime at
          ? judge(at, now)
          : new Invalid(true, withoutZone(written));
    } catch (DateTimeException e) {
      return new Invalid(
          false,
          "'%s' is not a valid time. Use a format like 2027-03-14T02:00+01:00, or now."
              .formatted(written));
    }
  }

  /** An {@link OffsetDateTime}, or a {@link LocalDateTime} if the zone is missing. */
  static TemporalAccessor read(String written) {
    var plain = written.replaceFirst("(?i) ?(UTC|GMT)$", "Z");
    return WRITTEN.parseBest(plain, OffsetDateTime::from, LocalDateTime::from);
  }

  static String withoutZone(String written) {
    return "'%1$s' has no time zone. Add an offset, as in %1$s+02:00, or Z for UTC."
        .formatted(written);
  }

  /** Parses the text of a {@link Later}; empty if it is not valid. */
  static Optional<Instant> instant(String shown) {
    try {
      return Optional.of(OffsetDateTime.parse(shown).toInstant());
    } catch (DateTimeException e) {
      return Optional.empty();
    }
  }

  private static ScheduledTime judge(OffsetDateTime at, Instant now) {
    var shown = SHOWN.format(at);
    var present = SHOWN.format(now.atOffset(at.getOffset()).withNano(0));
    if (at.toInstant().isBefore(now)) {
      return new Invalid(
          false, "%s is in the past; the current time is %s".formatted(shown, present));
    }
    return at.toInstant().isAfter(now.plus(FARTHEST))
        ? new Invalid(
            false,
            "%s is more than %d days ahead; the current time is %s"
                .formatted(shown, FARTHEST.toDays(), present))
        : new Later(shown);
  }
}
