package dev.matriarch.protocol.operator.request;

import dev.matriarch.protocol.model.NodeId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * A switchover at a later time.
 *
 * <p>It is stored in the cluster record's dynamic configuration under a reserved key, because
 * agents of every version preserve unknown keys there. The key is hidden from operators.
 *
 * @param at ISO 8601 with zone
 * @param from the member that must be the leader at that time
 * @param to the successor; empty to choose the best candidate
 */
public record ScheduledSwitchover(String at, NodeId from, Optional<NodeId> to) {
  /** The key in the dynamic configuration, and in {@code GET /cluster}. */
  public static final String KEY = "scheduled_switchover";

  /** The switchover that is stored in {@code config}, if any. */
  public static Optional<ScheduledSwitchover> in(Map<String, Object> config) {
    if (config.get(KEY) instanceof Map<?, ?> entry
        && entry.get("at") instanceof String at
        && entry.get("from") instanceof String from
        && ScheduledTime.instant(at).isPresent()) {
      var to =
          entry.get("to") instanceof String name ? Optional.of(name) : Optional.<String>empty();
      return Optional.of(new ScheduledSwitchover(at, new NodeId(from), to.map(NodeId::new)));
    }
    return Optional.empty();
  }

  /** A copy of {@code config} with the scheduled switchover replaced or removed. */
  public static Map<String, Object> put(
      Optional<ScheduledSwitchover> wanted, Map<String, Object> config) {
    var result = new LinkedHashMap<>(config);
    result.remove(KEY);
    wanted.ifPresent(it -> result.put(KEY, it.json()));
    return result;
  }

  /** A copy of {@code config} without the scheduled switchover. */
  public static Map<String, Object> settings(Map<String, Object> config) {
    return put(Optional.empty(), config);
  }

  /** As Patroni shows it. */
  public SequencedMap<String, Object> json() {
    var json = new LinkedHashMap<String, Object>();
    json.put("at", at);
    json.put("from", from.value());
    to.ifPresent(it -> json.put("to", it.value()));
    return json;
  }
}
