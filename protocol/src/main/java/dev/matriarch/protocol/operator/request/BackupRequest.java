package dev.matriarch.protocol.operator.request;

import java.util.List;
import java.util.Optional;

/**
 * Asks the leader to take a backup with pgBackRest.
 *
 * @param type one of {@link #TYPES}; empty: pgBackRest's default
 * @param upgradesStanza the operator confirms that the stanza is this cluster's, even if it was
 *     made for other data
 */
public record BackupRequest(Optional<String> type, boolean upgradesStanza)
    implements OperatorRequest {
  public static final List<String> TYPES = List.of("full", "diff", "incr");

  /** Whether a backup that was started by {@code running} also fulfills this request. */
  public boolean isFulfilledBy(BackupRequest running) {
    return (type.isEmpty() || type.equals(running.type))
        && (!upgradesStanza || running.upgradesStanza);
  }
}
