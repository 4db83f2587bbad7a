package dev.matriarch.config.dynamic;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SettingsRisksTest {
  private static Map<String, Object> hba(String... lines) {
    return Map.of("postgresql", Map.of("pg_hba", List.of(lines)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "host all all 10.3.0.0/16 trust",
        "hostssl \"a b\" c, d 10.0.0.0 255.0.0.0 trust",
        "host all all all ldap ldapbindpasswd=XX"
      })
  void aRiskIsReportedWhenItIsAdded(String line) {
    assertThat(SettingsRisks.added(Map.of(), hba(line)))
        .singleElement()
        .asString()
        .startsWith("postgresql.pg_hba ")
        .doesNotContain("XX");
    assertThat(SettingsRisks.added(hba(line), hba(line, "host all all ::1/128 trust"))).isEmpty();
  }
}
