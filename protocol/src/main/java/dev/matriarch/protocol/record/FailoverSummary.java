package dev.matriarch.protocol.record;

import dev.matriarch.protocol.model.OrderedCopy;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The timing and outcome of a failover, as measured by its winner. It is only for display.
 *
 * @param released whether the old leader stopped PostgreSQL and released its lease
 * @param ballots how many ballots the winner needed
 * @param state the {@link #outcome} and the {@link #evidence}. They share a field in the released
 *     format of the voter state file
 * @param phasesMs the duration of each phase in milliseconds, by its name in lower case
 */
public record FailoverSummary(
    boolean released, int ballots, String state, Map<String, Long> phasesMs) {
  private static final String EVIDENCE = "; evidence: ";

  public FailoverSummary {
    phasesMs = OrderedCopy.map(phasesMs);
  }

  public FailoverSummary withEvidence(Optional<String> evidence) {
    var both = outcome() + evidence.map(EVIDENCE::concat).orElse("");
    return new FailoverSummary(released, ballots, both, phasesMs);
  }

  /** How the failover ended, in words. */
  public String outcome() {
    return state.split(EVIDENCE, 2)[0];
  }

  /** Why the old leader counted as lost. */
  public Optional<String> evidence() {
    return Stream.of(state.split(EVIDENCE, 2)).skip(1).findFirst();
  }

  /**
   * The value of {@code kind} in JSON and metrics: {@code hand-over} after a lease release,
   * otherwise {@code fail-over}.
   */
  public static String kind(boolean released) {
    return released ? "hand-over" : "fail-over";
  }
}
