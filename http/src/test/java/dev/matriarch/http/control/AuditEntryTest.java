package dev.matriarch.http.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.http.exchange.Answer;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AuditEntryTest {
  @Test
  void anEntryIsOneLineWithUserAddressRequestReasonAndResult() {
    var subject = AuditEntry.subject("{\"accounts\": [\"all\"], \"password\": \"s3\"}");
    assertThat(
            new AuditEntry("POST /x", Optional.of("admin"), "10.0.0.7", subject, Optional.of("due"))
                .text(Answer.text(412, "a; result: 200\nb")))
        .isEqualTo(
            "POST /x requested from 10.0.0.7 (authenticated as admin); result: 412 a, result: 200"
                + " b; request: accounts=[all]; reason: due");
    assertThat(
            new AuditEntry("PUT /config", Optional.empty(), "10.0.0.7", "", Optional.empty())
                .text(Answer.json(200, Map.of("a", "b"))))
        .isEqualTo("PUT /config requested from 10.0.0.7 (not authenticated); result: 200");
  }

  @Test
  void aReasonComesFromTheBodyOrAParameter() {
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
  void aReasonCannotInjectLinesIntoTheLog() {
    var forged = "a\\n2026-01-02 ERROR: b\\u2028c\\u202ed\\u001b[31m";
    assertThat(AuditEntry.reason("/restart", "", "{\"reason\": \"%s\"}".formatted(forged)))
        .contains("a 2026-01-02 ERROR: b c d [31m");
    assertThat(AuditEntry.reason("/restart", "reason=" + "x".repeat(5000), "").orElseThrow())
        .hasSize(300);
  }
}
