package dev.matriarch.multijvm.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.fault.FaultOutcome;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import dev.matriarch.multijvm.fault.schedule.ScheduledFault;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RoundReportTest {
  private static RoundReport report(Optional<String> problem) {
    var scheduled =
        new ScheduledFault(
            FaultKind.LINK_DOWN,
            ScheduledFault.TargetRole.PRIMARY,
            Duration.ZERO,
            Duration.ofSeconds(3),
            0);
    var struck =
        new FaultOutcome.Done(Optional.of("node1"), "node1", Duration.ZERO, false, () -> {});
    return new RoundReport(
        7,
        List.of(new FaultReport(scheduled, struck, 0, 1)),
        Duration.ofSeconds(2),
        Duration.ofSeconds(1),
        Duration.ofSeconds(90),
        "node3 has a vote",
        2,
        problem);
  }

  @Test
  void theReportOfARoundNamesTheFaultAndTheRecoveryTimes() {
    assertThat(report(Optional.empty()).text())
        .isEqualTo(
            "round 7: link-down of primary, 0.0 to 3.0 s (node1): no acknowledgement for 2.0 s;"
                + " after healing writable in 1.0 s, whole in 90.0 s (last: node3 has a vote);"
                + " data directories moved aside: 2");
  }

  @Test
  void aFailedRoundIsReportedToo() {
    var report = report(Optional.of("the whole cluster is still missing"));
    assertThat(report.text()).startsWith("round 7, NOT well: link-down of primary");
    assertThat(Recoveries.of(List.of(report)).table()).contains("| link-down of primary | 1 |");
  }
}
