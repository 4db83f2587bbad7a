package dev.matriarch.protocol.postgres;

import java.util.Map;

/** The parameters that a standby must not have below its primary. */
public final class LimitParameters {
  /** By their labels in the output of pg_controldata. */
  public static final Map<String, String> BY_LABEL =
      Map.of(
          "max_connections setting", "max_connections",
          "max_worker_processes setting", "max_worker_processes",
          "max_wal_senders setting", "max_wal_senders",
          "max_prepared_xacts setting", "max_prepared_transactions",
          "max_locks_per_xact setting", "max_locks_per_transaction");

  private LimitParameters() {}

  public static boolean contains(String parameter) {
    return BY_LABEL.containsValue(parameter);
  }
}
