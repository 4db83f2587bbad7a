package dev.matriarch.simulator.mark;

import java.util.Optional;

/**
 * The result of one simulation run.
 *
 * @param virtualMs its simulated duration in milliseconds
 * @param marks the coverage points that it reached
 * @param failure empty if it passed
 */
public record RunReport(
    long seed, int nodes, long virtualMs, Marks marks, Optional<Failure> failure) {

  /** The kind of failure. */
  public enum Kind {
    /** A safety invariant was violated. */
    VIOLATION,
    /** A liveness failure: the cluster did not recover after the faults had ended. */
    NOT_WELL,
    /** A state machine or the simulator threw an unexpected exception. */
    ERROR
  }

  /**
   * Why a run failed.
   *
   * @param lastEvents the last steps of all nodes, one per line
   */
  public record Failure(Kind kind, String what, String lastEvents) {
    /**
     * The message without its names, numbers and lists, which is the same for each failure of one
     * check.
     */
    public String invariant() {
      return what.replaceAll("(?s)\\w*[\\[{].*[]}]", "_").replaceAll("[^\\s,;]*\\d[^\\s,;:]*", "_");
    }
  }
}
