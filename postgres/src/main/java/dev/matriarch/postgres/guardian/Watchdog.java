package dev.matriarch.postgres.guardian;

import static dev.matriarch.postgres.os.HostClock.now;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.config.settings.WatchdogSettings;
import dev.matriarch.postgres.os.BackgroundTask;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the kernel's watchdog device, which resets the host unless it gets regular keepalives.
 *
 * <p>The device protects against a failure of the guardian, which keeps it open while it has a
 * deadline. The agent does not hold it, so a crash of the agent resets no host. This class sets the
 * timeout, which a shell script cannot do, and verifies that the guardian has opened the device.
 * Only {@link WatchdogDevice#prepare} blocks, and it runs on a thread of its own.
 */
public final class Watchdog {
  private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);

  /** It is a failure if the guardian is not seen with the device open for this long. */
  private static final Duration OPENED_WITHIN = Duration.ofSeconds(1);

  private static final Duration CHECK_EVERY = Duration.ofMillis(500);

  /**
   * The delay before a retry. If the device is required, this node cannot be the leader meanwhile.
   */
  private static final Duration RETRY = Duration.ofSeconds(30);

  /** The maximum age of a lease renewal when the guardian acts on it. */
  private static final Duration RENEWAL = Duration.ofMillis(600);

  /** The guardian and the lease for which the device is configured. */
  private record Terms(Guardian guardian, Duration ttl, Duration spare) {}

  private sealed interface State {
    record Idle() implements State {}

    record Preparing(Terms terms) implements State {}

    /** The guardian has been told to open the device; {@code seen} is when it last had it open. */
    record Given(Terms terms, boolean held, Duration seen, Duration checkedAt) implements State {}

    record Failed(Terms terms, Duration at, String reason) implements State {}
  }

  private final WatchdogSettings settings;

  @GuardedBy("this")
  private State state = new State.Idle();

  @GuardedBy("this")
  private String lastWarning = "";

  /**
   * The last call of {@link #arm}. A gap means that the guardian had no deadline, and closed the
   * device.
   */
  @GuardedBy("this")
  private Duration calledAt = Duration.ZERO;

  public Watchdog(WatchdogSettings settings) {
    this.settings = settings;
  }

  private boolean isRequired() {
    return settings.mode() == WatchdogSettings.Mode.REQUIRED;
  }

  /**
   * Why a required watchdog prevents this node from being the leader. The check does not open the
   * device, because some devices cannot be disarmed again.
   */
  public synchronized Optional<String> obstacle(Duration ttl) {
    if (!isRequired()) {
      return Optional.empty();
    }
    return problem(ttl)
        .or(() ->
            state instanceof State.Failed(_, var at, var reason) && isRecent(at)
                ? Optional.of(reason)
                : Optional.empty())
        .map(it -> "the watchdog is required, and " + it);
  }

  private static boolean isRecent(Duration at) {
    return now().minus(at).compareTo(RETRY) < 0;
  }

  /** Whether a primary may run: the guardian holds the device, or need not. */
  public synchronized boolean allowsPrimary() {
    return !isRequired() || (state instanceof State.Given given && given.held);
  }

  /**
   * Gives the device to a guardian that has a deadline; to be called with each renewal.
   *
   * @param ttl length of the lease
   * @param spare how much later than the guardian's deadline the lease ends
   */
  public synchronized void arm(Guardian guardian, Duration ttl, Duration spare) {
    if (settings.mode() == WatchdogSettings.Mode.OFF) {
      return;
    }
    var terms = new Terms(guardian, ttl, spare);
    var now = now();
    if (state instanceof State.Given given && now.minus(calledAt).compareTo(OPENED_WITHIN) >= 0) {
      state = new State.Given(given.terms, false, now, Duration.ZERO); // it must reopen the device
    }
    calledAt = now;
    state =
        switch (state) {
          case State.Preparing preparing -> preparing;
          case State.Given given when given.terms.equals(terms) -> checkOpen(given, now);
          case State.Failed failed when failed.terms.equals(terms) && isRecent(failed.at) -> failed;
          case State.Idle _, State.Given _, State.Failed _ -> prepare(terms);
        };
  }

  @GuardedBy("this")
  private State checkOpen(State.Given given, Duration now) {
    var interval = given.held ? CHECK_EVERY : Duration.ZERO;
    if (now.minus(given.checkedAt).compareTo(interval) < 0) {
      return given;
    }
    if (given.terms.guardian.hasOpen(settings.device())) {
      if (!given.held) {
        LOG.info("the guardian has opened the watchdog device {}", settings.device());
        lastWarning = "";
      }
      return new State.Given(given.terms, true, now, now);
    }
    return now.minus(given.seen).compareTo(OPENED_WITHIN) < 0
        ? new State.Given(given.terms, given.held, given.seen, now)
        : failed(
            given.terms,
            "the guardian has not opened %s (see the guardian's log)".formatted(settings.device()));
  }

  @GuardedBy("this")
  private State prepare(Terms terms) {
    var problem = problem(terms.ttl);
    if (problem.isPresent()) {
      return failed(terms, problem.get());
    }
    var ready = new WatchdogDevice(settings.device(), settings.testing());
    var wanted = firesAfter(terms.ttl);
    BackgroundTask.start(
        "watchdog",
        () -> {
          try {
            if (terms.guardian.hasOpen(settings.device())) {
              terms.guardian.releaseWatchdog();
            }
            prepared(terms, wanted, ready.prepare(wanted));
          } catch (RuntimeException | Error e) {
            prepared(terms, wanted, new WatchdogDevice.Setting.Unusable("unexpected error: " + e));
          }
        });
    return new State.Preparing(terms);
  }

  private synchronized void prepared(Terms terms, Duration wanted, WatchdogDevice.Setting setting) {
    state =
        switch (setting) {
          case WatchdogDevice.Setting.Set() -> given(terms, wanted);
          case WatchdogDevice.Setting.Unsupported(var how) -> {
            var reason =
                "%s %s, but a timeout of %d s is required"
                    .formatted(settings.device(), how, wanted.toSeconds());
            if (isRequired()) {
              yield failed(terms, reason);
            }
            warn(reason + "; it may reset the host only after the lease has expired");
            yield given(terms, wanted);
          }
          case WatchdogDevice.Setting.Unusable(var reason) -> failed(terms, reason);
        };
  }

  private State given(Terms terms, Duration firesAfter) {
    return switch (terms.guardian.holdWatchdog(settings.device(), firesAfter, terms.spare)) {
      case DELIVERED -> new State.Given(terms, false, now(), Duration.ZERO);
      case PAST, UNRELATED, STUCK, GONE -> new State.Idle(); // retried at the next renewal
    };
  }

  @GuardedBy("this")
  private State failed(Terms terms, String reason) {
    warn(reason + (isRequired() ? "" : "; continuing without a watchdog"));
    return new State.Failed(terms, now(), reason);
  }

  /** Logs a warning unless it repeats the last one, so that retries do not fill the log. */
  @GuardedBy("this")
  private void warn(String what) {
    if (!lastWarning.equals(what)) {
      lastWarning = what;
      LOG.warn("watchdog: {}", what);
    }
  }

  /** Any problem that can be detected without opening the device. */
  public Optional<String> problem(Duration ttl) {
    var device = settings.device();
    if (!Files.exists(device)) {
      return Optional.of("the device %s does not exist (load its driver)".formatted(device));
    }
    if (!settings.testing() && !isCharacterDevice(device)) {
      return Optional.of("%s is not a character device".formatted(device));
    }
    if (!Files.isWritable(device)) {
      return Optional.of("the agent's user has no write permission on %s".formatted(device));
    }
    var after = firesAfter(ttl);
    return after.isPositive() && after.plus(RENEWAL).compareTo(ttl) < 0
        ? Optional.empty()
        : Optional.of(
            "a ttl of %d s and a safety_margin of %d s give a timeout of %d s, which must be at least 1 s and less than ttl"
                .formatted(
                    ttl.toSeconds(), settings.safetyMargin().toSeconds(), after.toSeconds()));
  }

  private static boolean isCharacterDevice(Path device) {
    try {
      var mode = (int) Files.getAttribute(device, "unix:mode");
      return (mode & 0170000) == 0020000;
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }

  /** The device's timeout, rounded down to the whole seconds that drivers use. */
  private Duration firesAfter(Duration ttl) {
    var margin = settings.safetyMargin();
    return Duration.ofSeconds(
        (margin.isNegative() ? ttl.dividedBy(2) : ttl.minus(margin)).toSeconds());
  }
}
