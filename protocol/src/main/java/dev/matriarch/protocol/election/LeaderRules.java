package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Voter;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * How a leader renews its lease with heartbeats, and how it steps down.
 *
 * <p>For example, with a {@code ttl} of 5 s the leader a of {a, b, c} sends a heartbeat at 10 s.
 * Its own reply and that of b at 10.3 s are a quorum, so the lease lasts until 14.95 s, not 15.25
 * s. If the next three heartbeats get no quorum, the following ones request no lease, and so renew
 * no grant. Unless replies return, a is a follower from 14.95 s on.
 */
final class LeaderRules {
  private static final int HEARTBEATS_MAX = 128;
  private static final int UNANSWERED_MAX = 3; // a busy host is sometimes late

  private LeaderRules() {}

  static void tick(Transition turn) {
    if (!(turn.role instanceof ElectionRole.Leading leading)) {
      return;
    }
    if (!leading.lease().isLive(turn.now) && !awaitsFirstLease(turn, leading)) {
      turn.becomeFollower(turn.now.plus(turn.jitter), "the leader lease has expired");
      return;
    }
    if (turn.reached(leading.nextHeartbeatAt())) {
      turn.role = sendHeartbeat(turn, leading);
    }
    ProposalRules.tick(turn);
  }

  /**
   * Whether a new leader has no lease yet, and replies to its first heartbeat could still grant
   * one.
   */
  private static boolean awaitsFirstLease(Transition turn, ElectionRole.Leading leading) {
    var first = leading.heartbeats().get(1L);
    return leading.lease().until().equals(ElectionRole.Lease.AWAITED)
        && (leading.heartbeats().isEmpty()
            || (first != null && !turn.reached(first.sentAt().plus(turn.lease(first.ttlMs())))));
  }

  /** Fenced standbys follow only after this heartbeat, so it is sent at once. */
  static void onLocal(Transition turn, LocalPostgres before) {
    if (turn.role instanceof ElectionRole.Leading leading
        && leading.lease().isLive(turn.now)
        && isOnTimeline(leading, turn.local)
        && !isOnTimeline(leading, before)) {
      turn.role = sendHeartbeat(turn, leading);
    }
  }

  /** Whether the local PostgreSQL serves the record's timeline, so that standbys may follow it. */
  private static boolean isOnTimeline(ElectionRole.Leading leading, LocalPostgres local) {
    var record = leading.chosen().record();
    return local.primaryOn().isPresent()
        && position(record, local).filter(it -> it.timeline() == record.timeline()).isPresent();
  }

  /**
   * The WAL position for a heartbeat. In synchronous mode it is on the new timeline as soon as the
   * promotion begins, because the fence has fixed the fork point. The standbys, which the first
   * commit waits for, can then connect during the promotion.
   */
  private static Optional<Position> position(ClusterRecord record, LocalPostgres local) {
    var timeline = record.timeline();
    var promoting = record.sync().isPresent() && local.primaryOn().equals(Optional.of(timeline));
    return local
        .position()
        .map(it -> promoting && it.timeline() < timeline ? new Position(timeline, it.lsn()) : it);
  }

  /**
   * The lease that the next heartbeat requests, in milliseconds. A leader that gets no replies
   * requests none. If it can still send, it would otherwise keep renewing the voters' grants, and
   * delay the election until its lease and then those grants have expired.
   */
  private static long requestedTtlMs(ElectionRole.Leading leading) {
    if (hasLostQuorum(leading)) {
      return ElectionMessage.Beat.NO_LEASE;
    }
    // A longer ttl applies only once its record is chosen. A shorter one applies at once, because a
    // voter that has stored the proposal grants no more than that.
    var ttlMs = leading.chosen().record().ttlMs();
    return leading.proposal().map(it -> Math.min(it.value().record().ttlMs(), ttlMs)).orElse(ttlMs);
  }

