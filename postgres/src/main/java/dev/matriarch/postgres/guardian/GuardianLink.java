package dev.matriarch.postgres.guardian;

import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.node.GuardianRules;
import dev.matriarch.protocol.node.state.HaView;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The supervisor's hand on the guardian process, with what that was told last. Touched by the
 * supervisor only; nothing here blocks.
 */
public final class GuardianLink {
  private static final Logger LOG = LoggerFactory.getLogger(GuardianLink.class);

  /** From so long before the deadline on the guardian stops PostgreSQL. */
  private static final Duration MARGIN = Duration.ofMillis(500);

  /** A deadline that is later by less is not worth a line. */
  private static final Duration STEP = Duration.ofMillis(250);

  /** A guardian that nobody has spoken to for so long is asked whether it still reads. */
  private static final Duration SILENCE = Duration.ofSeconds(1);

  /** What the guardian was last told. */
  private sealed interface Told {
    record Nothing() implements Told {}

    record Deadline(Duration until) implements Told {}

    record Open() implements Told {}
  }

  private Optional<Guardian> guardian = Optional.empty();
  private Told told = new Told.Nothing();
  private Duration spokenAt = Duration.ZERO;
  private GuardianClock clock = new GuardianClock.Related(0);
  private Optional<Watchdog> watchdog = Optional.empty();

  /** Has each guardian hold the host's watchdog device while it has a deadline. */
  public void use(Watchdog device) {
    watchdog = Optional.of(device);
  }

  /** How the clock of guardians is related to the host's, as long as there is none to ask. */
  public void use(GuardianClock before) {
    clock = before;
  }

  /** Why this node must not lead as far as the guardian's clock and the watchdog are concerned. */
  public Optional<String> obstacle(Duration ttl) {
    return clock.obstacle().or(() -> watchdog.flatMap(it -> it.obstacle(ttl)));
  }

  /** Whether a guardian is present, and holds the watchdog device if one is required. */
  public boolean protects() {
    return guardian.isPresent() && watchdog.map(Watchdog::allowsPrimary).orElse(true);
  }

  public boolean isThere() {
    return guardian.isPresent();
  }

  /** Whether the PostgreSQL that it watches is there. */
  public boolean postmasterRuns() {
    return guardian.filter(it -> it.postmaster().alive()).isPresent();
  }

  public boolean isOf(Guardian other) {
    return guardian.equals(Optional.of(other));
  }

  /**
   * A guardian that was just started.
   *
   * @param deadline what it was started with, if its PostgreSQL may be a primary
   */
  public void watch(Guardian started, Optional<Duration> deadline) {
    guardian.ifPresent(Guardian::close);
    guardian = Optional.of(started);
    clock = started.clock();
    told = deadline.<Told>map(Told.Deadline::new).orElseGet(Told.Nothing::new);
  }

  /** The guardian has ended, or its PostgreSQL has. */
  public void letGo() {
    guardian.ifPresent(Guardian::close);
    guardian = Optional.empty();
    told = new Told.Nothing();
  }

  /** Tells what is new; false if there turned out to be no guardian any more that listens. */
  public boolean obey(GuardianRules.Order order) {
    return guardian.map(it -> isListening(it) && obey(it, order)).orElse(true);
  }

  private boolean obey(Guardian it, GuardianRules.Order order) {
    return switch (order) {
      case GuardianRules.Order.StopBefore(var until, var ttl, var spare) -> {
        var there =
            isNews(until)
                ? delivered(it.setDeadline(until.toMillis()), new Told.Deadline(until))
                : isThereAfterSilence(it);
        watchdog.filter(_ -> there).ifPresent(device -> device.give(it, ttl, spare));
        yield there;
      }
      case GuardianRules.Order.LetRun() ->
          told instanceof Told.Open
              ? isThereAfterSilence(it)
              : delivered(it.clearDeadline(), new Told.Open());
      case GuardianRules.Order.Nothing() -> isThereAfterSilence(it);
    };
  }

  private boolean isListening(Guardian it) {
    // One that is ending PostgreSQL at its deadline reads no more, and is not to be disturbed.
    var ending =
        told instanceof Told.Deadline(var until)
            && HostClock.now().compareTo(until.minus(MARGIN)) >= 0;
    if (!ending && it.isDeaf()) {
      LOG.warn("the guardian (process {}) is not reading its input", it.process().pid());
      return false;
    }
    return !it.hasEnded() || endedWithPostgres(it);
  }

  /** Then the end of PostgreSQL is the news, which comes by itself. */
  private static boolean endedWithPostgres(Guardian it) {
    return !it.postmaster().alive();
  }

  private boolean isThereAfterSilence(Guardian it) {
    return HostClock.now().minus(spokenAt).compareTo(SILENCE) < 0 || delivered(it.ping(), told);
  }

  private boolean isNews(Duration until) {
    return !(told instanceof Told.Deadline(var old))
        || until.minus(old).compareTo(STEP) >= 0
        || until.compareTo(old) < 0;
  }

  private boolean delivered(Guardian.Told result, Told line) {
    spokenAt = HostClock.now();
    return switch (result) {
      case DELIVERED -> {
        told = line;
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

  public HaView.GuardianDeadline fence(Duration now) {
    return switch (told) {
      case Told.Nothing() -> new HaView.GuardianDeadline.None();
      case Told.Open() -> new HaView.GuardianDeadline.Open();
      case Told.Deadline _ when watchdog.filter(it -> !it.allowsPrimary()).isPresent() ->
          new HaView.GuardianDeadline.None();
      case Told.Deadline(var until) ->
          new HaView.GuardianDeadline.In(until.minus(MARGIN).minus(now));
    };
  }
}
