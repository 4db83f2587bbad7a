package dev.matriarch.protocol.pooler;

import dev.matriarch.protocol.model.Endpoint;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Decides when one PgBouncer process reloads, by comparing the agent's files with what it shows.
 *
 * <p>For example, b becomes the primary while PgBouncer has no free file descriptor. The agent
 * writes b into its file, and version 1.18 answers RELOAD with success, although it could not open
 * the file. It still shows the previous checksum, so the reload is repeated, also by the next
 * agent. The {@link Schedule} says only when, and never whether, a reload is needed.
 */
public final class ReloadRules {
  /**
   * Like PAUSE, RELOAD fails the logins to the server that it interrupts, so it waits this long for
   * a quiet moment.
   */
  private static final Duration POSTPONED_MAX = Duration.ofSeconds(5);

  private static final Duration REPEAT_MAX = Duration.ofMinutes(1);
  private static final int ATTEMPTS_FOR_SETTINGS = 4;

  /** What is in the agent's files. The checksum covers the primary and the login settings. */
  public record Wanted(Endpoint primary, String checksum) {}

  /**
   * What PgBouncer shows of the agent's file.
   *
   * @param target empty unless it has loaded a whole file
   * @param checksum of the last file that it began to load; an empty string if there is none
   */
  public record Loaded(Optional<Endpoint> target, String checksum) {
    public static final Loaded NOTHING = new Loaded(Optional.empty(), "");

    /** Whether it has stopped at an invalid entry of this file. */
    public boolean rejects(Wanted wanted) {
      return target.isEmpty() && checksum.equals(wanted.checksum());
    }
  }

  /**
   * One PgBouncer process.
   *
   * @param lacksSettings whether its files have settings that it does not show
   * @param omitsFile whether its own file shows no include of the agent's
   */
  public record Observed(Loaded loaded, boolean lacksSettings, boolean omitsFile) {
    boolean has(Wanted wanted) {
      return hasFile(wanted) && !lacksSettings;
    }

    boolean hasFile(Wanted wanted) {
      return loaded.checksum().equals(wanted.checksum()) && routesAs(wanted);
    }

    /** It was never set up for the agent, so another reload would only disturb its clients. */
    boolean ignoresFile() {
      return omitsFile && loaded.equals(Loaded.NOTHING);
    }

    boolean routesAs(Wanted wanted) {
      return loaded.target().equals(Optional.of(wanted.primary()));
    }
  }

  /** What to do now. */
  public enum Step {
    WAIT,
    /** Close the connections to the previous primary, and reload. Clients are waiting. */
    REROUTE,
    RELOAD,
    /** Reload unless PgBouncer is logging in to the server. */
    RELOAD_IF_QUIET
  }

  /**
   * The pace of the reloads for the file with this checksum.
   *
   * @param dueAt empty while PgBouncer has that file
   */
  public record Schedule(String checksum, int attempts, Optional<Duration> dueAt) {
    public static final Schedule NONE = new Schedule("", 0, Optional.empty());

    /** Follows each observation, and each change of the file. A change postpones no reload. */
    public Schedule seeing(Wanted wanted, Observed observed, Duration now) {
      if (observed.has(wanted)) {
        return NONE;
      }
      return checksum.equals(wanted.checksum())
          ? this
          : new Schedule(
              wanted.checksum(), 0, Optional.of(Collections.min(List.of(dueAt.orElse(now), now))));
    }

    /**
     * The intervals grow, because a reload that fails halfway can still renew all server
     * connections. A lack of file descriptors prevents even that, and can end at any time.
     */
    public Schedule reloaded(boolean lacksDescriptors, Duration now) {
      var earlier = lacksDescriptors ? 0 : attempts;
      var seconds = (long) Math.min(Math.pow(2, earlier) - 1, (double) REPEAT_MAX.toSeconds());
      return new Schedule(checksum, earlier + 1, Optional.of(now.plusSeconds(seconds)));
    }

    /** Whether PgBouncer was told to load the file, and still shows another. */
    public boolean hasFailed(Loaded loaded) {
      return attempts > 0 && !loaded.checksum().equals(checksum);
    }
  }

  private ReloadRules() {}

  /** The schedule must be {@linkplain Schedule#seeing current}. */
  public static Step next(Wanted wanted, Observed observed, Schedule schedule, Duration now) {
    if (observed.has(wanted)) {
      return Step.WAIT;
    }
    var overdue = now.minus(schedule.dueAt().orElse(now));
    var isRepetition = schedule.attempts() > 0;
    if (isRepetition && (overdue.isNegative() || observed.ignoresFile())) {
      return Step.WAIT;
    }
    // It loads the file, so a setting that it still lacks is overridden where the agent cannot see.
    if (schedule.attempts() >= ATTEMPTS_FOR_SETTINGS && observed.hasFile(wanted)) {
      return Step.WAIT;
    }
    if (!observed.routesAs(wanted)) {
      return isRepetition ? Step.RELOAD : Step.REROUTE;
    }
    return overdue.compareTo(POSTPONED_MAX) < 0 ? Step.RELOAD_IF_QUIET : Step.RELOAD;
  }
}
