package dev.matriarch.actors.state;

import dev.matriarch.actors.postgres.Observation;
import dev.matriarch.actors.postgres.Observation.Seen;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.SuccessorRules;
import dev.matriarch.protocol.sync.SyncSetExit;
import dev.matriarch.protocol.sync.SyncSetExit.Verdict;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How far a stop has got by {@link SyncSetExit}, and who would lead best in place of this node.
 * Touched by the supervisor only.
 */
final class Leaving {
  private static final Logger LOG = LoggerFactory.getLogger(Leaving.class);

  private Optional<Duration> since = Optional.empty();
  private boolean over;

  /** As of when the stop began: nobody streams any more once PostgreSQL is down. */
  private Set<NodeId> streamed = Set.of();

  /** Whether a stop that was asked for has not to wait, or no more. */
  boolean isOver() {
    return over;
  }

  Optional<NodeId> successor(NodeState knowledge) {
    return SuccessorRules.atShutdown(
        knowledge.self(),
        knowledge.members().all().values(),
        knowledge.tasks().isStopping() ? streamed : Set.of(),
        knowledge.election().lease().known().flatMap(ClusterRecord::sync));
  }

  /** It is about to be decided what to do. */
  void turns(NodeState knowledge, Duration now) {
    if (!knowledge.tasks().isStopping()) {
      streamed = knowledge.members().streaming();
    } else if (!over) {
      judge(knowledge, now);
    }
  }

  private void judge(NodeState knowledge, Duration now) {
    var me = new Incarnation(knowledge.self(), knowledge.postgres().incarnation().orElse(0L));
    var verdict = SyncSetExit.judge(set(knowledge), me, since.map(now::minus));
    since = since.or(() -> Optional.of(now));
    over = verdict != Verdict.WAIT;
    switch (verdict) {
      case FREE, WAIT -> {}
      case OUT -> LOG.info("this member is no longer a synchronous standby; stopping PostgreSQL");
      case OVERDUE ->
          LOG.info("this member is still a synchronous standby; stopping PostgreSQL anyway");
    }
  }

  /** Of the leader from which this node streams. */
  private static Optional<SyncSet> set(NodeState knowledge) {
    var streams =
        knowledge.postgres().observed().map(Observation::seen).orElse(new Seen.NoData(false))
                instanceof Seen.Up(var status, _)
            && status.role() instanceof InstanceStatus.Standby standby
            && standby.isStreaming();
    return streams && knowledge.election().lease() instanceof LeaseView.Theirs(_, var record)
        ? Optional.of(record).flatMap(ClusterRecord::sync)
        : Optional.empty();
  }
}
