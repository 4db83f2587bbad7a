package dev.matriarch.protocol.lifecycle.standby;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.timeline.ReplayedWal;
import java.util.Optional;

/**
 * Handles a standby that has replayed WAL which the primary has not written, on the primary's own
 * timeline. Either the standby has run as a primary, or the primary has lost WAL.
 *
 * <p>The finding is stored on disk, because the primary soon passes that position. The data then
 * has no position in elections. It may be the good data, so only an operator has it replaced.
 */
public final class AheadRules {
  private static final String BECAUSE = "the standby was ahead of the leader";

  private AheadRules() {}

  /**
   * What the leader's primary should be asked about. A member's status proves nothing, because it
   * may be older than the standby's WAL. WAL that was streamed needs no question.
   */
  public static Optional<ReplayedWal> suspicion(NodeState node) {
    var standby = node.postgres().standby();
    if (standby.isEmpty() || node.holdsLease() || node.postgres().ahead().isPresent()) {
      return Optional.empty();
    }
    var timeline = standby.get().timeline();
    var replayed = standby.get().replayed().orElse(Lsn.ZERO);
    if (replayed.compareTo(standby.get().received().orElse(Lsn.ZERO)) <= 0) {
      return Optional.empty();
    }
    var identifier = node.postgres().status().orElseThrow().systemIdentifier();
    return node.leaderStatus()
        .filter(it -> it.role() == PgRole.PRIMARY && it.runsOn(timeline))
        .filter(it -> it.location().filter(end -> end.compareTo(replayed) < 0).isPresent())
        .map(it -> new ReplayedWal(it.node(), identifier, new Position(timeline, replayed)));
  }

  /** Stops the standby, whose WAL receiver would overwrite its WAL, and keeps its data. */
  public static Decision restrict(NodeState node, HaView view, Decision intended) {
    if (node.postgres().ahead().isEmpty() || view.busy().isPresent()) {
      return intended;
    }
    if (intended.operation().equals(Optional.of(Operation.CLONE))) {
      return view.task().filter(NodeTask::rebuilds).isPresent()
          ? intended
          : new Decision.Stay(BECAUSE + "; its data is kept until an operator replaces it");
    }
    var runs = !view.instance().isDown() && !(view.instance() instanceof Instance.Unobserved);
    return runs && view.pause().isEmpty() && !(intended instanceof Decision.Stop)
        ? new Decision.Stop(false, BECAUSE)
        : intended;
  }

  public static Optional<Condition> condition(NodeState node) {
    return node.postgres()
        .ahead()
        .map(it ->
            ConditionCode.AHEAD_OF_LEADER
                .of(it)
                .advise(
                    "Either this member has run as a primary, or the leader has lost WAL. If the"
                        + " leader has the right data, run: matriarch reinit "
                        + node.self()
                        + ". Otherwise keep this data, and see"
                        + " \"Standby is ahead of the leader\" in the manual"));
  }
}
