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
 * The clock by which the guardian ends a lease, {@code /proc/uptime}, as seen from {@link
 * HostClock}.
 *
 * <p>On a host the two are one. In a container lxcfs puts a file of its own there, which tells the
 * container's age. What lies between them is constant then, and a deadline is told to the guardian
 * by its own clock. Reading that file may take as long as lxcfs hangs.
 */
public sealed interface GuardianClock {
  /**
   * Both clocks run alike.
   *
   * @param behindMillis what the guardian's clock shows less than the host's
   */
  record Related(long behindMillis) implements GuardianClock {
    /** A point in time of the host's clock, as the guardian's clock shows it. */
    public long show(long bootMillis) {
      return bootMillis - behindMillis;
    }
  }

  /** No deadline can be told; {@code reason} has what to do. */
  record Unrelated(String reason) implements GuardianClock {}

  /**
   * One look at the guardian's clock.
   *
   * @param before the host's clock before the look, and {@code after} after it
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

  /** The file has hundredths of a second. */
  long STEP = 10;

  int READINGS = 20;
  Duration BETWEEN_READINGS = Duration.ofMillis(5);

  /** A clock that moves in whole seconds, or jumps, strays by more than this in all readings. */
  long STRAYING_MAX = 50;

  /** Takes a tenth of a second where the clocks differ. */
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

  /**
   * Finds the difference. A pause in the middle of a reading makes the clock look farther behind
   * than it is, so the nearest one counts.
   */
  static GuardianClock relate(List<Reading> readings) {
    var behind = readings.stream().mapToLong(it -> it.after - it.shown).min().orElseThrow();
    var farthest = readings.stream().mapToLong(it -> it.before - it.shown).max().orElseThrow();
    return farthest - behind <= STRAYING_MAX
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

  /** Why this node must not lead; empty where deadlines can be told. */
  default Optional<String> obstacle() {
    return this instanceof Unrelated(var reason) ? Optional.of(reason) : Optional.empty();
  }
}
