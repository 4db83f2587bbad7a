package dev.matriarch.http.control;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class AuditEntryTest {
  @Test
  void itIsOneLineThatSaysWhoAndFromWhereAndWhy() {
    assertThat(
            new AuditEntry(
                    "POST /restart", Optional.of("admin"), "10.0.0.7", Optional.of("new kernel"))
                .text())
        .isEqualTo(
            "POST /restart requested from 10.0.0.7 (authenticated as admin); reason: new kernel");
    assertThat(
            new AuditEntry("POST /reload", Optional.empty(), "10.0.0.7", Optional.empty()).text())
        .isEqualTo("POST /reload requested from 10.0.0.7 (not authenticated)");
  }

  @Test
  void aReasonStandsInTheBodyOrIsAParameter() {
    assertThat(AuditEntry.reason("/restart", "", "{\"reason\": \"a\"}")).contains("a");
    assertThat(AuditEntry.reason("/restart", "reason=b%20c", "{\"reason\": \"a\"}"))
        .contains("b c");
    assertThat(AuditEntry.reason("/restart", "", "{\"reason\": null}")).isEmpty();
    assertThat(AuditEntry.reason("/restart", "", "")).isEmpty();
    assertThat(AuditEntry.reason("/restart", "", "no JSON")).isEmpty();
    assertThat(AuditEntry.reason("/config", "", "{\"reason\": \"a setting\"}")).isEmpty();
    assertThat(AuditEntry.reason("/config", "expected=1&reason=d", "{}")).contains("d");
  }

  @Test
  void nobodyWritesLinesIntoTheLogByIt() {
    var forged = "a\\n2026-01-02 ERROR: b\\u2028c\\u202ed\\u001b[31m";
    assertThat(AuditEntry.reason("/restart", "", "{\"reason\": \"%s\"}".formatted(forged)))
        .contains("a 2026-01-02 ERROR: b c d [31m");
    assertThat(AuditEntry.reason("/restart", "reason=" + "x".repeat(5000), "").orElseThrow())
        .hasSize(300);
  }
}
