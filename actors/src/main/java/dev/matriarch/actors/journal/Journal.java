package dev.matriarch.actors.journal;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.explain.Explanation;
import dev.matriarch.protocol.explain.Outage;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.request.MajorUpgrade;
import dev.matriarch.protocol.lifecycle.state.request.Replacement;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * What the supervisor writes into the log. While there is no leader each round of the election
 * repeats the same steps: they are logged once, and then the reason why it has no winner.
 */
public final class Journal {
  private static final Logger LOG = LoggerFactory.getLogger(Journal.class);

  /** A normal failover in synchronous mode has finished by then. */
  private static final Duration BEFORE_FIRST = Duration.ofSeconds(2);

  private static final Duration BETWEEN_CHANGES = Duration.ofSeconds(5);
  private static final Duration AGAIN = Duration.ofMinutes(1);

  /** Longer than the pause before a failed operation is tried again. */
  private static final Duration LONG_WAIT = Duration.ofSeconds(3);

  private final LeaderLines leaders = new LeaderLines();

  /** The lines that were logged since a leader was last known. */
  private final Set<String> loggedLines = new HashSet<>();

  /** What the last decision waits for; most waits are over before they are worth a line. */
  private Optional<String> waitsFor = Optional.empty();

  private Lasting waiting = new Lasting(LONG_WAIT);

  /** A late response to one heartbeat is not logged as a loss of quorum. */
  private final Lasting lost = new Lasting(Duration.ofMillis(500));

  /** Whether a majority has responded since this member became the leader. */
  private boolean answered;

  private Optional<Decision> last = Optional.empty();
  private Optional<ClusterRecord> record = Optional.empty();
  private boolean stopping;
  private Optional<Duration> leaderlessSince = Optional.empty();
  private Optional<Duration> loggedAt = Optional.empty();
  private String loggedReason = "";

  /** Logs a new leader, or the loss of the leader. */
  public void leaderChanged(NodeState node, ElectionView view, Duration now) {
    if (node.upgrade()
            .outage()
            .filter(it -> it.stage() == MajorUpgrade.Outage.Stage.PROPOSED)
            .isPresent()
        || node.replacement().stage() instanceof Replacement.Stage.Proposing) {
      leaders.stepsDown();
    }
    leaders.changed(node.self(), view, node.members().all().values(), now).forEach(Journal::write);
  }

  /** Logs a decision that differs from the one before. */
  public void decided(Decision decision, NodeState node) {
    if (!last.equals(Optional.of(decision))) {
      last = Optional.of(decision);
      write(line(decision, node));
    }
  }

  Line line(Decision decision, NodeState node) {
    if (decision instanceof Decision.ReleaseLease) {
      leaders.stepsDown();
    }
    waiting = new Lasting(LONG_WAIT);
    waitsFor =
        decision instanceof Decision.Stay stay && !stay.isSteady()
            ? Optional.of(stay.text())
            : Optional.empty();
    var planned = node.stop().asked() || node.handover().isPresent();
    var line = WorkLines.decided(decision, node.self(), planned, isElecting(node));
    return decision instanceof Decision.Fetch ? once(line, node) : line;
  }

  public void ended(OperationResult result, NodeState node) {
    lines(result, node).forEach(Journal::write);
  }

  List<Line> lines(OperationResult result, NodeState node) {
    var line = WorkLines.ended(result);
    if (result.operation() == Operation.FENCE
        && result.learned() instanceof OperationResult.Learned.Measured(var end, _, _)
        && !hasLeader(node)) {
      var fenced =
          "stopped receiving WAL for the election; the local WAL ends at %s on timeline %d"
              .formatted(end.lsn(), end.timeline());
      return List.of(line, once(Line.info(fenced), node));
    }
    return List.of(line);
  }

  private Line once(Line line, NodeState node) {
    return hasLeader(node) || loggedLines.add(line.text())
        ? line
        : new Line(Level.DEBUG, line.text());
  }

