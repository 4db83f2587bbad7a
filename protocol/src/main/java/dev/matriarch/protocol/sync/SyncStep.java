package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.record.SyncSet;
import java.util.Optional;

/**
 * One safe step toward the target set, with its reason. The caller performs it, observes the result
 * and asks the planner again.
 */
public sealed interface SyncStep {
  String because();

  /** The record and PostgreSQL both match the target. */
  record Nothing(String because) implements SyncStep {}

  /** Propose this set for the record; empty for asynchronous mode. */
  record ProposeRecord(Optional<SyncSet> set, String because) implements SyncStep {}

  /**
   * Apply this setting, and prove that every process uses it. A change from the empty value passes
   * through {@link StandbyNames#HOLD}.
   */
  record SetPostgres(SyncSetting setting, String because) implements SyncStep {}

  /** Wait for a change in progress, or for a standby. */
  record Wait(String because) implements SyncStep {}

  /** Abandon a change that has not been proposed, and return PostgreSQL to the record's setting. */
  record Abandon(SyncSetting setting, String because) implements SyncStep {}
}
