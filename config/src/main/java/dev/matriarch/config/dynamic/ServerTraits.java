package dev.matriarch.config.dynamic;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * What a major version of PostgreSQL can do and others cannot. Nobody else compares numbers of
 * versions. Which parameters a server knows is not in here: its own program is asked.
 */
public record ServerTraits(int major) {
  /** The oldest that can be used: what a server is asked each second, older ones cannot tell. */
  public static final int OLDEST = 13;

  /**
   * The first minor versions whose commits wait for standbys from the start on. In older ones
   * backends did not until the checkpointer had read the setting (mended in May 2025, {@code
   * SYNC_STANDBY_INIT} in {@code syncrep.c}); later major versions never had that.
   */
  private static final SortedMap<Integer, Integer> FIRST_THAT_WAITS =
      new TreeMap<>(Map.of(13, 21, 14, 18, 15, 13, 16, 9, 17, 5));

  public boolean isTooOld() {
    return major < OLDEST;
  }

  /** Whether a server that crashed can have whole file systems flushed before it recovers. */
  public boolean canFlushFileSystems() {
    return major >= 14;
  }

  /**
   * Whether a primary could have a {@code backup_label} because it was being copied. Otherwise only
   * a copy has one that was never started.
   */
  public boolean hasExclusiveBackups() {
    return major < 15;
  }

  /** Whether others than superusers can be allowed to checkpoint, by the role for it. */
  public boolean hasCheckpointRole() {
    return major >= 15;
  }

  /** Whether a file can promote a standby, {@code promote_trigger_file}. */
  public boolean hasTriggerFile() {
    return major < 16;
  }

  /** Whether a standby can keep logical slots ready; it asks for them in a database. */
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

  /** PostgreSQL's own {@code max_locks_per_transaction}; 19 has twice as many in the same room. */
  public int defaultLocks() {
    return major < 19 ? 64 : 128;
  }

  /** The first minor version whose commits always wait for standbys; empty: none does. */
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
