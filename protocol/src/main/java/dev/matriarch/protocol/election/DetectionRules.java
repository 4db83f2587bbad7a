package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.Evidence;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;

/**
 * Failure detection: when a member counts its leader as lost. No safety argument depends on these
 * rules. Every wait beyond {@code suspicion} is over before the leader's lease ends, because the
 * primary stops then anyway.
 */
final class DetectionRules {

  private DetectionRules() {}

  /** The leader of the stored record, unless it is this member or counts as lost. */
  static Optional<NodeId> followed(Transition turn) {
    return leader(turn).filter(_ -> !isLost(turn));
  }

  private static Optional<NodeId> leader(Transition turn) {
    return turn.voter.leader().filter(it -> !it.equals(turn.self()));
  }

  private static boolean isLost(Transition turn) {
    if (turn.leaderContact.released() || turn.suspicion.evidence() == Evidence.PROCESSES_GONE) {
      return true;
    }
    var silence = silence(turn);
    if (silence.compareTo(turn.timing().suspicion()) < 0) {
      return false;
    }
    if (silence.compareTo(longestWait(turn)) >= 0) {
      return true;
    }
    var leaderTimeout = leaderTimeout(turn);
    if (silence.compareTo(leaderTimeout) < 0) {
      return false;
    }
    if (isElecting(turn)) {
      return true;
    }
    var hasJustReconnected = !turn.reached(turn.suspicion.reconnectedAt().plus(leaderTimeout));
    var backsOff =
        evidence(turn) == Evidence.PRIMARY_ANSWERS
            && silence.compareTo(cautious(turn, turn.timing().raceBackoff())) < 0;
    return !hasJustReconnected && !backsOff;
  }

  /** The evidence as of now: an answer of the primary expires like a heartbeat. */
  static Evidence evidence(Transition turn) {
    var known = turn.suspicion.evidence();
    return switch (known) {
      case NO_PRIMARY, PROCESSES_GONE -> known;
      case NO_ANSWER, PRIMARY_ANSWERS -> {
        var accepts =
            known == Evidence.PRIMARY_ANSWERS
                && !turn.reached(turn.suspicion.evidenceAt().plus(leaderTimeout(turn)));
        yield accepts || streamsFromLeader(turn) ? Evidence.PRIMARY_ANSWERS : Evidence.NO_ANSWER;
      }
    };
  }

  private static boolean streamsFromLeader(Transition turn) {
    var replication = turn.local.replication();
    return replication.receives()
        && replication.streamsFrom().map(it -> it.node()).equals(leader(turn));
  }

  /**
   * Whether this member has voted, or is about to vote, for a node other than the leader. It may be
   * fenced, so waiting longer would prolong the outage.
   */
  private static boolean isElecting(Transition turn) {
    var candidate = turn.fencing.map(it -> it.ballot()).orElse(turn.voter.promised()).candidate();
    return !leader(turn).equals(Optional.of(candidate));
  }

  private static Duration silence(Transition turn) {
    return turn.now.minus(turn.leaderContact.lastAt());
  }

  private static Duration leaderTimeout(Transition turn) {
    var suspicion = turn.timing().suspicion();
    return longer(turn.leaderContact.timeout(suspicion), cautious(turn, suspicion));
  }

  private static Duration cautious(Transition turn, Duration timeout) {
    return turn.reached(turn.suspicion.cautiousUntil()) ? timeout : timeout.plus(timeout);
  }

  /** Leaves one round for the election before the lease ends. */
  private static Duration longestWait(Transition turn) {
    var lease = turn.lease(turn.voter.record().map(ClusterRecord::ttlMs).orElse(0L));
    return longer(lease.minus(turn.timing().roundTimeout()), turn.timing().suspicion());
  }

  private static Duration longer(Duration one, Duration other) {
    return one.compareTo(other) > 0 ? one : other;
  }

  /** When the last heartbeat arrived, if the next one is overdue. */
  static Optional<Duration> overdueSince(Transition turn) {
    return silence(turn).compareTo(turn.timing().overdue()) >= 0 && !turn.leaderContact.released()
        ? leader(turn).map(_ -> turn.leaderContact.lastAt())
        : Optional.empty();
  }

