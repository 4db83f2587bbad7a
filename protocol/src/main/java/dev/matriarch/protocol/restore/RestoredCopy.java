package dev.matriarch.protocol.restore;

import dev.matriarch.protocol.backup.BackupText;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.status.text.ProgressText;
import java.time.Duration;
import java.util.Optional;

/**
 * The directory of a {@code matriarch restore}, which takes space until it is used or aborted.
 *
 * @param age since the restore began
 */
public record RestoredCopy(RestoreState state, String directory, long bytes, Duration age) {
  /** After this time, a copy that waits for the operator is probably forgotten. */
  private static final Duration FORGOTTEN_AFTER = Duration.ofDays(1);

  private static final String ABORT = "`matriarch restore --abort` deletes it";

  /** Empty once the copy is becoming the member's data. */
  public Optional<Condition> condition() {
    return switch (state.step()) {
      case COPYING, RECOVERING ->
          Optional.of(of("is restoring a copy").advise("`matriarch restore` shows the progress"));
      case READY ->
          Optional.of(
              of("runs a restored copy")
                  .with(age.compareTo(FORGOTTEN_AFTER) < 0 ? Severity.NOTE : Severity.WARNING)
                  .advise("`matriarch restore` shows how to query it, and " + ABORT));
      case FAILED ->
          Optional.of(
              of("has the files of a failed restore")
                  .with(Severity.WARNING)
                  .advise("`matriarch restore` shows the error, and " + ABORT));
      case STOPPING, REPLACING, DONE -> Optional.empty();
    };
  }

  private Condition of(String what) {
    return ConditionCode.RESTORED_COPY.of(
        "%s in %s (%s, %s old)"
            .formatted(what, directory, ProgressText.size(bytes), BackupText.text(age)));
  }
}
