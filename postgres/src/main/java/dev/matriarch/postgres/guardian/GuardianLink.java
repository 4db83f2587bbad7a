package dev.matriarch.postgres.guardian;

import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.node.GuardianRules;
import dev.matriarch.protocol.node.state.HaView;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Supervisor's connection to the current guardian. It remembers the last delivered order, so
 * that no decision relies on a deadline that the guardian did not get. Only the Supervisor uses it,
 * and no method blocks.
 */
public final class GuardianLink {
  private static final Logger LOG = LoggerFactory.getLogger(GuardianLink.class);

  /** After this long without a command, a ping checks that the guardian still reads its pipe. */
  private static final Duration PING_AFTER = Duration.ofSeconds(1);

  /** The last order that was delivered. */
  private sealed interface Sent {
    record Nothing() implements Sent {}

    record Deadline(Duration until) implements Sent {}

    record Open() implements Sent {}
  }

  private Optional<Guardian> guardian = Optional.empty();
  private Sent lastOrder = new Sent.Nothing();
  private Duration sentAt = Duration.ZERO;
  private GuardianClock clock = new GuardianClock.Related(0);
  private Optional<Watchdog> watchdog = Optional.empty();

  /** Has each guardian hold the host's watchdog device while it has a deadline. */
  public void use(Watchdog device) {
    watchdog = Optional.of(device);
  }

  /** Sets the clock offset to assume until there is a guardian. */
  public void use(GuardianClock before) {
    clock = before;
  }

  /** Why the guardian's clock or the watchdog prevents this node from being the leader. */
  public Optional<String> obstacle(Duration ttl) {
    return clock.obstacle().or(() -> watchdog.flatMap(it -> it.obstacle(ttl)));
  }

  /** Whether a guardian is present, and holds the watchdog device if one is required. */
  public boolean protects() {
    return guardian.isPresent() && watchdog.map(Watchdog::allowsPrimary).orElse(true);
  }

  public boolean isAttached() {
    return guardian.isPresent();
  }

  /** Whether the guardian's postmaster is running. */
  public boolean postmasterRuns() {
    return guardian.filter(it -> it.postmaster().alive()).isPresent();
  }

  public boolean isOf(Guardian other) {
    return guardian.equals(Optional.of(other));
  }

  /**
   * Switches to a new guardian.
   *
   * @param deadline the deadline that it was started with, if its PostgreSQL may be a primary
   */
  public void watch(Guardian started, Optional<Duration> deadline) {
    guardian.ifPresent(Guardian::close);
    guardian = Optional.of(started);
    clock = started.clock();
    lastOrder = deadline.<Sent>map(Sent.Deadline::new).orElseGet(Sent.Nothing::new);
  }

  /** Forgets the guardian, after it or its PostgreSQL has exited. */
  public void detach() {
    guardian.ifPresent(Guardian::close);
    guardian = Optional.empty();
    lastOrder = new Sent.Nothing();
  }

  /**
   * Sends the order if it has changed. Returns false if the guardian has died or is unresponsive.
   */
  public boolean send(GuardianRules.Order order) {
    return guardian.map(it -> isListening(it) && send(it, order)).orElse(true);
  }

  private boolean send(Guardian it, GuardianRules.Order order) {
    return switch (order) {
      case GuardianRules.Order.StopBefore(var until, var ttl, var spare) -> {
        var alive =
            needsUpdate(until)
                ? delivered(it.setDeadline(until.toMillis()), new Sent.Deadline(until))
                : pingIfIdle(it);
        if (alive) {
          watchdog.ifPresent(device -> device.arm(it, ttl, spare));
        }
        yield alive;
      }
      case GuardianRules.Order.LetRun() ->
          lastOrder instanceof Sent.Open
              ? pingIfIdle(it)
              : delivered(it.clearDeadline(), new Sent.Open());
      case GuardianRules.Order.Nothing() -> pingIfIdle(it);
    };
  }

  private boolean isListening(Guardian it) {
    // A guardian that is stopping PostgreSQL at its deadline does not read, and must not be
    // replaced.
    var ending =
        lastOrder instanceof Sent.Deadline(var until)
            && HostClock.now().compareTo(until.minus(ElectionTiming.GUARDIAN_MARGIN)) >= 0;
    if (!ending && it.isUnresponsive()) {
      LOG.warn("the guardian (process {}) is not reading its input", it.process().pid());
      return false;
    }
    return !it.hasExited() || endedWithPostgres(it);
  }

  /** A guardian that exits with its postmaster has not failed. That exit is reported separately. */
  private static boolean endedWithPostgres(Guardian it) {
    return !it.postmaster().alive();
  }

  private boolean pingIfIdle(Guardian it) {
    return HostClock.now().minus(sentAt).compareTo(PING_AFTER) < 0
        || delivered(it.ping(), lastOrder);
  }

  private boolean needsUpdate(Duration until) {
    return !(lastOrder instanceof Sent.Deadline(var old))
        || until.minus(old).compareTo(ElectionTiming.DEADLINE_STEP) >= 0
        || until.compareTo(old) < 0;
  }

  private boolean delivered(Guardian.SendResult result, Sent line) {
    sentAt = HostClock.now();
    return switch (result) {
      case DELIVERED -> {
        lastOrder = line;
        yield true;
      }
      case PAST, UNRELATED -> true;
      case STUCK -> {
        LOG.warn("the guardian is not reading its input; its previous deadline still applies");
        yield true;
      }
      case GONE -> guardian.filter(GuardianLink::endedWithPostgres).isPresent();
    };
  }

  public HaView.GuardianDeadline deadline(Duration now) {
    return switch (lastOrder) {
      case Sent.Nothing() -> new HaView.GuardianDeadline.None();
      case Sent.Open() -> new HaView.GuardianDeadline.Open();
      case Sent.Deadline _ when watchdog.filter(it -> !it.allowsPrimary()).isPresent() ->
          new HaView.GuardianDeadline.None();
      case Sent.Deadline(var until) ->
          new HaView.GuardianDeadline.In(until.minus(ElectionTiming.GUARDIAN_MARGIN).minus(now));
    };
  }
}
