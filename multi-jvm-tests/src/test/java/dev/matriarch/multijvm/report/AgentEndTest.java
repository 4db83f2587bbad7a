package dev.matriarch.multijvm.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.fault.FaultOutcome;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import dev.matriarch.multijvm.fault.schedule.ScheduledFault;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class AgentEndTest {
  private static final int KILLED = 137;

  private static List<FaultReport> struck(FaultKind kind, FaultOutcome struck) {
    var scheduled =
        new ScheduledFault(
            kind, ScheduledFault.TargetRole.STANDBY, Duration.ZERO, Duration.ofSeconds(1), 0);
    return List.of(new FaultReport(scheduled, struck, 0, 1));
  }

  private static List<FaultReport> struck(FaultKind kind, Optional<String> node) {
    return struck(kind, new FaultOutcome.Done(node, "", Duration.ZERO, false, () -> {}));
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "AGENT_KILLED",
        "HOST_KILLED",
        "HOST_TERMINATED",
        "POWER_LOSS",
        "POWER_LOSS_IN_COPY",
        "DISK_BROKEN",
        "DATA_WIPED",
        "HOST_REPLACED"
      })
  void aFatalFaultExplainsAnAgentsExitOnlyOnItsNode(FaultKind kind) {
    var faults = struck(kind, Optional.of("node1"));
    assertThat(new AgentEnd("node1", KILLED).isUnexplained(faults)).isFalse();
    assertThat(new AgentEnd("node2", KILLED).isUnexplained(faults)).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"AGENT_FROZEN", "POSTMASTER_KILLED", "LINK_DOWN", "DISK_FULL", "CLOCK_BACK"})
  void aSurvivableFaultExplainsNoExit(FaultKind kind) {
    var faults = struck(kind, Optional.of("node1"));
    assertThat(new AgentEnd("node1", 1).isUnexplained(faults)).isTrue();
  }

  @Test
  void aFaultOfAllNodesExplainsTheExitOfEachAgent() {
    var faults = struck(FaultKind.ALL_AGENTS_KILLED, Optional.empty());
    assertThat(new AgentEnd("node3", KILLED).isUnexplained(faults)).isFalse();
  }

  @Test
  void aStrikeThatWasNotDoneExplainsNothing() {
    var faults = struck(FaultKind.AGENT_KILLED, new FaultOutcome.NoTarget("no such process"));
    assertThat(new AgentEnd("node1", 1).isUnexplained(faults)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 134})
  void aCrashOfJavaIsNeverExplained(int status) {
    var end = new AgentEnd("node1", status);
    assertThat(end.isUnexplained(struck(FaultKind.AGENT_KILLED, Optional.of("node1")))).isTrue();
    assertThat(end).hasToString("the agent of node1 ended by itself, with status " + status);
  }

  @Test
  void aCleanExitNeedsNoExplanation() {
    assertThat(new AgentEnd("node1", 0).isUnexplained(List.of())).isFalse();
  }
}
