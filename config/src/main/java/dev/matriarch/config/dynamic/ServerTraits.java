package dev.matriarch.config.dynamic;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The differences between major versions of PostgreSQL. Version comparisons belong here. Which
 * parameters exist is not listed: the agent asks the {@code postgres} binary.
 */
public record ServerTraits(int major) {
  /** The oldest supported version. Older ones cannot answer the agent's status query. */
  public static final int OLDEST = 13;

  /**
   * The newest tested version. Before raising it, compare xlog_internal.h, xlogrecord.h and
   * pg_control.h: release notes do not mention their changes.
   */
  public static final int NEWEST = 19;

  /**
   * For each major version, the first minor version that enforces synchronous commit right from
   * startup. In older ones, backends did not wait until the checkpointer had read the setting
   * (fixed in May 2025, {@code SYNC_STANDBY_INIT} in {@code syncrep.c}). Later major versions never
   * had the bug.
   */
  private static final SortedMap<Integer, Integer> FIRST_THAT_WAITS =
      new TreeMap<>(Map.of(13, 21, 14, 18, 15, 13, 16, 9, 17, 5));

  public boolean isTooOld() {
    return major < OLDEST;
  }

  /** A warning if this version is newer than {@link #NEWEST}. */
  public Optional<String> untested() {
    return Optional.of(
            "PostgreSQL %d is newer than %d, the last version that this Matriarch was tested with. A failover may fail or lose commits. Upgrade Matriarch."
                .formatted(major, NEWEST))
        .filter(_ -> major > NEWEST);
  }

  /** Whether logical slots also work with {@code wal_level = replica}. */
  public boolean decodesOnDemand() {
    return major >= 19;
  }

  /** The parameter that limits the number of replication origins. */
  public String originsLimit() {
    return major < 18 ? "max_replication_slots" : "max_active_replication_origins";
  }

  /** Whether crash recovery can use syncfs(2), through {@code recovery_init_sync_method}. */
  public boolean canFlushFileSystems() {
    return major >= 14;
  }

  /**
   * Whether exclusive backups exist, during which a primary has a {@code backup_label}. Otherwise
   * that file marks a base backup that was never started.
   */
  public boolean hasExclusiveBackups() {
    return major < 15;
  }

  /** Whether the role {@code pg_checkpoint} exists. */
  public boolean hasCheckpointRole() {
    return major >= 15;
  }

  /** Whether {@code pg_hosts.conf} selects a certificate by the client's server name. */
  public boolean hasHostsFile() {
    return major >= 19;
  }

  /** Whether a file can promote a standby, {@code promote_trigger_file}. */
  public boolean hasTriggerFile() {
    return major < 16;
  }

  /** Whether a standby can synchronize logical slots, for which it needs a database connection. */
  public boolean copiesSlots() {
    return major >= 17;
  }

  /**
   * Whether {@code synchronized_standby_slots} may name a slot that does not exist. In earlier
   * minor versions that makes parallel queries fail.
   */
  public boolean awaitsMissingSlots(int minor) {
    return major > 18 || (major == 18 && minor >= 3) || (major == 17 && minor >= 7);
  }

  /** Whether an event trigger can fire on a login, and {@code event_triggers} exists. */
  public boolean hasLoginTriggers() {
    return major >= 17;
  }

  /** The parameters that end a statement, a transaction or a session after some time. */
  public List<String> sessionTimeouts() {
    var names =
        new ArrayList<>(
            List.of("statement_timeout", "lock_timeout", "idle_in_transaction_session_timeout"));
    if (major >= 14) {
      names.add("idle_session_timeout");
    }
    if (major >= 17) {
      names.add("transaction_timeout");
    }
    return List.copyOf(names);
  }

  /**
   * The default {@code max_locks_per_transaction}. Version 19 needs twice the value for the same
   * capacity.
   */
  public int defaultLocks() {
    return major < 19 ? 64 : 128;
  }

  /**
   * The first minor version that enforces synchronous commit right from startup; empty if there is
   * none.
   */
  public Optional<Integer> firstThatWaits() {
    return major > FIRST_THAT_WAITS.lastKey()
        ? Optional.of(0)
        : Optional.ofNullable(FIRST_THAT_WAITS.get(major));
  }

  /** All of {@link #firstThatWaits()}, for a message. */
  public static String allThatWait() {
    return FIRST_THAT_WAITS.entrySet().stream()
        .map(it -> it.getKey() + "." + it.getValue())
        .collect(Collectors.joining(", ", "", " or newer"));
  }
}