  /**
   * Whether several heartbeats in a row got no quorum of replies. The leader then requests no lease
   * and sends no proposal, since either would make it look healthy.
   */
  static boolean hasLostQuorum(ElectionRole.Leading leading) {
    return leading.unanswered() >= UNANSWERED_MAX;
  }

  private static ElectionRole.Leading sendHeartbeat(Transition turn, ElectionRole.Leading leading) {
    var chosen = leading.chosen().record();
    var ttlMs = requestedTtlMs(leading);
    var heartbeats = new TreeMap<>(leading.heartbeats());
    heartbeats.put(
        leading.nextNumber(), new ElectionRole.SentHeartbeat(turn.now, ttlMs, Set.of(), turn.now));
    if (heartbeats.size() > HEARTBEATS_MAX) {
      heartbeats.pollFirstEntry();
    }
    turn.sendToAll(
        new ElectionMessage.Beat(
            turn.self(),
            turn.voter.version(),
            leading.nextNumber(),
            ttlMs,
            position(chosen, turn.local),
            turn.local.primaryOn().isPresent(),
            ConfirmedRules.forHeartbeat(turn, chosen)));
    return new ElectionRole.Leading(
        leading.chosen(),
        leading.lease(),
        heartbeats,
        leading.nextNumber() + 1,
        turn.now.plus(turn.timing().heartbeat()),
        Math.min(leading.unanswered() + 1, UNANSWERED_MAX),
        leading.proposal(),
        leading.queue());
  }

  static void onGranted(Transition turn, ElectionMessage.Granted granted) {
    if (!(turn.role instanceof ElectionRole.Leading leading)
        || !leading.lease().ballot().equals(granted.ballot())) {
      return;
    }
    var voter = new Voter(granted.from(), granted.store());
    AddressLeaseRules.onGranted(turn, leading, granted, voter);
    var answered = countReply(turn, leading, granted.number(), voter);
    // The voters have been treating this leader as silent. Renew at once, before they time out.
    var regainedQuorum = hasLostQuorum(leading) && !hasLostQuorum(answered);
    turn.role = regainedQuorum ? sendHeartbeat(turn, answered) : answered;
    if (granted.version().compareTo(turn.voter.version()) < 0) {
      turn.voter
          .accepted()
          .ifPresent(it -> turn.send(granted.from(), new ElectionMessage.Accept(it)));
    }
    ProposalRules.maybeAddVoter(turn, voter, granted.number());
  }

  private static ElectionRole.Leading countReply(
      Transition turn, ElectionRole.Leading leading, long number, Voter voter) {
    var sent = leading.heartbeats().get(number);
    if (sent == null) {
      return leading;
    }
    var answeredBy = new HashSet<>(sent.answeredBy());
    answeredBy.add(voter);
    var heartbeats = new TreeMap<>(leading.heartbeats());
    var lease = leading.lease();
    var hasQuorum = leading.chosen().record().isQuorum(answeredBy);
    if (hasQuorum) {
      // Count from the send time, which precedes every grant. Counted from a delayed reply, the
      // lease could outlast the grants.
      var until = sent.sentAt().plus(turn.lease(sent.ttlMs()));
      if (until.compareTo(lease.until()) > 0) {
        lease = new ElectionRole.Lease(lease.ballot(), until);
      }
      var oldest = turn.now.minus(turn.timing().suspicion());
      heartbeats.headMap(number).values().removeIf(it -> it.sentAt().compareTo(oldest) < 0);
    }
    // Keep the entry after the quorum too: late replies show which voters are reachable.
    heartbeats.put(
        number,
        new ElectionRole.SentHeartbeat(
            sent.sentAt(), sent.ttlMs(), OrderedCopy.set(answeredBy), turn.now));
    return new ElectionRole.Leading(
        leading.chosen(),
        lease,
        heartbeats,
        leading.nextNumber(),
        leading.nextHeartbeatAt(),
        hasQuorum ? 0 : leading.unanswered(),
        leading.proposal(),
        leading.queue());
  }

