package dev.matriarch.config.dynamic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.yaml.Limits;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.operator.request.SettingsRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingsChangeTest {
  private static final Map<String, Object> CURRENT =
      Map.of("ttl", 5, "postgresql", Map.of("parameters", Map.of("work_mem", "4MB")));

  private static SettingsChange change(boolean replaces, String json) {
    return SettingsChange.of(CURRENT, new SettingsRequest(replaces, json, Optional.empty()));
  }

  @Test
  void aPatchIsMergedAndWhatIsNullGoes() {
    assertThat(
            change(false, "{\"ttl\": null, \"postgresql\": {\"parameters\": {\"jit\": \"off\"}}}"))
        .isInstanceOfSatisfying(
            SettingsChange.Proposed.class,
            it ->
                assertThat(it.config())
                    .isEqualTo(
                        Map.of(
                            "postgresql",
                            Map.of("parameters", Map.of("work_mem", "4MB", "jit", "off")))));
  }

  @Test
  void aLeftoverOfAStopDoesNotTurnAPauseIntoAStop() {
    var leftover = Map.<String, Object>of("stopped_leader", "n1");
    for (var request :
        List.of(
            new SettingsRequest(false, "{\"pause\": true}", Optional.empty()),
            new SettingsRequest(
                true, "{\"pause\": true, \"stopped_leader\": \"n1\"}", Optional.empty()))) {
      assertThat(SettingsChange.of(leftover, request))
          .isInstanceOfSatisfying(
              SettingsChange.Proposed.class,
              it -> assertThat(it.config()).isEqualTo(Map.of("pause", true)));
    }
  }

  @ParameterizedTest
  @CsvSource({"pause, begun", "stopped_leader, begun", "hand_back, begun", "pause, confirmed"})
  void aHandBackIsNotTakenBack(String key, String step) {
    var marked = Map.<String, Object>of("pause", true, "stopped_leader", "n1", "hand_back", step);
    var request = new SettingsRequest(false, "{\"%s\": null}".formatted(key), Optional.empty());
    assertThat(SettingsChange.of(marked, request))
        .isInstanceOfSatisfying(
            SettingsChange.Invalid.class, it -> assertThat(it.why()).contains("handed back"));
  }

  @Test
  void aConfirmedHandBackIsPausedEvenWithoutThatKey() {
    var marked = Map.<String, Object>of("stopped_leader", "n1", "hand_back", "confirmed");
    assertThat(DynamicSettingsReader.read(marked).settings().pause()).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          synchronous_mode | "synchronous_mode": "quorum", | "synchronous_mode": "off",
          synchronous_mode_strict | "synchronous_mode_strict": true, | "synchronous_mode_strict": false,
          synchronous_node_count | "synchronous_node_count": 2, | "synchronous_node_count": 1,
          synchronous_cross_site | "synchronous_cross_site": "remote_only", | "synchronous_cross_site": "any",
          security.restapi_tls | "security": {"restapi_tls": true}, | "security": {"restapi_tls": false},
          """)
  void aReplacementTurnsASafetyKeyOffOnlyByItsValue(String key, String on, String off) {
    var all =
        """
        {"synchronous_mode": "quorum", "synchronous_mode_strict": true, "synchronous_node_count": 2,
         "synchronous_cross_site": "remote_only", "security": {"restapi_tls": true}, "ttl": 5}\
        """;
    var safe = ((SettingsChange.Proposed) change(true, all)).config();

    assertThat(replace(safe, all.replace(on, "")))
        .isInstanceOfSatisfying(
            SettingsChange.Invalid.class, it -> assertThat(it.why()).startsWith(key + " is "));
    var lowered = ((SettingsChange.Proposed) replace(safe, all.replace(on, off))).config();
    assertThat(replace(lowered, all.replace(on, ""))).isInstanceOf(SettingsChange.Proposed.class);
  }

  private static SettingsChange replace(Map<String, Object> current, String json) {
    return SettingsChange.of(current, new SettingsRequest(true, json, Optional.empty()));
  }

  @Test
  void aReplacementIsAllThereIs() {
    assertThat(change(true, "{\"ttl\": 9}"))
        .isInstanceOfSatisfying(
            SettingsChange.Proposed.class,
            it -> {
              assertThat(it.config()).isEqualTo(Map.of("ttl", 9));
              assertThat(it.settings().ttl()).isEqualTo(Duration.ofSeconds(9));
            });
  }

  @Test
  void invalidValuesAreRefusedByName() {
    assertThat(change(false, "{\"ttl\": 0.1, \"loop_wait\": \"soon\"}"))
        .isInstanceOfSatisfying(
            SettingsChange.Invalid.class,
            it -> assertThat(it.why()).contains("ttl").contains("loop_wait"));
    assertThat(change(false, "[1]")).isInstanceOf(SettingsChange.Invalid.class);
  }

  @Test
  void anExistingInvalidValueDoesNotBlockOtherChanges() {
    var wrong = Map.<String, Object>of("ttl", "soon");
    var request = new SettingsRequest(false, "{\"loop_wait\": 2}", Optional.empty());
    assertThat(SettingsChange.of(wrong, request)).isInstanceOf(SettingsChange.Proposed.class);
  }

  @Test
  void aChangeBasedOnAnOutdatedVersionIsRefused() {
    var seen = Optional.of(SettingsChange.version(CURRENT));
    var request = new SettingsRequest(false, "{\"ttl\": 9}", seen);
    assertThat(SettingsChange.of(CURRENT, request)).isInstanceOf(SettingsChange.Proposed.class);
    assertThat(SettingsChange.of(Map.of("ttl", 6), request))
        .isInstanceOf(SettingsChange.Outdated.class);
  }

  @Test
  void aScheduledSwitchoverIsNoSettingAndOutlivesEveryChange() {
    var planned =
        new ScheduledSwitchover("2027-03-14T02:00:00+01:00", new NodeId("a"), Optional.empty());
    var record = ScheduledSwitchover.put(Optional.of(planned), CURRENT);
    var seen = Optional.of(SettingsChange.version(CURRENT));
    for (var replaces : List.of(true, false)) {
      assertThat(SettingsChange.of(record, new SettingsRequest(replaces, "{\"ttl\": 9}", seen)))
          .isInstanceOfSatisfying(
              SettingsChange.Proposed.class,
              it ->
                  assertThat(it.config())
                      .containsEntry("ttl", 9)
                      .containsEntry(ScheduledSwitchover.KEY, planned.json()));
      assertThat(
              SettingsChange.of(
                  record,
                  new SettingsRequest(
                      replaces, "{\"scheduled_switchover\": null}", Optional.empty())))
          .isInstanceOf(SettingsChange.Invalid.class);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{'ttl': 'abc'} | ttl is not a time",
        "{'ttl': 1} | ttl is 1 s, below the minimum of 2 s",
        "{'synchronous_mode': 'some'} | synchronous_mode is not off, on or quorum",
        "{'heartbeat': 9} | heartbeat is 9 s, too long",
        "{'postgresql': {'parameters': {'port': 1}}} | parameters.port is not accepted",
        "{'postgresql': {'parameters': {'max_connections': 9}}} | at least 25",
        "{'synchronus_mode': true} | Did you mean",
        "{'use_slots': false} | use_slots is not a known key",
        "{'postgresql.use_slots': false} | is not a known key",
        "{'note': '\\ud800'} | Unicode",
        "null | JSON object",
      })
  void aRefusalSaysThatNothingWasChanged(String json, String reason) {
    assertThat(refusal(change(false, json.replace('\'', '"'))))
        .contains(reason)
        .doesNotContain("instead")
        .endsWith("\nnothing was changed");
  }

  @Test
  void keysOfOtherToolsAreKeptAndReported() {
    var json = "{\"tags\": {\"dc\": 1}, \"tool\": 2, \"failsafe_mode\": true}";
    var config = ((SettingsChange.Proposed) change(false, json)).config();
    assertThat(config).containsEntry("tags", Map.of("dc", 1)).containsEntry("tool", 2);
    assertThat(SettingsReview.withoutEffect(CURRENT, config, () -> false))
        .containsExactly(
            "tags is not a known key: it is stored, and has no effect",
            "tool is not a known key: it is stored, and has no effect",
            "failsafe_mode has no effect: this cluster does not use etcd");
    assertThat(SettingsReview.withoutEffect(CURRENT, config, () -> true)).hasSize(2);
    assertThat(SettingsReview.withoutEffect(config, config, () -> false)).isEmpty();
  }

  @Test
  void keysOfPatroniThatHaveNoEffectAreAccepted() {
    assertThat(change(false, "{\"check_timeline\": true, \"max_timelines_history\": 9}"))
        .isInstanceOf(SettingsChange.Proposed.class);
  }

  @Test
  void aRequestBeyondALimitIsRefused() {
    assertThat(change(false, nested(Limits.DEPTH))).isInstanceOf(SettingsChange.Proposed.class);
    for (var json :
        List.of(
            nested(Limits.DEPTH + 1),
            nested(990),
            "{\"%s\": 1}".formatted("k".repeat(Limits.KEY_LENGTH + 1)),
            "{\"k\": %s}".formatted("1".repeat(Limits.NUMBER_LENGTH + 1)))) {
      assertThat(refusal(change(false, json))).contains("exceeds a limit");
    }
    assertThat(refusal(change(false, "{\"k\": [%s1]}".formatted("1,".repeat(Limits.VALUES)))))
        .contains("values, and the limit is 10000");
  }

  @Test
  void aConfigurationBeyondTheLimitCanShrinkAndBePausedButNotGrow() {
    var stored = Map.<String, Object>of("one", "x".repeat(70_000), "two", "x".repeat(70_000));
    for (var json : List.of("{\"one\": null}", "{\"pause\": true}")) {
      assertThat(SettingsChange.of(stored, new SettingsRequest(false, json, Optional.empty())))
          .isInstanceOf(SettingsChange.Proposed.class);
    }
    var more = new SettingsRequest(false, "{\"three\": 3}", Optional.empty());
    assertThat(refusal(SettingsChange.of(stored, more))).contains("the limit is 61440");
  }

  @Test
  void aRefusalOfManyMistakesIsShort() {
    var slots =
        IntStream.range(0, 5000).mapToObj("\"A%d\":1"::formatted).collect(Collectors.joining(","));
    assertThat(refusal(change(false, "{\"slots\": {%s}}".formatted(slots))))
        .hasLineCount(22)
        .contains("and 4980 more");
  }

  private static String nested(int levels) {
    return "{\"a\":".repeat(levels) + "1" + "}".repeat(levels);
  }

  private static String refusal(SettingsChange change) {
    assertThat(change).isInstanceOf(SettingsChange.Invalid.class);
    return ((SettingsChange.Invalid) change).why();
  }
}
