package dev.matriarch.simulator.basis;

import java.time.Duration;
import java.util.Optional;

/**
 * Models the guardian, the parent process of PostgreSQL. A margin before its deadline it stops the
 * server, even a standby that is about to be promoted. It keeps running while the agent hangs.
 */
public final class Guardian {
  /** The longest interval between two checks of the clock, in microseconds. */
  public static final long LOOKS_EVERY_US = 10_000;

  /** The PostgreSQL that it watches over. */
  public interface Ward {
    /** The clock of the server's host. */
    HostClock clock();

    /** Whether it runs, and is not being stopped yet. */
    boolean isStoppable();

    void stop();
  }

  private final VirtualTime time;
  private final Dice dice;
  private final Duration margin;
  private final Ward ward;
  private Optional<Duration> deadline = Optional.empty();
  private boolean looking;
  private long watch;

  /**
   * @param margin how far before its deadline it begins to stop PostgreSQL
   */
  public Guardian(VirtualTime time, Dice dice, Duration margin, Ward ward) {
    this.time = time;
    this.dice = dice;
    this.margin = margin;
    this.ward = ward;
  }

  public boolean armed() {
    return deadline.isPresent();
  }

  /** The time until it stops PostgreSQL; empty without a deadline. */
  public Optional<Duration> left() {
    return deadline.map(it -> it.minus(margin).minus(ward.clock().at(time.nowUs())));
  }

  /** Whether something may become primary now: there is a deadline, and time left before it. */
  public boolean allows() {
    return left().filter(Duration::isPositive).isPresent();
  }

  /** The agent sets or extends the deadline, on the host's clock. */
  public void told(Duration until) {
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
    var left = ward.clock().untilUs(deadline.get().minus(margin), time.nowUs());
    if (left <= 0) {
      looking = false;
      if (ward.isStoppable()) {
        ward.stop();
      }
      return;
    }
    var late = dice.between(0, LOOKS_EVERY_US);
    time.after(left + late, () -> look(thisWatch));
  }
}