  /**
   * Starts a re-election if a voter rejects this leader because of a higher promise. That happens
   * when the voter promised a candidate that then failed. A promise cannot be withdrawn, so only a
   * still higher ballot regains the vote and lifts the voter's fence. A refusal with a delay comes
   * from a voter that follows another leader.
   */
  static void onRefused(Transition turn, ElectionMessage.Refused refused) {
    if (turn.role instanceof ElectionRole.Leading leading
        && leading.lease().ballot().equals(refused.refused())
        && refused.retryAfterMs() == 0
        && !isPromoting(turn, leading)) {
      var previousLease =
          Optional.of(new ElectionRole.PreviousLease(leading.lease(), leading.chosen()));
      turn.becomeFollower(turn.now, "a member has voted in a newer election");
      CandidateRules.prepare(
          turn, ElectionRole.Purpose.Lead.because("a voter had promised another"), previousLease);
    }
  }

  /**
   * Whether a re-election should wait for the promotion. It would abort the promotion, or wait for
   * a position that only the promotion yields. While a majority replies, one voter can wait.
   */
  private static boolean isPromoting(Transition turn, ElectionRole.Leading leading) {
    var timeline = leading.chosen().record().timeline();
    var isPrimary =
        turn.local.primaryOn().equals(Optional.of(timeline))
            && turn.local.position().filter(it -> it.timeline() == timeline).isPresent();
    return leading.unanswered() <= 1 && !isPrimary && !leading.chosen().record().followsSource();
  }

  /**
   * The voters that have replied to a recent heartbeat. An older reply may come from a state file
   * that has been lost since.
   */
  static Set<Voter> reachableVoters(Transition turn, ElectionRole.Leading leading) {
    var present = new HashSet<Voter>();
    leading.heartbeats().values().stream()
        .filter(it -> it.recentUntil(turn.timing()).compareTo(turn.now) >= 0)
        .forEach(it -> present.addAll(it.answeredBy()));
    return present;
  }

  static void onStepDown(Transition turn, ElectionInput.StepDown stepDown) {
    // Never release the lease while the primary is running: a successor would be promoted beside
    // it.
    if (!(turn.role instanceof ElectionRole.Leading leading)
        || turn.local.primaryOn().isPresent()) {
      return;
    }
    var backOff =
        stepDown.successor().isEmpty()
            ? turn.timing().roundTimeout()
            : stepDown.failure().isEmpty()
                ? Duration.ZERO // the order of the switchover applies instead
                : turn.timing().roundTimeout().multipliedBy(3);
    turn.becomeFollower(turn.now.plus(backOff).plus(turn.jitter), "the leader has stepped down");
    AddressLeaseRules.onStepDown(turn);
    turn.sendToAll(
        new ElectionMessage.Release(
            leading.lease().ballot(),
            stepDown.successor(),
            stepDown.walEnd(),
            stepDown.failure(),
            stepDown.plannedReason(),
            stepDown.stopTook().map(Duration::toMillis),
            leading.proposal().isEmpty()
                ? Optional.of(leading.chosen().version())
                : Optional.empty()));
  }

  /**
   * Stops renewing the lease without releasing it, because a primary that cannot be stopped may
   * still be running under it.
   */
  static void onResign(Transition turn) {
    switch (turn.role) {
      case ElectionRole.Leading leading -> {
        var backOff = Duration.ofMillis(leading.chosen().record().ttlMs());
        turn.becomeFollower(turn.now.plus(backOff), "the leader is letting its lease expire");
        // The port of a PostgreSQL that hangs stays open; the others must not wait because of it.
        turn.sendToAll(
            new ElectionMessage.Beat(
                turn.self(),
                turn.voter.version(),
                leading.nextNumber(),
                ElectionMessage.Beat.NO_LEASE,
                Optional.empty(),
                false));
      }
      case ElectionRole.Idle _,
          ElectionRole.PreVoting _,
          ElectionRole.Waiting _,
          ElectionRole.Preparing _,
          ElectionRole.Accepting _ -> {}
    }
  }
}
