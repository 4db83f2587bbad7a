package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LabelZoneTest {
  /** Ten minutes into the repeated hour of Berlin. */
  private static final Instant NOW = Instant.parse("2026-10-25T01:10:00Z");

  @ParameterizedTest
  @CsvSource({
    "20261024-020000F, UTC, LOCAL0",
    "20261024-020000F, Europe/Berlin, LOCAL-01:00",
    "20261024-020000F, America/St_Johns, LOCAL+02:30",
    "20261025-025000F, Europe/Berlin, LOCAL-01:40:01",
    "20261024-020000F_20261025-100000D, UTC, LOCAL-08:50:01",
    "20261025-010000F, America/New_York, LOCAL+00:09:59",
    "20301025-010000F, UTC, LOCAL0",
    "20261399-010000F, UTC, LOCAL0"
  })
  void theHostsZoneAppliesUnlessALabelIsAheadOfIt(String label, ZoneId host, String expected) {
    assertThat(LabelZone.of(List.of(label), NOW, host)).isEqualTo(expected);
  }
}
