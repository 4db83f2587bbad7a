package dev.matriarch.protocol.operator.request;

import java.util.List;
import java.util.Optional;

/**
 * Asks the leader to take a backup with pgBackRest.
 *
 * @param type one of {@link #TYPES}; empty: pgBackRest's default
 * @param upgradesStanza the operator confirms that the stanza is this cluster's, even if it was
 *     made for other data
 * @param repository the number of pgBackRest's repository; empty: its default, the first
 * @param abandonsUpTo the label of the stanza's newest backup, by which the operator confirms that
 *     the backups of other data may expire
 */
public record BackupRequest(
    Optional<String> type,
    boolean upgradesStanza,
    Optional<Integer> repository,
    Optional<String> abandonsUpTo)
    implements OperatorRequest {
  public static final List<String> TYPES = List.of("full", "diff", "incr");
  public static final int REPOSITORY_MAX = 256;

  public BackupRequest(Optional<String> type, boolean upgradesStanza) {
    this(type, upgradesStanza, Optional.empty(), Optional.empty());
  }

  /** Whether a backup that was started by {@code running} also fulfills this request. */
  public boolean isFulfilledBy(BackupRequest running) {
    return (type.isEmpty() || type.equals(running.type))
        && ((type.isEmpty() && repository.isEmpty()) || repository.equals(running.repository))
        && (!upgradesStanza || running.upgradesStanza);
  }
}
