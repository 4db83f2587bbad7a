package dev.matriarch.config.dynamic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StandbyClusterKeysTest {
  private static DynamicSettingsReader.Reading read(Map<String, Object> section) {
    return DynamicSettingsReader.read(Map.of("standby_cluster", section));
  }

  @Test
  void hostsShareOnePortOrHaveOneEach() {
    assertThat(read(Map.of("host", "a, ::1")).settings().standbyCluster().orElseThrow().addresses())
        .isEqualTo("a:5432, [::1]:5432");
    assertThat(
            read(Map.of("host", "a,b", "port", "1,2"))
                .settings()
                .standbyCluster()
                .orElseThrow()
                .addresses())
        .isEqualTo("a:1, b:2");
    assertThat(read(Map.of("port", 7)).settings().standbyCluster().orElseThrow().addresses())
        .isEqualTo("localhost:7");
    assertThat(read(Map.of("host", "a,b,c", "port", "1,2")).warnings())
        .singleElement()
        .asString()
        .contains("2 values for 3 hosts");
  }

  @Test
  void anInvalidValueIsReportedAndNeverMakesAPrimary() {
    for (var section :
        List.<Map<String, Object>>of(
            Map.of("host", "a' sslmode=disable"),
            Map.of("host", "a", "port", 70_000),
            Map.of("host", "a", "application_name", "a\nb"),
            Map.of("host", "a", "primary_slot_name", "A b"))) {
      assertThat(read(section).warnings())
          .singleElement()
          .asString()
          .startsWith("standby_cluster.");
      assertThat(read(section).settings().standbyCluster()).isPresent();
    }
  }

  @Test
  void anApplicationNameReplacesTheDefaultAndChangesTheConnection() {
    var named =
        read(Map.of("host", "a", "application_name", "dr"))
            .settings()
            .standbyCluster()
            .orElseThrow();
    var plain =
        read(Map.of("host", "a", "application_name", "")).settings().standbyCluster().orElseThrow();

    assertThat(named.nameOf(new NodeId("b"), "west")).isEqualTo("dr");
    assertThat(plain.nameOf(new NodeId("b"), "west")).isEqualTo("b@west");
    assertThat(named.id()).isNotEqualTo(plain.id());
  }

  @Test
  void aSectionWithoutASourceHasNoEffect() {
    assertThat(read(Map.of()).warnings()).isEmpty();
    var reading = read(Map.of("primary_slot_name", "a"));
    assertThat(reading.settings().standbyCluster()).isEmpty();
    assertThat(reading.warnings()).singleElement().asString().contains("needs host");
  }

  @Test
  void clusterTypeSelectsThePermanentSlots() {
    var slots =
        Map.of("p", Map.of("cluster_type", "primary"), "s", Map.of("cluster_type", "standby"));
    assertThat(DynamicSettingsReader.read(Map.of("slots", slots)).settings().slots().physical())
        .containsExactly("p");
    var standby = Map.<String, Object>of("slots", slots, "standby_cluster", Map.of("host", "a"));
    assertThat(DynamicSettingsReader.read(standby).settings().slots().physical())
        .containsExactly("s");
  }
}
