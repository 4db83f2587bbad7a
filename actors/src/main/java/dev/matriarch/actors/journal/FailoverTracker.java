package dev.matriarch.actors.journal;

import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.settings.DetectionSettings;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.failover.Failover.State;
import dev.matriarch.protocol.status.failover.FailoverLog;
import dev.matriarch.protocol.status.failover.FailoverPhase;
import dev.matriarch.protocol.status.failover.Heartbeats;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Records the failovers that this member has won. It tracks the last one until a standby streams,
 * and then logs a summary.
 */
public final class FailoverTracker {
  private static final Logger LOG = LoggerFactory.getLogger(FailoverTracker.class);

  /**
   * A standby that connects later was down, which does not count toward the failover's duration.
   */
  static final Duration REPLICA_WITHIN = Duration.ofSeconds(30);

  private static final Duration PROPOSE_AGAIN = Duration.ofSeconds(2);

  private FailoverLog log;
  private Duration proposeAfter = Duration.ZERO;
  private Optional<Failover> open = Optional.empty();
  private boolean led;
  private Heartbeats heartbeats = Heartbeats.NONE;
  private Duration saveTime = Duration.ZERO;

  /** Continues the log of the previous actor system. A failover in progress then counts as lost. */
  public FailoverTracker(FailoverLog earlier) {
    log =
        new FailoverLog(
            earlier.count(),
            earlier.last().stream()
                .map(it -> it.state().isOpen() ? it.ended(State.LOST) : it)
                .toList());
  }

  /** False while a failover is being timed, which needs frequent observations of PostgreSQL. */
  public boolean isSettled() {
    return open.isEmpty();
  }

  public FailoverLog log() {
    var all = open.map(this::with).orElse(log);
    return new FailoverLog(all.count(), all.last(), heartbeats, saveTime);
  }

  /** Called with each new view of the election. */
  public void heard(ElectionView view, DetectionSettings settings, Duration now) {
    saveTime = view.saveTime();
    var before = heartbeats.replacedAlive();
    heartbeats = heartbeats.seen(view, settings, now);
    heartbeats
        .replacedAlive()
        .filter(_ -> before.isEmpty())
        .ifPresent(it -> LOG.warn("this member {}", it));
  }

  /** This member has won an election. Its lease is reported next. */
  public void elected(Failover won) {
    open.ifPresent(it -> close(it.ended(State.LOST)));
    open = Optional.of(won);
    led = false;
  }

  public void ended(OperationResult result, Duration now) {
    var primary =
        result.operation() == Operation.PROMOTE || result.operation() == Operation.START_PRIMARY;
    if (primary && result.outcome() instanceof Outcome.Done) {
      promoted(now);
    }
  }

  private void promoted(Duration now) {
    open =
        open.map(it ->
            it.state() == State.PROMOTING
                ? it.reached(FailoverPhase.PROMOTED, State.ATTACHING, now)
                : it);
  }

  /** Checks whether a phase of the failover has ended. */
  public void look(NodeState node, Duration now) {
    // An election in a standby cluster promotes nothing.
    open = open.filter(it -> !leads(node, it) || !node.followsSource());
    if (open.isEmpty()) {
      return;
    }
    if (leads(node, open.get())) {
      led = true;
      if (node.postgres()
          .primary()
          .filter(it -> it.timeline() == open.get().timeline())
          .isPresent()) {
        primary(node, node.postgres().status().orElseThrow(), now);
      }
    } else if (led || node.term() > open.get().term()) {
      close(open.get().ended(State.LOST));
    }
  }

  /** The summary of the last failover, if the leader still has to add it to the history. */
  public Optional<RecordChange> unrecordedSummary(NodeState node, Duration now) {
    if (!(node.lease() instanceof LeaseView.Mine(_, _, var record))
        || now.compareTo(proposeAfter) < 0
        || node.postgres().primary().filter(it -> it.timeline() == record.timeline()).isEmpty()) {
      return Optional.empty();
    }
    var summary = log().unrecorded(record).<RecordChange>map(it -> it);
    summary.ifPresent(_ -> proposeAfter = now.plus(PROPOSE_AGAIN));
    return summary;
  }

  private static boolean leads(NodeState node, Failover it) {
    return node.lease() instanceof LeaseView.Mine(_, _, var record)
        && record.timeline() == it.timeline();
  }

  private void primary(NodeState node, InstanceStatus status, Duration now) {
    promoted(now);
    var it = open.orElseThrow();
    if (status.walSenders().stream()
        .anyMatch(sender -> node.members().servedBy(sender).isPresent())) {
      close(it.reached(FailoverPhase.ATTACHED, State.COMPLETE, now));
    } else if (now.minus(it.reachedAt()).compareTo(REPLICA_WITHIN) >= 0) {
      close(it.ended(State.WITHOUT_REPLICA));
    }
  }

  private void close(Failover done) {
    open = Optional.empty();
    log = with(done);
    LOG.atLevel(level(done)).log("{}", done.line());
  }

  /** Only a switchover that no failure has forced is not a warning. */
  static Level level(Failover done) {
    return done.isPlanned() ? Level.INFO : Level.WARN;
  }

  private FailoverLog with(Failover newest) {
    var all = new ArrayList<>(log.last());
    all.add(newest);
    return new FailoverLog(log.count() + 1, all);
  }
}
