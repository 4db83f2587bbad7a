package dev.matriarch.simulator.basis;

import java.util.PriorityQueue;

/** The simulation's true time in microseconds, and its queue of future events. */
public final class VirtualTime {
  private record Event(long atUs, long number, Runnable action) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      return atUs != other.atUs
          ? Long.compare(atUs, other.atUs)
          : Long.compare(number, other.number);
    }
  }

  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private Runnable observer = () -> {};
  private long nowUs;
  private long scheduled;

  public long nowUs() {
    return nowUs;
  }

  public void after(long delayUs, Runnable action) {
    events.add(new Event(nowUs + Math.max(1, delayUs), scheduled++, action));
  }

  /** Sets an observer that runs after every event, before the invariants are checked. */
  public void afterEach(Runnable observer) {
    this.observer = observer;
  }

  /** Runs all events until {@code endUs}, and calls {@code afterEach} after each one. */
  public void runUntil(long endUs, Runnable afterEach) {
    for (var next = events.peek(); next != null && next.atUs() <= endUs; next = events.peek()) {
      events.remove();
      nowUs = next.atUs();
      next.action().run();
      observer.run();
      afterEach.run();
    }
    nowUs = endUs;
  }
}
