package dev.matriarch.config.dynamic;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.operator.request.SettingsRequest;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.slot.CreatedSlots;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/** The result of validating a request to change the dynamic configuration. */
public sealed interface SettingsChange {
  /** The change is invalid; {@code why} has one sentence for each error. */
  record Invalid(String why) implements SettingsChange {
    private static final int SHOWN_MAX = 20;
    private static final int LENGTH_MAX = 1000;

    /** Shortened, because the answer may have to travel to another agent in one message. */
    public static Invalid of(List<String> mistakes) {
      var text = new StringBuilder();
      for (var mistake : mistakes.subList(0, Math.min(SHOWN_MAX, mistakes.size()))) {
        mistake.codePoints().limit(LENGTH_MAX).forEach(text::appendCodePoint);
        text.append('\n');
      }
      if (mistakes.size() > SHOWN_MAX) {
        text.append("and %d more\n".formatted(mistakes.size() - SHOWN_MAX));
      }
      return new Invalid(text + "nothing was changed");
    }
  }

  /** The configuration has changed since the version that the request expects. */
  record Outdated(String why) implements SettingsChange {}

  /**
   * The change is valid.
   *
   * @param config the new configuration for the cluster record
   */
  record Proposed(Map<String, Object> config, DynamicSettings settings) implements SettingsChange {
    public Proposed {
      config = Collections.unmodifiableMap(new LinkedHashMap<>(config));
    }
  }

  ObjectMapper JSON =
      JsonMapper.builder().enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS).build();

  /**
   * Validates a request.
   *
   * @param record the cluster record's configuration map; entries that are not settings, such as a
   *     scheduled switchover, are preserved
   */
  static SettingsChange of(Map<String, Object> record, SettingsRequest request) {
    var current = ScheduledSwitchover.settings(record);
    var expected = request.expected();
    if (expected.isPresent() && !expected.get().equals(version(current))) {
      return new Outdated(
          "the dynamic configuration was changed concurrently. Read it again and retry.");
    }
    return switch (RequestJson.read(request.json())) {
      case RequestJson.Refused(var why) -> Invalid.of(List.of(why));
      case RequestJson.Read(var json) ->
          of(record, request.replaces(), JSON.convertValue(json, new TypeReference<>() {}));
    };
  }

  private static SettingsChange of(
      Map<String, Object> record, boolean replaces, Map<String, @Nullable Object> wanted) {
    if (wanted.containsKey(ScheduledSwitchover.KEY)) {
      return new Invalid(
          ("%s is not a configuration key. Use POST /switchover with scheduled_at to schedule a"
                  + " switchover, and DELETE /switchover to cancel it.")
              .formatted(ScheduledSwitchover.KEY));
    }
    var current = ScheduledSwitchover.settings(record);
    var patched = BareSlots.patched(replaces ? Map.of() : current, wanted);
    var config = Mode.toStore(current, keepingCreatedSlots(current, patched));
    var mode = Mode.of(current);
    var refusal = Request.between(mode, Mode.of(config)).refusal(mode);
    if (refusal.isPresent()) {
      return new Invalid(refusal.get());
    }
    var mistakes = new ArrayList<>(SettingsReview.mistakes(current, config));
    if (replaces) {
      mistakes.addAll(SettingsReview.omissions(current, config));
    }
    return mistakes.isEmpty()
        ? new Proposed(
            ScheduledSwitchover.put(ScheduledSwitchover.in(record), config),
            DynamicSettingsReader.read(config).settings())
        : Invalid.of(mistakes);
  }

  /** A configuration that is written as a whole must not make the leader recreate a lost slot. */
  private static Map<String, Object> keepingCreatedSlots(
      Map<String, Object> before, Map<String, Object> after) {
    var created = new HashMap<>(DynamicSettingsReader.read(before).settings().slots().logical());
    created.values().removeIf(it -> !it.created());
    var slots = DynamicSettingsReader.read(after).settings().slots();
    return CreatedSlots.marked(after, CreatedSlots.unmarked(slots, created::containsKey));
  }

  /** A checksum of the configuration, used to detect concurrent changes. */
  static String version(Map<String, Object> config) {
    var sum = new CRC32();
    try {
      sum.update(JSON.writeValueAsBytes(config));
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(
          "could not serialize the dynamic configuration as JSON", e);
    }
    return Long.toHexString(sum.getValue());
  }

  /** Serializes the configuration as JSON. */
  static String text(Map<String, Object> config) {
    try {
      return JSON.writeValueAsString(config);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(
          "could not serialize the dynamic configuration as JSON", e);
    }
  }
}
