package dev.matriarch.app.cli.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.app.client.CliFailure;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class SettingsTextTest {
  private static final Map<String, Object> SETTINGS =
      Map.of(
          "ttl",
          30,
          "postgresql",
          Map.of("parameters", Map.of("work_mem", "4MB", "auto_explain.log_nested", "on")));

  @Test
  void settingsAreReadBackUnchanged() {
    var texts =
        List.of(
            "on",
            "No",
            "null",
            "~",
            "",
            " ",
            "10",
            "0x1F",
            "1_000",
            "12:30",
            "1e3",
            "+5",
            ".5",
            "2026-12-22",
            "%m [%p] ",
            "*",
            "a: b",
            "a #b",
            "'",
            "\"",
            "- x",
            "{}",
            "ü",
            "a\nb\n",
            "x".repeat(300));
    Map<String, Object> settings =
        Map.of("texts", texts, "numbers", List.of(1, 0.25, 1e20, -7L << 40), "flag", true);

    assertThat(SettingsText.read("it", SettingsText.write(settings))).isEqualTo(settings);
  }

  @Test
  void keysAreSortedAtEveryDepth() {
    assertThat(SettingsText.write(SETTINGS))
        .isEqualTo(
            """
            postgresql:
              parameters:
                auto_explain.log_nested: 'on'
                work_mem: 4MB
            ttl: 30
            """);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "'ttl: 30\nloop_wait: [10' | x.yml: The file is not valid YAML at line 2",
        "'ttl: 30\nttl: 40' | x.yml: ttl is specified twice, again on line 2",
        "'# nothing\n\n' | x.yml is empty. Use {} to remove all keys.",
        "'- a' | x.yml: line 1: The file must consist of keys and values",
      })
  void anErrorNamesItsLocation(String text, String message) {
    assertThatThrownBy(() -> SettingsText.read("x.yml", text))
        .isInstanceOf(CliFailure.class)
        .hasMessageStartingWith(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ttl | 20 | ttl=20",
        "ttl | null | ttl=",
        "ttl | '' | ttl=",
        "a.b.c | true | a={b={c=true}}",
        "postgresql.parameters.auto_explain.log_nested | 'off' | auto_explain.log_nested=false",
        "postgresql.parameters | {port: 1} | parameters={port=1}",
      })
  void oneSettingIsSetWhereItsDotsLead(String key, String value, String expected) {
    var changed = OneSetting.of(key, value).in(SETTINGS);

    if (expected.endsWith("=")) {
      assertThat(changed.toString()).doesNotContain(expected);
    } else {
      assertThat(changed.toString()).contains(expected);
    }
  }

  @Test
  void removingLeavesNoEmptySection() {
    assertThat(OneSetting.of("a.b", "null").in(SETTINGS)).isEqualTo(SETTINGS);
    var rest = OneSetting.parameter("work_mem", "null").in(SETTINGS);
    assertThat(OneSetting.parameter("auto_explain.log_nested", "null").in(rest))
        .isEqualTo(Map.of("ttl", 30));
  }

  @ParameterizedTest
  @ValueSource(strings = {"%m [%p]", "*", "@x", "a: b: c"})
  void aParameterThatIsNoYamlMeansItself(String value) {
    assertThat(OneSetting.parameter("x", value).value()).contains(value);
    assertThatThrownBy(() -> OneSetting.of("x", value)).hasMessageContaining("Put it in quotes");
  }

  @Test
  void aDifferenceIsShownWithItsSurroundings() {
    var before = "a\nb\nc\nd\ne\nf\ng\nh\ni\nj\n";

    assertThat(LineDiff.of(before, before)).isEmpty();
    assertThat(LineDiff.of(before, before.replace("f\n", "F\n").replace("j\n", "")))
        .containsExactly(" …", " c", " d", " e", "-f", "+F", " g", " h", " i", "-j");
    assertThat(LineDiff.of("a\n", "b\na\nb\n")).containsExactly("+b", " a", "+b");
  }

  @Test
  void trueIsAProgramInACommand() {
    assertThat(OneSetting.parameter("archive_command", "true").value()).contains("true");
    assertThat(OneSetting.of("postgresql.parameters.archive_command", "on").value()).contains("on");
    assertThat(OneSetting.parameter("jit", "true").value()).contains(true);
  }
}
