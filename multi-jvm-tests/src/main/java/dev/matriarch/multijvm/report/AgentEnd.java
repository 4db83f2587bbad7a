package dev.matriarch.multijvm.report;

import java.util.List;
import java.util.Set;

/**
 * How an agent has ended.
 *
 * @param status of its process; 128 and the number of the signal if one killed it
 */
public record AgentEnd(String node, int status) {
  /** It was told to, by SIGTERM: nothing else has an agent end so. */
  private static final int IN_ORDER = 0;

  /** Its heap was full; or Java had an error of its own, and ended by SIGABRT. */
  private static final Set<Integer> CRASHES = Set.of(3, 128 + 6);

  /**
   * Whether nothing explains it that was done to its node: an agent lives through all but signals.
   * One that was struck may also have failed to start on a host that was being switched off again.
   */
  public boolean isByItself(List<FaultReport> strikes) {
    return status != IN_ORDER
        && (CRASHES.contains(status) || strikes.stream().noneMatch(it -> it.endsAgentOf(node)));
  }

  @Override
  public String toString() {
    return "the agent of %s ended by itself, with status %d".formatted(node, status);
  }
}
