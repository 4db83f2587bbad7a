package dev.matriarch.postgres.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.process.ParameterTrial.Refusal;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ParameterTrialTest {
  private static ParameterTrial trial() {
    return new ParameterTrial(TestPrograms.BINARIES);
  }

  @Test
  void unknownNamesAndUnreadableValuesAreRefusedWithTheServersWords() {
    var parameters =
        new TreeMap<>(
            Map.ofEntries(
                Map.entry("shared_buffers", "2G"),
                Map.entry("wal_max_senders", "10"),
                Map.entry("max_connections", "500000000"),
                Map.entry("timezone", "Mars"),
                Map.entry("work_mem", "4MB\0"),
                Map.entry("log_destination", "syslog"),
                Map.entry("log_min_messages", "panic"),
                Map.entry("log_line_prefix", "%m %u "),
                Map.entry("archive_command", "cp '%p' \"/archive/%f\"\n"),
                Map.entry("wal_level", "LOGICAL"),
                Map.entry("zero_damaged_pages", "off"),
                Map.entry("pg_stat_statements.max", "10000"),
                Map.entry("my.own", "x")));

    var refused = trial().refused(parameters).orElseThrow();

    assertThat(refused)
        .extracting(Refusal::name)
        .containsExactly(
            "max_connections", "shared_buffers", "timezone", "wal_max_senders", "work_mem");
    assertThat(refused.get(1).reason())
        .startsWith("invalid value for parameter \"shared_buffers\": \"2G\"")
        .contains("Valid units");
    assertThat(refused.get(3).reason())
        .isEqualTo("unrecognized configuration parameter \"wal_max_senders\"");
  }

  @Test
  void refusalsThatNameNoParameterAreAttributedToo() {
    var parameters =
        Map.of(
            "app.settings.secret", "x", "default_with_oids", "on", "work_mem", "bad", "jit", "on");

    var refused = trial().refused(new TreeMap<>(parameters)).orElseThrow();

    assertThat(refused)
        .extracting(Refusal::name)
        .containsExactly("app.settings.secret", "default_with_oids", "work_mem");
    assertThat(refused.getFirst().reason())
        .isEqualTo("syntax error, near token \"app.settings.secret\"");
  }

  @Test
  void aMissingBinaryGivesNoVerdict() {
    var none = new PgBinaries(Path.of("/nonexistent"), new PgVersion(15, 0));

    assertThat(new ParameterTrial(none).refused(new TreeMap<>(Map.of("x", "y")))).isEmpty();
  }
}
