package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.Latency;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.record.ClusterRecord;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Whether others have lost the leader too, and who of them goes first. */
final class PreVoteRules {
  private static final Duration LATE_OPINIONS = Duration.ofMillis(100);

  private PreVoteRules() {}

  static void begin(Transition turn) {
    turn.rounds++;
    turn.latency = turn.latency.began(Latency.Kind.PRE_VOTE, turn.rounds, turn.now);
    turn.standing =
        new ElectionRole.PreVoting(
            turn.rounds, turn.now, Map.of(), turn.now.plus(turn.timing().resend()));
    turn.sendToAll(new ElectionMessage.PreVote(turn.self(), turn.rounds, turn.highestTerm));
  }

  static void onOpinion(Transition turn, ElectionMessage.Opinion opinion) {
    if (turn.standing
            instanceof
            ElectionRole.PreVoting(var round, var startedAt, var opinions, var askAgainAt)
        && round == opinion.round()) {
      var more = new HashMap<>(opinions);
      more.put(opinion.from(), opinion);
      var preVoting =
          new ElectionRole.PreVoting(round, startedAt, OrderedCopy.map(more), askAgainAt);
      turn.standing = preVoting;
      whenPreVoting(turn, preVoting);
    }
  }

  /** A member that still heard the leader a moment ago has lost it now: it is asked again. */
  static void onPreVote(Transition turn, ElectionMessage.PreVote theirs) {
    if (theirs.round() != ElectionMessage.PreVote.INQUIRY
        && turn.standing instanceof ElectionRole.PreVoting own
        && Optional.ofNullable(own.opinions().get(theirs.from()))
            .filter(it -> !it.lost())
            .isPresent()) {
      turn.send(
          theirs.from(), new ElectionMessage.PreVote(turn.self(), own.round(), turn.highestTerm));
    }
  }

  static void whenPreVoting(Transition turn, ElectionRole.PreVoting preVoting) {
    var opinions = preVoting.opinions();
    var unheard = unheard(turn, opinions);
    var awaited = new HashSet<>(unheard);
    if (majorityHasLost(turn, opinions.values())) {
      turn.voter.leader().ifPresent(awaited::remove); // it is they who have to say that it is lost
    }
    var patience = preVoting.startedAt().plus(patience(turn));
    var atLast =
        preVoting.startedAt().plus(turn.timing().roundTimeout()).compareTo(patience) > 0
            ? preVoting.startedAt().plus(turn.timing().roundTimeout())
            : patience;
    if (turn.hasLeader() || !CandidateRules.canStand(turn)) {
      turn.idle(turn.now, "the leader is reachable");
    } else if (wouldShutDataOut(turn, opinions.values())) {
      var rest = turn.timing().roundTimeout().plus(turn.jitter);
      turn.idle(turn.now.plus(rest), "another member has the data of the new cluster");
    } else if (!awaited.isEmpty() && !turn.reached(patience)) {
      askAgain(
          turn,
          preVoting,
          turn.voter.record().isPresent() ? withUnconvinced(unheard, opinions) : unheard);
    } else if (majorityHasLost(turn, opinions.values())) {
      rank(turn, opinions);
    } else if (unheard.isEmpty() || LatencyRules.isOver(turn, atLast)) {
      turn.idle(turn.now.plus(turn.timing().rankStep()).plus(turn.jitter), "no quorum");
    } else {
      askAgain(turn, preVoting, withUnconvinced(unheard, opinions));
    }
  }

  /** A member that cannot be a candidate does not say by itself when it has lost the leader too. */
  private static Set<NodeId> withUnconvinced(
      Set<NodeId> unheard, Map<NodeId, ElectionMessage.Opinion> opinions) {
    var all = new HashSet<>(unheard);
    opinions.values().stream().filter(it -> !it.lost()).forEach(it -> all.add(it.from()));
    return all;
  }

