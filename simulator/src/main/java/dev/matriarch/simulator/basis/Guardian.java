package dev.matriarch.simulator.basis;

import java.time.Duration;
import java.util.Optional;

/**
 * Models the guardian, the parent process of PostgreSQL. A margin before its deadline it stops the
 * server, even a standby that is about to be promoted. It keeps running while the agent hangs.
 */
public final class Guardian {
  /** The longest interval between two checks of the clock, in microseconds. */
  public static final long POLL_EVERY_US = 10_000;

  /** The PostgreSQL that it watches over. */
  public interface Server {
    /** The clock of the server's host. */
    HostClock clock();

    /** Whether it runs, and is not being stopped yet. */
    boolean isStoppable();

    /** Whether a fault keeps the signals from taking effect. They stay pending. */
    boolean ignoresSignals();

    void stop();
  }

  private final VirtualTime time;
  private final Dice dice;
  private final Duration margin;
  private final Server server;
  private Optional<Duration> deadline = Optional.empty();
  private boolean looking;
  private long watch;

  /**
   * @param margin how far before its deadline it begins to stop PostgreSQL
   */
  public Guardian(VirtualTime time, Dice dice, Duration margin, Server server) {
    this.time = time;
    this.dice = dice;
    this.margin = margin;
    this.server = server;
  }

  public boolean armed() {
    return deadline.isPresent();
  }

  /** The time until it stops PostgreSQL; empty without a deadline. */
  public Optional<Duration> left() {
    return deadline.map(it -> it.minus(margin).minus(server.clock().at(time.nowUs())));
  }

  /** Whether something may become primary now: there is a deadline, and time left before it. */
  public boolean allows() {
    return left().filter(Duration::isPositive).isPresent();
  }

  /** The agent sets or extends the deadline, on the host's clock. */
  public void setDeadline(Duration until) {
    var latest = deadline.filter(it -> it.compareTo(until) > 0).orElse(until);
    deadline = Optional.of(latest);
    if (!looking) {
      looking = true;
      look(++watch);
    }
  }

  /** Removes the deadline. */
  public void disarmed() {
    deadline = Optional.empty();
    looking = false;
    watch++;
  }

  private void look(long thisWatch) {
    if (deadline.isEmpty() || watch != thisWatch) {
      return;
    }
    var left = server.clock().untilUs(deadline.get().minus(margin), time.nowUs());
    if (left <= 0) {
      looking = false;
      if (server.isStoppable() && server.ignoresSignals()) {
        time.after(POLL_EVERY_US, () -> look(thisWatch));
      } else if (server.isStoppable()) {
        server.stop();
      }
      return;
    }
    var late = dice.between(0, POLL_EVERY_US);
    time.after(left + late, () -> look(thisWatch));
  }
}
