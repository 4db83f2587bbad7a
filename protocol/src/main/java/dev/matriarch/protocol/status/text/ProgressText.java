package dev.matriarch.protocol.status.text;

import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/** The progress of backups, restores, clones and dumps, as operators read it. See {@link Pace}. */
public final class ProgressText {
  private ProgressText() {}

  /** Such as {@code 42%, about 3 min left}. */
  public static String of(int percent, Optional<Duration> remaining) {
    return percent + "%" + left(remaining);
  }

  /** Such as {@code 42% of 10.0 GB, about 3 min left}. */
  public static String of(long doneBytes, long totalBytes, Optional<Duration> remaining) {
    var percent = totalBytes > 0 ? Math.clamp(doneBytes * 100 / totalBytes, 0, 100) : 0;
    return percent + "% of " + size(totalBytes) + left(remaining);
  }

  /** A suffix such as {@code , about 3 min left}, or "". */
  public static String left(Optional<Duration> remaining) {
    return remaining.map(it -> ", about " + time(it) + " left").orElse("");
  }

  /** With PostgreSQL's units, which are powers of 1024. */
  public static String size(long bytes) {
    if (bytes < 1L << 30) {
      return bytes < 1L << 20 ? Math.ceilDiv(bytes, 1024) + " kB" : (bytes >> 20) + " MB";
    }
    return bytes < 1L << 40
        ? String.format(Locale.ROOT, "%.1f GB", bytes / (double) (1L << 30))
        : String.format(Locale.ROOT, "%.1f TB", bytes / (double) (1L << 40));
  }

  /** Rounded up coarsely, so that the text does not change with every estimate. */
  private static String time(Duration time) {
    if (time.toSeconds() <= 50) {
      return Math.max(1, Math.ceilDiv(time.toSeconds(), 5)) * 5 + " s";
    }
    var minutes = Math.ceilDiv(time.toSeconds(), 60);
    if (minutes < 60) {
      return minutes + " min";
    }
    var tens = Math.ceilDiv(minutes, 10);
    return tens / 6 + " h" + (tens % 6 == 0 ? "" : " " + tens % 6 * 10 + " min");
  }
}
