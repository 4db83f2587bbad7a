package dev.matriarch.postgres.prewarm;

import java.time.Duration;

/**
 * Interrupts a long pass over files with breaks, because the agent has priority over PostgreSQL.
 */
final class CpuBreaks {
  private static final Duration WORK = Duration.ofMillis(500);
  private static final Duration BREAK = Duration.ofMillis(1500);

  private long since = System.nanoTime();

  void takeIfDue() throws InterruptedException {
    if (System.nanoTime() - since > WORK.toNanos()) {
      Thread.sleep(BREAK);
      since = System.nanoTime();
    }
  }
}
