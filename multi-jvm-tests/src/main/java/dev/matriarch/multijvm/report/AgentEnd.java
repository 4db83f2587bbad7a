package dev.matriarch.multijvm.report;

import java.util.List;
import java.util.Set;

/**
 * The exit of an agent.
 *
 * @param status its exit status; 128 plus the signal number if it was killed
 */
public record AgentEnd(String node, int status) {
  /** The status of a clean shutdown, which only SIGTERM causes here. */
  private static final int CLEAN_EXIT = 0;

  /** The statuses for an OutOfMemoryError and for a JVM crash (SIGABRT). */
  private static final Set<Integer> CRASHES = Set.of(3, 128 + 6);

  /**
   * Whether no injected fault explains the exit; an agent must survive everything but signals.
   * After a fault that kills it, any status but a crash is accepted, because its restart may have
   * overlapped another power loss.
   */
  public boolean isUnexplained(List<FaultReport> faults) {
    return status != CLEAN_EXIT
        && (CRASHES.contains(status) || faults.stream().noneMatch(it -> it.endsAgentOf(node)));
  }

  @Override
  public String toString() {
    return "the agent of %s ended by itself, with status %d".formatted(node, status);
  }
}
