package dev.matriarch.app.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.app.table.OutputFormat;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AcknowledgedWarningsTest {
  private static final Finding OLD = version("1.24.1").about("a");
  private static final String ID = OLD.id().orElseThrow();
  private static final Map<String, Object> CONFIG =
      AcknowledgedWarnings.put(
          Map.of("ttl", 5),
          ID,
          Optional.of(
              new AcknowledgedWarnings.Entry(OLD.text(), List.of("a", "b"), "patched\nby us")));

  private static Finding version(String number) {
    return PgBouncerChecks.version("PgBouncer", "PgBouncer " + number);
  }

  private static Diagnosis with(Finding... findings) {
    return new Diagnosis(List.of(findings), Optional.of(AcknowledgedWarnings.in(CONFIG)));
  }

  @Test
  void anAcknowledgedWarningPassesAndStaysVisible() {
    var diagnosis = with(OLD, OLD.about("b"));

    assertThat(diagnosis.fails(true)).isFalse();
    assertThat(diagnosis.render(OutputFormat.PRETTY, false))
        .contains(ID + " (a, b): " + OLD.text(), "Reason: patched by us", "warnings: 0")
        .doesNotContain("ok       pgbouncer");
    assertThat(diagnosis.render(OutputFormat.TSV, false))
        .contains("a\tpgbouncer\twarning\t", ID + "\tpatched by us");
    assertThat(with().render(OutputFormat.PRETTY, false)).contains(ID + " (no longer found)");
  }

  @Test
  void anotherMemberAnotherTextAndAWorseStatusAreNotHidden() {
    var worse = Check.PGBOUNCER.error(OLD.text(), OLD.hint()).about("a");
    for (var other : List.of(OLD.about("c"), version("1.23.0").about("a"), worse)) {
      assertThat(with(OLD, other).fails(true)).as(other.toString()).isTrue();
    }
    assertThat(with(OLD.about("c")).render(OutputFormat.PRETTY, false))
        .contains("matriarch acknowledge " + ID);
    assertThat(worse.id()).isEmpty();
  }

  @Test
  void theConfigurationIsValidWithItAndAsBeforeWithoutIt() {
    assertThat(DynamicSettingsReader.read(CONFIG).warnings()).isEmpty();
    assertThat(AcknowledgedWarnings.put(CONFIG, ID, Optional.empty())).isEqualTo(Map.of("ttl", 5));
  }

  @Test
  void anEntryThatWasDamagedByHandHidesNothing() {
    for (var entry : List.of("yes", Map.of("members", List.of("a")), Map.of("reason", "x"))) {
      var config = Map.<String, Object>of(DynamicSettingsReader.ACKNOWLEDGED, Map.of(ID, entry));
      assertThat(AcknowledgedWarnings.in(config).of(OLD)).isEmpty();
    }
  }
}
