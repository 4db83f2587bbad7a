package dev.matriarch.routing.pgbouncer;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A setting of PgBouncer with which clients would notice a switchover. */
public record PgBouncerAdvice(String finding, String hint) {
  /** From {@code SHOW CONFIG}. */
  public static List<PgBouncerAdvice> of(Map<String, String> config) {
    var all = new ArrayList<PgBouncerAdvice>();
    if ("session".equals(config.get("pool_mode"))) {
      all.add(
          new PgBouncerAdvice(
              "pool_mode is session, so any connected client prevents a switchover",
              "Set pool_mode = transaction."));
    }
    if (seconds(config, "server_login_retry") > 1) {
      all.add(
          new PgBouncerAdvice(
              "server_login_retry is %s s, which prolongs a failover"
                  .formatted(config.get("server_login_retry")),
              "Set server_login_retry = 0.1."));
    }
    for (var key : List.of("query_wait_timeout", "query_timeout")) {
      if (seconds(config, key) > 0 && seconds(config, key) < 20) {
        all.add(
            new PgBouncerAdvice(
                "%s is %s s, so clients can fail during a pause".formatted(key, config.get(key)),
                "Set it to 0, or to at least 20."));
      }
    }
    return all;
  }

  private static double seconds(Map<String, String> config, String key) {
    return Double.parseDouble(config.getOrDefault(key, "0"));
  }
}
