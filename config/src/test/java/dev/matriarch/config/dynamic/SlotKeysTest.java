package dev.matriarch.config.dynamic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.operator.request.SettingsRequest;
import dev.matriarch.protocol.settings.SlotSettings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SlotKeysTest {
  private static final Map<String, Object> DECODES =
      Map.of("parameters", Map.of("wal_level", "Logical"));
  private static final Map<String, Object> CREATED =
      Map.of(
          "postgresql",
          DECODES,
          "slots",
          Map.of("cdc", Map.of("database", "app", "plugin", "pgoutput", "created", true)));

  @Test
  void slotsAreReadInPatronisForms() {
    var reading =
        DynamicSettingsReader.read(
            Map.of(
                "postgresql",
                DECODES,
                "slots",
                Map.of(
                    "backup", Map.of("type", "physical"),
                    "plain", Map.of(),
                    "cdc", Map.of("type", "logical", "database", "app", "plugin", "pgoutput"),
                    "far", Map.of("type", "physical", "cluster_type", "standby")),
                "permanent_slots",
                Map.of("older", Map.of("type", "physical")),
                "ignore_slots",
                List.of(Map.of("type", "logical", "plugin", "wal2json")),
                "manage_synchronized_standby_slots",
                false));
    var slots = reading.settings().slots();
    assertThat(slots.physical()).containsExactly("backup", "older", "plain");
    assertThat(slots.logical())
        .isEqualTo(Map.of("cdc", new SlotSettings.Logical("app", "pgoutput", false)));
    assertThat(slots.ignored())
        .containsExactly(
            new SlotSettings.Ignored(
                Optional.empty(), Optional.of(false), Optional.empty(), Optional.of("wal2json")));
    assertThat(slots.holdsConsumers()).isFalse();
    assertThat(reading.unused()).containsOnlyKeys("slots.far");
    assertThat(reading.warnings()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"slots": {"x": {"type": "logical", "database": "app"}}} | slots.x is not accepted: a logical slot requires the name of its plugin
          {"slots": {"x": {"plugin": "pgoutput"}}} | requires the name of its database
          {"slots": {"x": {"type": "logic"}}} | its type must be physical or logical
          {"slots": {"No Slot); DROP": {}}} | a slot name must consist of
          {"postgresql": {"use_slots": false}} | requires postgresql.use_slots: true
          {"ignore_slots": "x"} | ignore_slots is not accepted: it must be a list
          {"ignore_slots": [{"nmae": "x"}]} | it must have a name, a type
          """)
  void aWrongDefinitionChangesNothing(String json, String error) {
    assertThat(SettingsChange.of(CREATED, new SettingsRequest(false, json, Optional.empty())))
        .isInstanceOfSatisfying(
            SettingsChange.Invalid.class,
            it -> assertThat(it.why()).contains(error).endsWith("nothing was changed"));
  }

  @Test
  void theMarkOfACreatedSlotOutlivesAReplacedConfigurationButNotItsDefinition() {
    var whole =
        """
        {"postgresql": {"parameters": {"wal_level": "logical"}},
         "slots": {"cdc": {"database": "app", "plugin": "pgoutput"}}}\
        """;
    assertThat(changed(CREATED, whole, true).settings().slots().logical())
        .containsValue(new SlotSettings.Logical("app", "pgoutput", true));
    var removed = changed(CREATED, "{\"slots\": {\"cdc\": null}}", false).config();
    assertThat(changed(removed, whole, true).settings().slots().logical())
        .containsValue(new SlotSettings.Logical("app", "pgoutput", false));
  }

  @Test
  void aSlotWithoutAValueIsPhysicalUnlessAPatchRemovesItFromItsSection() {
    var bare = "{\"slots\": {\"a\": null}}";

    var patched = changed(Map.of(), bare, false);
    assertThat(patched.settings().slots().physical()).containsExactly("a");
    assertThat(changed(CREATED, bare, true).settings().slots().physical()).containsExactly("a");
    var removed = changed(patched.config(), bare, false);
    assertThat(removed.settings().slots().physical()).isEmpty();
    assertThat(changed(removed.config(), bare, false).settings().slots().physical()).isEmpty();
  }

  private static SettingsChange.Proposed changed(
      Map<String, Object> before, String json, boolean replaces) {
    return (SettingsChange.Proposed)
        SettingsChange.of(before, new SettingsRequest(replaces, json, Optional.empty()));
  }
}
