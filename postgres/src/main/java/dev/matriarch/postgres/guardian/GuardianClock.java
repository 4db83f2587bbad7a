package dev.matriarch.postgres.guardian;

import dev.matriarch.postgres.os.HostClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/**
 * The relation between the guardian's clock, {@code /proc/uptime}, and {@link HostClock}.
 *
 * <p>On a plain host they are the same clock. In a container, lxcfs replaces the file with one that
 * shows the container's age. The offset is then constant, and deadlines are converted by it.
 * Reading the file blocks if lxcfs hangs.
 */
public sealed interface GuardianClock {
  /**
   * The clocks have a constant offset.
   *
   * @param behindMillis how far the guardian's clock is behind the host's
   */
  record Related(long behindMillis) implements GuardianClock {
    /** Converts a time of the host's clock to the guardian's. */
    public long toGuardianTime(long bootMillis) {
      return bootMillis - behindMillis;
    }
  }

  /** Deadlines cannot be converted; {@code reason} includes the remedy. */
  record Unrelated(String reason) implements GuardianClock {}

  /**
   * One reading of the guardian's clock, between two readings of the host's clock, in milliseconds.
   */
  record Reading(long before, long shown, long after) {
    private static final Path FILE = Path.of("/proc/uptime");
    private static final Pattern HUNDREDTHS = Pattern.compile("(\\d{1,12})\\.(\\d\\d) .*\\s*");

    static Reading now() throws IOException {
      var before = HostClock.bootMillis();
      var text = Files.readString(FILE);
      var after = HostClock.bootMillis();
      var shown = HUNDREDTHS.matcher(text);
      if (!shown.matches()) {
        throw new IOException("it contains '%s'".formatted(text.strip()));
      }
      return new Reading(before, Long.parseLong(shown.group(1) + shown.group(2)) * STEP, after);
    }

    boolean isOfTheHost() {
      return before - STEP <= shown && shown <= after;
    }
  }

  /** The resolution of the file in milliseconds. */
  long STEP = 10;

  int READINGS = 20;
  Duration BETWEEN_READINGS = Duration.ofMillis(5);

  /**
   * The tolerated variation of the offset in milliseconds. It rejects a clock that jumps or counts
   * whole seconds.
   */
  long VARIATION_MAX = 50;

  /** Measures the offset. This takes 100 ms if the clocks differ. */
  static GuardianClock measure() {
    try {
      if (Reading.now().isOfTheHost()) {
        return new Related(0);
      }
      var readings = new ArrayList<Reading>();
      for (var n = 0; n < READINGS; n++) {
        LockSupport.parkNanos(BETWEEN_READINGS.toNanos());
        readings.add(Reading.now());
      }
      return relate(readings);
    } catch (IOException e) {
      return unrelated(String.valueOf(e.getMessage()));
    }
  }

  /** Computes the offset. A pause during a reading inflates it, so the smallest value is used. */
  static GuardianClock relate(List<Reading> readings) {
    var behind = readings.stream().mapToLong(it -> it.after - it.shown).min().orElseThrow();
    var farthest = readings.stream().mapToLong(it -> it.before - it.shown).max().orElseThrow();
    return farthest - behind <= VARIATION_MAX
        ? new Related(behind)
        : unrelated("it does not advance steadily");
  }

  private static GuardianClock unrelated(String why) {
    return new Unrelated(
        ("could not pass the lease deadline to the guardian: its clock is /proc/uptime, and %s."
                + " In a container, lxcfs on the host provides that file. Update lxcfs and restart"
                + " the container.")
            .formatted(why));
  }

  /** Why this node must not be the leader; empty if deadlines can be converted. */
  default Optional<String> obstacle() {
    return this instanceof Unrelated(var reason) ? Optional.of(reason) : Optional.empty();
  }
}
