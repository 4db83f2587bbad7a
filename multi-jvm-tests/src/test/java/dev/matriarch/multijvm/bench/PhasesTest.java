package dev.matriarch.multijvm.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PhasesTest {
  @Test
  void theTimesOfLossElectionAndPromotionAreReadFromTheLog() {
    var log =
        List.of(
            "2026-11-21 22:50:55,548 WARNING: lost the leader node2: host unreachable",
            "something without a time",
            "2026-11-21 22:51:00,380 INFO: this member is the new leader (term 6, timeline 5)",
            "2026-11-21 22:51:00,382 INFO: promoting node1 to primary: elected in term 6",
            "2026-11-21 22:51:00,811 INFO: promotion completed: now on timeline 5, took 171 ms",
            "2026-11-21 22:52:00,811 WARNING: lost the leader node1: host unreachable");
    var fault = LocalDateTime.parse("2026-11-21T22:50:55.048").atZone(ZoneId.systemDefault());
    assertThat(Phases.logged(log, fault.toInstant()))
        .containsExactly(
            Map.entry("leader_lost", 500.0),
            Map.entry("elected", 5332.0),
            Map.entry("promoted", 5763.0));
  }

  @Test
  void thePhaseDurationsComeFromTheNewestFailover() throws IOException {
    var failovers =
        new ObjectMapper()
            .readTree(
                """
                [{"term": 4, "phases_ms": {"suspected": 1}},
                 {"term": 7, "phases_ms": {"suspected": 510, "promoted": 70.5}}]
                """);
    assertThat(Phases.recorded(failovers))
        .containsOnly(Map.entry("took_suspected", 510.0), Map.entry("took_promoted", 70.5));
  }

  @Test
  void aFailoverOfAnotherNodeHasNoPhases() throws IOException {
    var json = new ObjectMapper();
    assertThat(Phases.recorded(json.readTree("[{\"term\": 4, \"cause\": \"lost\"}]"))).isEmpty();
    assertThat(Phases.recorded(json.readTree("[]"))).isEmpty();
  }
}
