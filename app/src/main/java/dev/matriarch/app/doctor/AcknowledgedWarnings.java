package dev.matriarch.app.doctor;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.protocol.model.PlainText;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The warnings that operators have accepted. They are stored in the dynamic configuration, where
 * agents of every version keep them.
 *
 * @param byId by {@link Finding#id}
 */
public record AcknowledgedWarnings(NavigableMap<String, Entry> byId) {
  /**
   * One accepted warning.
   *
   * @param finding its text, for people to read
   * @param members those that had it. The same warning on another member is news
   */
  public record Entry(String finding, List<String> members, String reason) {}

  /** Ignores an entry without a reason, which only an edit by hand can leave. */
  public static AcknowledgedWarnings in(Map<String, Object> config) {
    var byId = new TreeMap<String, Entry>();
    if (config.get(DynamicSettingsReader.ACKNOWLEDGED) instanceof Map<?, ?> all) {
      all.forEach((id, value) -> {
        if (value instanceof Map<?, ?> it
            && it.get("reason") instanceof String reason
            && !reason.isBlank()
            && it.get("members") instanceof List<?> members) {
          byId.put(
              line(id),
              new Entry(
                  line(String.valueOf(it.get("finding"))),
                  members.stream().map(AcknowledgedWarnings::line).toList(),
                  line(reason)));
        }
      });
    }
    return new AcknowledgedWarnings(byId);
  }

  private static String line(Object value) {
    return PlainText.compact(String.valueOf(value));
  }

  /** A copy of {@code config} with this entry, or without any for that ID. */
  public static Map<String, Object> put(
      Map<String, Object> config, String id, Optional<Entry> entry) {
    var all = new TreeMap<String, Object>();
    if (config.get(DynamicSettingsReader.ACKNOWLEDGED) instanceof Map<?, ?> before) {
      before.forEach((key, value) -> all.put(line(key), value));
    }
    all.remove(id);
    entry.ifPresent(it ->
        all.put(
            id, Map.of("finding", it.finding(), "members", it.members(), "reason", it.reason())));
    var wanted = new LinkedHashMap<>(config);
    wanted.remove(DynamicSettingsReader.ACKNOWLEDGED);
    if (!all.isEmpty()) {
      wanted.put(DynamicSettingsReader.ACKNOWLEDGED, all);
    }
    return wanted;
  }

  /** Empty unless the finding is a warning that was acknowledged for its member. */
  Optional<Entry> of(Finding finding) {
    return finding
        .id()
        .map(byId::get)
        .filter(it -> finding.member().isEmpty() || it.members().contains(finding.member()));
  }
}
