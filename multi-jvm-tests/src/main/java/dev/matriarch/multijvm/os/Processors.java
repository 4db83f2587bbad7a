package dev.matriarch.multijvm.os;

import java.util.List;

/**
 * Measures the current CPU speed. Noisy neighbors can halve it on a virtual machine, and a test
 * cluster is mostly CPU-bound.
 */
public final class Processors {
  /** Prints the CPU time of a fixed loop, which excludes waiting for a CPU. */
  private static final List<String> WORK =
      List.of(
          "bash", "-c", "{ TIMEFORMAT=%U; time for ((i = 0; i < 50000; i++)); do :; done; } 2>&1");

  /** The loop's time on the machines for which the time limits were chosen. */
  private static final double USUAL_MS = 130;

  private static final double SLOWEST = 4;

  private Processors() {}

  /** The CPU time of a fixed loop, in milliseconds; about 130 at normal speed. */
  public static double workMs() {
    return Double.parseDouble(OsProcess.require(WORK).strip().replace(',', '.')) * 1000;
  }

  /** The current slowdown factor, from 1 to 4. */
  public static double slowness() {
    return Math.clamp(workMs() / USUAL_MS, 1, SLOWEST);
  }
}