  /**
   * How long a pre-vote waits for the last answers.
   *
   * <p>Only a running primary founds a cluster at once beside a member that has not answered, any
   * other node after a whole ttl: that member may have the data, or newer ones, and what is founded
   * without them would shut them out.
   */
  private static Duration patience(Transition turn) {
    if (wouldFound(turn)) {
      return Duration.ofMillis(turn.machine.founding().ttlMs());
    }
    return turn.voter.record().isPresent()
        ? Collections.max(List.of(LATE_OPINIONS, turn.timing().heartbeat()))
        : turn.timing().roundTimeout();
  }

  private static Set<NodeId> unheard(
      Transition turn, Map<NodeId, ElectionMessage.Opinion> opinions) {
    var unheard = new HashSet<NodeId>(turn.everybody());
    var founding = wouldFound(turn);
    opinions.values().stream()
        .filter(it -> !founding || it.standing().hasData().isPresent())
        .map(ElectionMessage.Opinion::from)
        .forEach(unheard::remove);
    return unheard;
  }

  private static void askAgain(
      Transition turn, ElectionRole.PreVoting preVoting, Set<NodeId> unheard) {
    if (!turn.reached(preVoting.askAgainAt())) {
      return;
    }
    turn.standing =
        new ElectionRole.PreVoting(
            preVoting.round(),
            preVoting.startedAt(),
            preVoting.opinions(),
            turn.now.plus(turn.timing().resend()));
    var preVote = new ElectionMessage.PreVote(turn.self(), preVoting.round(), turn.highestTerm);
    unheard.forEach(it -> turn.send(it, preVote));
  }

  private static boolean majorityHasLost(
      Transition turn, Collection<ElectionMessage.Opinion> opinions) {
    var voters =
        turn.voter.record().map(it -> it.voters().stores().keySet()).orElse(turn.machine.members());
    var lost = opinions.stream().filter(it -> it.lost() && voters.contains(it.from())).count();
    return lost >= voters.size() / 2 + 1;
  }

  /**
   * A majority may promise before the node with the data does: its data would be shut out. So would
   * be what a running primary that no agent knows yet goes on to write.
   */
  private static boolean wouldShutDataOut(
      Transition turn, Collection<ElectionMessage.Opinion> opinions) {
    if (!wouldFound(turn)) {
      return false;
    }
    var others =
        opinions.stream()
            .filter(it -> !it.from().equals(turn.self()))
            .map(ElectionMessage.Opinion::standing)
            .toList();
    return turn.local.position().isEmpty()
        ? others.stream().anyMatch(it -> it.hasData().orElse(false))
        : turn.local.replication().streamsFrom().isPresent()
            || others.stream().anyMatch(it -> it.able() && it.primary());
  }

  private static boolean wouldFound(Transition turn) {
    return turn.voter.record().flatMap(ClusterRecord::systemIdentifier).isEmpty()
        && turn.local.primaryOn().isEmpty();
  }

  private static void rank(Transition turn, Map<NodeId, ElectionMessage.Opinion> opinions) {
    var mine = turn.candidacy();
    var better =
        opinions.values().stream()
            .map(ElectionMessage.Opinion::standing)
            .filter(it -> it.able() && HandOverRules.goesBefore(turn, it, mine))
            .count();
    var blocked = turn.blockedFor(turn.self());
    var turnOfOthers = turn.timing().rankStep().plus(LatencyRules.extra(turn)).multipliedBy(better);
    var until =
        turn.now.plus(blocked).plus(turnOfOthers).plus(better > 0 ? turn.jitter : Duration.ZERO);
    var lost =
        HandOverRules.hasHandedOver(turn)
            ? "the successor did not win"
            : turn.hearing.whyGone("the leader is lost")
                + (better > 0 ? ", better candidates did not win" : "");
    var reason = turn.voter.record().isEmpty() ? "no leader is known here" : lost;
    turn.standing = new ElectionRole.Waiting(until, reason);
    CandidateRules.tick(turn);
  }
}
