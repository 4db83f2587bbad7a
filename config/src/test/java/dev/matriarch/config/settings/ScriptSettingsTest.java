package dev.matriarch.config.settings;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.protocol.callback.Hook;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Scripts in the dynamic configuration apply to members whose files name none. */
class ScriptSettingsTest {
  private static final Map<String, Object> CLUSTER =
      Map.of(
          "postgresql",
          Map.of(
              "callbacks",
              Map.of("on_start", "/c/tell 'two words'", "on_stop", "/c/tell"),
              "pre_promote",
              "/c/ask"));

  private static ScriptSettings member(Map<Hook, List<String>> callbacks) {
    return new ScriptSettings(
        callbacks,
        Optional.empty(),
        Optional.of(List.of("/m/before")),
        Optional.empty(),
        ScriptSettings.NONE.replicaMethods(),
        Map.of(),
        ScriptSettings.OnEvent.NONE);
  }

  @Test
  void countWhereTheFileIsSilentAndCallbacksCountTogether() {
    var reading = DynamicSettingsReader.read(CLUSTER);
    assertThat(reading.warnings()).isEmpty();
    assertThat(reading.unused()).isEmpty();

    var silent = member(Map.of()).over(reading.settings());
    assertThat(silent.callbacks())
        .containsOnly(
            Map.entry(Hook.ON_START, List.of("/c/tell", "two words")),
            Map.entry(Hook.ON_STOP, List.of("/c/tell")));
    assertThat(silent.prePromote()).contains(List.of("/c/ask"));
    assertThat(silent.beforeStop()).contains(List.of("/m/before"));

    var own = Map.of(Hook.ON_RELOAD, List.of("/m/tell"));
    assertThat(member(own).over(reading.settings()).callbacks()).isEqualTo(own);
  }

  @Test
  void invalidScriptSettingsAreIgnoredWithAWarning() {
    var reading =
        DynamicSettingsReader.read(
            Map.of(
                "postgresql",
                Map.of("callbacks", Map.of("on_strat", "/x"), "before_stop", "/x 'open")));
    assertThat(reading.settings().scripts()).isEmpty();
    assertThat(reading.warnings())
        .anyMatch(it -> it.startsWith("postgresql.callbacks.on_strat is not a known key"))
        .anyMatch(
            it -> it.startsWith("postgresql.before_stop is not a program with its arguments"));
  }
}
