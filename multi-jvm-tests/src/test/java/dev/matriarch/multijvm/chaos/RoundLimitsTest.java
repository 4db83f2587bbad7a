package dev.matriarch.multijvm.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.fault.FaultOutcome;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import dev.matriarch.multijvm.fault.schedule.ScheduledFault;
import dev.matriarch.multijvm.report.FaultReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RoundLimitsTest {
  private static ScheduledFault fault(FaultKind kind, long chance) {
    return new ScheduledFault(
        kind, ScheduledFault.TargetRole.PRIMARY, Duration.ZERO, Duration.ofSeconds(1), chance);
  }

  private static FaultReport on(String node, FaultKind kind) {
    return new FaultReport(
        fault(kind, 0),
        new FaultOutcome.Done(Optional.of(node), node, Duration.ZERO, false, () -> {}),
        0,
        1);
  }

  @Test
  void someHostsStayOffUnlessAnotherFaultPreventsTheFailover() {
    var loss = fault(FaultKind.POWER_LOSS, -1);
    var overlapping = List.of(fault(FaultKind.ISOLATED, -1), loss);
    assertThat(RoundLimits.lasting(overlapping, Mode.QUORUM)).contains(loss);
    assertThat(RoundLimits.lasting(overlapping, Mode.OFF)).isEmpty();
    assertThat(RoundLimits.lasting(List.of(loss, fault(FaultKind.PAUSE, 0)), Mode.QUORUM))
        .isEmpty();
    assertThat(RoundLimits.lasting(List.of(fault(FaultKind.POWER_LOSS, 0)), Mode.QUORUM)).isEmpty();
  }

  @Test
  void overlappingFaultsOfOneNodeHaveAnOutageLimit() {
    var first = on("node1", FaultKind.AGENT_FROZEN);
    assertThat(RoundLimits.outage(List.of(first, on("node1", FaultKind.MUTE)), Bounds.LEASE))
        .contains(Duration.ofSeconds(30));
    assertThat(RoundLimits.outage(List.of(first, on("node2", FaultKind.MUTE)), Bounds.LEASE))
        .isEmpty();
  }

  @Test
  void aPlainFailoverExcusesNoClone() {
    assertThat(RoundLimits.clones(List.of(FaultKind.POWER_LOSS))).isZero();
    assertThat(RoundLimits.clones(List.of(FaultKind.REINITIALIZE))).isOne();
    assertThat(RoundLimits.clones(List.of(FaultKind.ISOLATED, FaultKind.HOST_KILLED))).isOne();
  }
}
