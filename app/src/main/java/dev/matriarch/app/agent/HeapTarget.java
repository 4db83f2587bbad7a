package dev.matriarch.app.agent;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Keeps the heap small although its limit is generous. The serial collector would fill the whole
 * limit with garbage before its first full collection.
 */
final class HeapTarget {
  private static final long IDLE_BYTES = 40L << 20;
  private static final Duration CHECK_EVERY = Duration.ofSeconds(5);

  private long targetBytes = IDLE_BYTES;

  void maintain() {
    while (true) {
      LockSupport.parkNanos(CHECK_EVERY.toNanos());
      check();
    }
  }

  /**
   * A collection stops the agent, so a heap that is really in use gets one only every few minutes.
   */
  void check() {
    if (usedBytes() > targetBytes) {
      System.gc();
      targetBytes = 2 * usedBytes();
    }
    targetBytes = Math.max(IDLE_BYTES, targetBytes - targetBytes / 100);
  }

  private static long usedBytes() {
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }
}
