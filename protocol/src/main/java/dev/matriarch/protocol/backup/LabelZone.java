package dev.matriarch.protocol.backup;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/**
 * The time zone in which pgBackRest takes a backup. It labels the backup with the local time,
 * orders backups by their labels, and refuses one whose label would not be the last. The local time
 * goes back after a failover to the west, and when daylight saving time ends.
 *
 * <p>UTC for all would not do: earlier backups and the operator's own are labeled in local time.
 */
public final class LabelZone {
  private static final Pattern TIME = Pattern.compile("\\d{8}-\\d{6}");
  private static final DateTimeFormatter FORMAT = DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss");

  private LabelZone() {}

  /**
   * The value of {@code TZ}: the host's offset, or the least one that puts {@code now} after all
   * labels. A label that no time zone explains comes from a wrong clock, and is ignored.
   */
  public static String of(List<String> labels, Instant now, ZoneId host) {
    var seconds =
        labels.stream()
            .flatMap(it -> TIME.matcher(it).results())
            .flatMapToLong(it -> secondsAsUtc(it.group()))
            .map(it -> it + 1 - now.getEpochSecond())
            .filter(it -> it <= ZoneOffset.MAX.getTotalSeconds())
            .reduce(host.getRules().getOffset(now).getTotalSeconds(), Math::max);
    // POSIX counts westward.
    return "LOCAL" + (seconds == 0 ? "0" : ZoneOffset.ofTotalSeconds((int) -seconds).getId());
  }

  private static LongStream secondsAsUtc(String time) {
    try {
      return LongStream.of(LocalDateTime.parse(time, FORMAT).toEpochSecond(ZoneOffset.UTC));
    } catch (DateTimeException _) {
      return LongStream.empty();
    }
  }
}
