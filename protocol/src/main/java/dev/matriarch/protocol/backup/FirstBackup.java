package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.operator.request.BackupRequest;
import java.time.Duration;
import java.util.Optional;

/** The backup that a leader takes by itself, because the repository has none of its data. */
public final class FirstBackup {
  /** A command that follows the previous job must see its result first. */
  private static final Duration PAUSE = Duration.ofSeconds(2);

  private static final Duration PAUSE_MAX = Duration.ofMinutes(10);

  private FirstBackup() {}

  /**
   * The backup to take, if any. One with checksum errors counts as taken, because each repetition
   * would have them too. Beside backups of an abandoned timeline it is differential: a full one
   * would count toward the retention, and make the next backup expire them.
   */
  public static Optional<BackupRequest> of(Stanza stanza, Lineage primary) {
    var isNeeded =
        stanza.errors().isEmpty()
            && stanza.databases().stream().allMatch(primary::matches)
            && stanza.backups().stream().noneMatch(it -> primary.contains(it.lastSegment()));
    var type = stanza.backups().isEmpty() ? "full" : "diff";
    return Optional.of(new BackupRequest(Optional.of(type), false)).filter(_ -> isNeeded);
  }

  /** Whether an operator's request can join the running {@code first} backup. */
  public static boolean fulfills(BackupRequest first, BackupRequest request) {
    return request.repository().orElse(1) == 1
        && (!request.type().equals(Optional.of("full")) || request.type().equals(first.type()));
  }

  /** The time from the end of a job to the next attempt. */
  public static Duration pause(int attempts) {
    var pause = PAUSE.multipliedBy(1L << (2 * Math.min(attempts, 10)));
    return pause.compareTo(PAUSE_MAX) < 0 ? pause : PAUSE_MAX;
  }
}