  /** While a heartbeat is overdue, a member finds out whether it is cut off itself. */
  static void tick(Transition turn) {
    var isBystander =
        turn.role instanceof ElectionRole.Idle || turn.role instanceof ElectionRole.Waiting;
    if (isBystander
        && overdueSince(turn).isPresent()
        && turn.reached(turn.suspicion.askAt())
        && silence(turn).compareTo(longestWait(turn)) < 0) {
      turn.suspicion = turn.suspicion.askingAt(turn.now.plus(turn.timing().resend()));
      inquire(turn);
    }
  }

  static void inquire(Transition turn) {
    var inquiry =
        new ElectionMessage.PreVote(
            turn.self(),
            ElectionMessage.PreVote.INQUIRY,
            turn.highestTerm,
            turn.role instanceof ElectionRole.Accepting
                || (turn.role instanceof ElectionRole.Preparing it
                    && it.purpose() instanceof ElectionRole.Purpose.Lead lead
                    && lead.fetch().isPresent()));
    turn.allNodes().stream()
        .filter(it -> !it.equals(turn.self()))
        .forEach(it -> turn.send(it, inquiry));
  }

  /**
   * A member that reached no majority knows nothing about the leader, so its suspicion starts
   * again. Otherwise the standbys that reconnect first would depose a healthy primary.
   */
  static void onMessage(Transition turn, ElectionMessage message) {
    if (overdueSince(turn).isEmpty()) {
      return;
    }
    var voters = turn.voter.record().orElseThrow().voters();
    var reachable = new HashSet<>(turn.suspicion.reachable());
    reachable.add(message.from());
    reachable.add(turn.self());
    reachable.retainAll(voters.stores().keySet());
    if (reachable.size() < voters.majority()) {
      turn.suspicion = turn.suspicion.reaching(reachable);
      return;
    }
    var timing = turn.timing();
    var dueAt = turn.suspicion.quorumAt().plus(timing.overdue());
    var half = timing.suspicion().dividedBy(2);
    var wasCutOff =
        turn.reached(
            dueAt.plus(
                half.compareTo(ElectionTiming.INQUIRY_TIMEOUT_MAX) < 0
                    ? half
                    : ElectionTiming.INQUIRY_TIMEOUT_MAX));
    turn.suspicion = turn.suspicion.withQuorum(turn.now, wasCutOff);
  }

  /** The old leader's own word that it runs no primary outweighs an open port. */
  static void onOpinion(Transition turn, ElectionMessage.Opinion opinion) {
    var its = opinion.standing();
    if (opinion.lost() && !its.primary() && its.position().isPresent()) {
      onProbe(turn, opinion.from(), turn.now, Evidence.NO_PRIMARY);
    }
  }

  /**
   * Records the result of a probe. Evidence only gets worse until the next heartbeat: once the
   * primary was down its sessions are lost, and a port that opens again is no reason to wait.
   */
  static void onProbe(Transition turn, NodeId host, Duration startedAt, Evidence found) {
    if (leader(turn).equals(Optional.of(host))
        && startedAt.compareTo(turn.leaderContact.lastAt()) >= 0
        && found.compareTo(turn.suspicion.evidence()) >= 0) {
      turn.suspicion = turn.suspicion.with(found, turn.now);
    }
  }

  /**
   * Doubles the timeouts for a while if the last leader was replaced only for being silent. Call it
   * before {@code next}, the record of the new term, is stored.
   */
  static void onNewTerm(Transition turn, ClusterRecord next) {
    var previous = turn.voter.record().flatMap(ClusterRecord::elected);
    var onSilence =
        previous.isPresent()
            && !previous.equals(next.elected())
            && !turn.leaderContact.released()
            && turn.suspicion.evidence() != Evidence.PROCESSES_GONE;
    if (onSilence) {
      turn.suspicion = turn.suspicion.cautiousUntil(turn.now.plus(ElectionTiming.CAUTION));
    }
  }
}
