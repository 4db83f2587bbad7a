package dev.matriarch.http.control;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class OrderNoteTest {
  @Test
  void itIsOneLineThatSaysWhoAndFromWhereAndWhy() {
    assertThat(
            new OrderNote(
                    "POST /restart", Optional.of("admin"), "10.0.0.7", Optional.of("new kernel"))
                .text())
        .isEqualTo(
            "POST /restart requested from 10.0.0.7 (authenticated as admin); reason: new kernel");
    assertThat(new OrderNote("POST /reload", Optional.empty(), "10.0.0.7", Optional.empty()).text())
        .isEqualTo("POST /reload requested from 10.0.0.7 (not authenticated)");
  }

  @Test
  void aReasonStandsInTheBodyOrIsAParameter() {
    assertThat(OrderNote.reason("/restart", "", "{\"reason\": \"a\"}")).contains("a");
    assertThat(OrderNote.reason("/restart", "reason=b%20c", "{\"reason\": \"a\"}")).contains("b c");
    assertThat(OrderNote.reason("/restart", "", "{\"reason\": null}")).isEmpty();
    assertThat(OrderNote.reason("/restart", "", "")).isEmpty();
    assertThat(OrderNote.reason("/restart", "", "no JSON")).isEmpty();
    assertThat(OrderNote.reason("/config", "", "{\"reason\": \"a setting\"}")).isEmpty();
    assertThat(OrderNote.reason("/config", "expected=1&reason=d", "{}")).contains("d");
  }

  @Test
  void nobodyWritesLinesIntoTheLogByIt() {
    var forged = "a\\n2026-01-02 ERROR: b\\u2028c\\u202ed\\u001b[31m";
    assertThat(OrderNote.reason("/restart", "", "{\"reason\": \"%s\"}".formatted(forged)))
        .contains("a 2026-01-02 ERROR: b c d [31m");
    assertThat(OrderNote.reason("/restart", "reason=" + "x".repeat(5000), "").orElseThrow())
        .hasSize(300);
  }
}