  private static void write(Line line) {
    LOG.atLevel(line.level()).log("{}", line.text());
  }

  private static boolean isElecting(NodeState node) {
    return node.orders().fenceFor().isPresent();
  }

  private static boolean hasLeader(NodeState node) {
    return node.leader().isPresent();
  }

  /** Logs the waits and election states that are new, or have lasted long enough. */
  public void look(NodeState node, NodeView view, Duration now) {
    if (hasLeader(node)) {
      loggedLines.clear();
    }
    replacement(node).ifPresent(LOG::warn);
    longWait(node, now).ifPresent(Journal::write);
    news(node, view, now).forEach(LOG::warn);
  }

  private Optional<String> replacement(NodeState node) {
    var before = record;
    record = node.record().or(() -> record);
    return record
        .flatMap(ClusterRecord::generation)
        .filter(it -> before.isPresent() && !before.get().generation().equals(Optional.of(it)))
        .map(it ->
            "%s, the new one is %s"
                .formatted(
                    it.origin(),
                    record.flatMap(ClusterRecord::systemIdentifier).orElse("unknown")));
  }

  /** Operations and long elections are left out, because they are logged separately. */
  Optional<Line> longWait(NodeState node, Duration now) {
    var isIdle = node.work().isIdle() && !isElecting(node);
    var isLong = waiting.isNews(isIdle, now);
    return waitsFor.filter(_ -> isLong).map(it -> once(Line.info(it), node));
  }

  /**
   * The warnings that are due.
   *
   * @param view this member's published state
   */
  List<String> news(NodeState node, NodeView view, Duration now) {
    var majority = Majority.of(node).filter(_ -> !view.pause());
    if (node.stop().asked()) {
      var first = !stopping;
      stopping = true;
      return majority.filter(it -> first && it.isNarrow()).stream()
          .map(it ->
              "without this agent %d of %d members are down: quorum is lost, and the primary will stop. For maintenance, run `matriarch pause` first."
                  .formatted(it.voters() - it.heard() + 1, it.voters()))
          .toList();
    }
    var enough = majority.filter(Majority::isThere).isPresent();
    answered = node.holdsLease() && (answered || enough);
    var isLost = lost.isNews(answered && !enough, now);
    return Stream.of(
            majority
                .filter(_ -> isLost)
                .map(it ->
                    "no quorum (%s members reachable): the primary stops when its lease ends, unless they reconnect"
                        .formatted(it)),
            leaderless(node, view, now))
        .flatMap(Optional::stream)
        .toList();
  }

  private Optional<String> leaderless(NodeState node, NodeView view, Duration now) {
    if (!(node.lease() instanceof LeaseView.Vacant)) {
      leaderlessSince = Optional.empty();
      loggedAt = Optional.empty();
      return Optional.empty();
    }
    var since = leaderlessSince.orElse(now);
    leaderlessSince = Optional.of(since);
    var quiet = now.minus(loggedAt.orElse(since));
    if (quiet.compareTo(loggedAt.isEmpty() ? BEFORE_FIRST : BETWEEN_CHANGES) < 0) {
      return Optional.empty();
    }
    var dynamic = node.dynamic();
    var limits = new Explanation.Limits(dynamic.maximumLagOnFailoverBytes(), dynamic.synchronous());
    var reason = Outage.reason(view, limits, now);
    if (loggedAt.isPresent() && reason.equals(loggedReason) && quiet.compareTo(AGAIN) < 0) {
      return Optional.empty();
    }
    loggedAt = Optional.of(now);
    loggedReason = reason;
    return Optional.of("no leader: " + reason);
  }

  public static void changed(ElectionEffect.Verdict verdict) {
    switch (verdict) {
      case ElectionEffect.Verdict.Chosen _ -> {}
      case ElectionEffect.Verdict.Refused(var reason) ->
          LOG.info("could not change the cluster record: {}", reason);
      case ElectionEffect.Verdict.Unknown(var reason) ->
          LOG.info("could not confirm the change of the cluster record: {}", reason);
    }
  }
}
