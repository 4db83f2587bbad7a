package dev.matriarch.config.dynamic;

import dev.matriarch.config.yaml.Quantity;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Adapts a dynamic configuration that Patroni members read too. They derive lease times from it, so
 * missing keys must have Patroni's defaults. Some Patroni versions discard the whole configuration
 * if one number has a unit.
 */
public final class PatroniNumbers {
  /** In seconds. */
  private static final Map<String, Integer> DEFAULTS =
      Map.of("ttl", 30, "loop_wait", 10, "retry_timeout", 10);

  private static final List<String> TIMES =
      List.of(
          "ttl",
          "loop_wait",
          "retry_timeout",
          "primary_start_timeout",
          "master_start_timeout",
          "primary_stop_timeout",
          "master_stop_timeout",
          "primary_race_backoff",
          "member_slots_ttl");

  private static final List<String> SIZES =
      List.of("maximum_lag_on_failover", "maximum_lag_on_syncnode");

  private PatroniNumbers() {}

  /** Adds Patroni's defaults for missing keys. */
  public static Map<String, Object> complete(Map<String, Object> configuration) {
    var result = new LinkedHashMap<>(configuration);
    for (var key : TIMES) {
      if (DEFAULTS.containsKey(key)) {
        result.putIfAbsent(key, DEFAULTS.get(key));
      }
    }
    return result;
  }

  /** As {@link #complete}, with whole seconds and bytes in place of units. */
  public static Map<String, Object> plain(Map<String, Object> configuration) {
    var result = new LinkedHashMap<>(complete(configuration));
    for (var key : TIMES) {
      result.computeIfPresent(
          key,
          (_, value) ->
              Quantity.duration(value).<Object>map(PatroniNumbers::seconds).orElse(value));
    }
    for (var key : SIZES) {
      result.computeIfPresent(
          key, (_, value) -> Quantity.bytes(value).<Object>map(it -> it).orElse(value));
    }
    return result;
  }

  private static long seconds(Duration time) {
    return time.plusSeconds(1).minusNanos(1).toSeconds();
  }
}
