package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.Latency;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The pre-vote, as in Raft: a node asks whether a majority has also lost the leader before it
 * starts a new term, so that one broken link cannot depose a healthy leader. The replies also rank
 * the candidates.
 */
final class PreVoteRules {

  private PreVoteRules() {}

  static void begin(Transition turn) {
    turn.rounds++;
    turn.latency = turn.latency.began(Latency.Kind.PRE_VOTE, turn.rounds, turn.now);
    turn.role =
        new ElectionRole.PreVoting(
            turn.rounds, turn.now, Map.of(), turn.now.plus(turn.timing().resend()));
    turn.sendToAll(new ElectionMessage.PreVote(turn.self(), turn.rounds, turn.highestTerm));
  }

  static void onOpinion(Transition turn, ElectionMessage.Opinion opinion) {
    if (turn.role
            instanceof ElectionRole.PreVoting(var round, var startedAt, var replies, var askAgainAt)
        && round == opinion.round()) {
      var more = new HashMap<>(replies);
      more.put(opinion.from(), opinion);
      var preVoting =
          new ElectionRole.PreVoting(round, startedAt, OrderedCopy.map(more), askAgainAt);
      turn.role = preVoting;
      whenPreVoting(turn, preVoting);
    }
  }

  /**
   * Another member has begun its own pre-vote, so it has lost the leader. If it had replied
   * otherwise, it is asked again at once. So are other such members, at the next tick: a worse
   * candidate would otherwise learn of the majority more than a rank step earlier than this one.
   */
  static void onPreVote(Transition turn, ElectionMessage.PreVote theirs) {
    if (theirs.round() == ElectionMessage.PreVote.INQUIRY
        || !(turn.role instanceof ElectionRole.PreVoting own)) {
      return;
    }
    var followers = withFollowers(Set.of(), own.replies());
    if (followers.remove(theirs.from())) {
      turn.send(
          theirs.from(), new ElectionMessage.PreVote(turn.self(), own.round(), turn.highestTerm));
    }
    turn.voter.leader().ifPresent(followers::remove);
    if (!followers.isEmpty()) {
      turn.role = new ElectionRole.PreVoting(own.round(), own.startedAt(), own.replies(), turn.now);
    }
  }

  static void whenPreVoting(Transition turn, ElectionRole.PreVoting preVoting) {
    var replies = preVoting.replies();
    var unanswered = unanswered(turn, replies);
    var awaited = new HashSet<>(unanswered);
    if (majorityHasLost(turn, replies.values())) {
      turn.voter.leader().ifPresent(awaited::remove); // do not wait for the lost leader
    }
    var repliesDueAt = preVoting.startedAt().plus(replyTimeout(turn));
    var roundEndsAt =
        preVoting.startedAt().plus(turn.timing().roundTimeout()).compareTo(repliesDueAt) > 0
            ? preVoting.startedAt().plus(turn.timing().roundTimeout())
            : repliesDueAt;
    if (turn.hasLeader() || !CandidateRules.canCampaign(turn)) {
      turn.role = new ElectionRole.Idle(turn.now);
    } else if (BootstrapRules.wouldExcludeData(turn, replies.values())) {
      // This also ends an earlier attempt to bootstrap, which a late promise could complete.
      var rest = turn.timing().roundTimeout().plus(turn.jitter);
      turn.becomeFollower(turn.now.plus(rest), "another member has the data of the new cluster");
    } else if (!awaited.isEmpty() && !turn.reached(repliesDueAt)) {
      askAgain(
          turn,
          preVoting,
          turn.voter.record().isPresent() ? withFollowers(unanswered, replies) : unanswered);
    } else if (majorityHasLost(turn, replies.values())) {
      rank(turn, replies);
    } else if (unanswered.isEmpty() || LatencyRules.isOver(turn, roundEndsAt)) {
      turn.role = new ElectionRole.Idle(turn.now.plus(turn.timing().rankStep()).plus(turn.jitter));
    } else {
      askAgain(turn, preVoting, withFollowers(unanswered, replies));
    }
  }

  /**
   * Adds the members that still had a leader. They must be polled, because an ineligible member
   * starts no pre-vote of its own when it loses the leader.
   */
  private static Set<NodeId> withFollowers(
      Set<NodeId> unanswered, Map<NodeId, ElectionMessage.Opinion> replies) {
    var all = new HashSet<>(unanswered);
    replies.values().stream().filter(it -> !it.lost()).forEach(it -> all.add(it.from()));
    return all;
  }

  /**
   * How long a pre-vote waits for the last replies.
   *
   * <p>Before a bootstrap, a node without a running primary waits a full {@code ttl}. A silent
   * member may have the only data or newer data, which a cluster bootstrapped without it would
   * exclude.
   */
  private static Duration replyTimeout(Transition turn) {
    if (BootstrapRules.wouldBootstrap(turn)) {
      return Duration.ofMillis(turn.machine.bootstrap().ttlMs());
    }
    return turn.voter.record().isPresent()
        ? Collections.max(List.of(ElectionTiming.LATE_REPLIES_MIN, turn.timing().heartbeat()))
        : turn.timing().roundTimeout();
  }

  private static Set<NodeId> unanswered(
      Transition turn, Map<NodeId, ElectionMessage.Opinion> replies) {
    var unanswered = new HashSet<NodeId>(turn.allNodes());
    var bootstraps = BootstrapRules.wouldBootstrap(turn);
    replies.values().stream()
        .filter(it -> !bootstraps || it.standing().hasData().isPresent())
        .map(ElectionMessage.Opinion::from)
        .forEach(unanswered::remove);
    return unanswered;
  }

  private static void askAgain(
      Transition turn, ElectionRole.PreVoting preVoting, Set<NodeId> unanswered) {
    if (!turn.reached(preVoting.askAgainAt())) {
      return;
    }
    turn.role =
        new ElectionRole.PreVoting(
            preVoting.round(),
            preVoting.startedAt(),
            preVoting.replies(),
            turn.now.plus(turn.timing().resend()));
    var preVote = new ElectionMessage.PreVote(turn.self(), preVoting.round(), turn.highestTerm);
    unanswered.forEach(it -> turn.send(it, preVote));
  }

  private static boolean majorityHasLost(
      Transition turn, Collection<ElectionMessage.Opinion> replies) {
    var voters =
        turn.voter.record().map(it -> it.voters().stores().keySet()).orElse(turn.machine.members());
    var lost = replies.stream().filter(it -> it.lost() && voters.contains(it.from())).count();
    return lost >= voters.size() / 2 + 1;
  }

  private static void rank(Transition turn, Map<NodeId, ElectionMessage.Opinion> replies) {
    var mine = turn.candidacy();
    var better =
        replies.values().stream()
            .map(ElectionMessage.Opinion::standing)
            .filter(it -> it.able() && SuccessionRules.outranks(turn, it, mine))
            .count();
    var blocked = turn.blockedFor(turn.self());
    var rankDelay = turn.timing().rankStep().plus(LatencyRules.extra(turn)).multipliedBy(better);
    var until =
        turn.now.plus(blocked).plus(rankDelay).plus(better > 0 ? turn.jitter : Duration.ZERO);
    var lost =
        SuccessionRules.isOldLeader(turn)
            ? "the successor did not win"
            : turn.leaderContact.appendReleaseReason("the leader is lost")
                + (better > 0 ? ", better candidates did not win" : "");
    var reason = turn.voter.record().isEmpty() ? "no leader is known here" : lost;
    turn.role = new ElectionRole.Waiting(until, reason);
    CandidateRules.tick(turn);
  }
}
