package dev.matriarch.protocol.lifecycle.server;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.WantedFiles;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.LoadedFiles;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * Compares the configuration files that are wanted with those that PostgreSQL has loaded.
 *
 * <p>For example, an agent writes revision 7, and is killed before the reload. Its successor wants
 * revision 9, finds 6 in the server, and writes and reloads. If PostgreSQL ignores that reload
 * because the operator's file has an error, it still shows 6, and the reload is repeated.
 */
public final class FileRules {
  /** A reload takes effect a moment after its signal, and one that is rejected fills the log. */
  private static final Duration REPEAT_AFTER = Duration.ofSeconds(2);

  private static final int DOUBLINGS = 7;

  /** What the files need. */
  public enum Step {
    NONE,
    /** They have not been written for this revision. */
    WRITE,
    /** They have been written, but the server shows others. */
    REPEAT
  }

  private FileRules() {}

  /**
   * The next step.
   *
   * @param loaded empty if the server does not answer, or if its file has no revision, as after an
   *     adoption. Nothing then tells that a write has failed but its result
   */
  public static Step next(WantedFiles wanted, Optional<LoadedFiles> loaded, Duration now) {
    if (loaded.filter(wanted::isLoaded).isPresent()) {
      return Step.NONE;
    }
    var attempts = wanted.attempts();
    if (attempts.count() == 0) {
      return Step.WRITE;
    }
    return loaded.isEmpty() || attempts.isWithin(attempts.backoff(REPEAT_AFTER, DOUBLINGS), now)
        ? Step.NONE
        : Step.REPEAT;
  }

  public static boolean areDue(NodeState node, Duration now) {
    return switch (next(node.tasks().files(), node.postgres().loaded(), now)) {
      case NONE -> false;
      case WRITE -> true;
      case REPEAT -> mayRepeat(node) && !node.awaitsFirstStandby(now);
    };
  }

  /** A repetition must neither delay a failover nor undo an operator's work in a pause. */
  public static boolean mayRepeat(NodeState node) {
    return node.leader().isPresent()
        && node.fenceState() == HaView.FenceState.OPEN
        && !node.isLeftToOperator();
  }

  /** Begins a new revision if an input has changed. A pause or a maintenance is none. */
  public static void advance(NodeTurn turn) {
    // The settings for slots depend on the role, which is unknown for a moment after each reload.
    if (turn.instance() instanceof Instance.Unobserved && turn.tasks.files().inputs().isPresent()) {
      return;
    }
    var settings = turn.dynamic.withPause(false).withMaintenance(Set.of());
    var inputs = new WantedFiles.Inputs(settings, turn.readings.repositoryCommand());
    turn.tasks = turn.tasks.wanting(turn.tasks.files().with(inputs, turn.now));
  }
}
