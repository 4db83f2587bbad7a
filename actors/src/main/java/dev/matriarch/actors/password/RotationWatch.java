package dev.matriarch.actors.password;

import dev.matriarch.config.password.RotatedSettings;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.password.Rotations;
import java.time.Duration;

/** Reports a rotation that no longer advances, as after the loss of the leader. For one actor. */
public final class RotationWatch {
  /** Longer than a phase waits for a member. */
  private static final Duration STALLED_AFTER = Duration.ofSeconds(20);

  private final Problems problems;
  private Rotations last = Rotations.NONE;
  private Duration changedAt = Duration.ZERO;

  public RotationWatch(Problems problems) {
    this.problems = problems;
  }

  public void look(AgentSettings settings, Rotations stored, Duration now) {
    if (!stored.equals(last)) {
      last = stored;
      changedAt = now;
    }
    problems.report(
        ConditionCode.ROTATION_UNFINISHED,
        "rotation",
        RotatedSettings.unfinished(settings, stored).stream()
            .findFirst()
            .filter(_ -> now.minus(changedAt).compareTo(STALLED_AFTER) >= 0));
  }
}
