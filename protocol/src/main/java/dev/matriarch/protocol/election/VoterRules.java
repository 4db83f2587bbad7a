package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.Evidence;
import dev.matriarch.protocol.election.state.Grant;
import dev.matriarch.protocol.election.state.LeaderContact;
import dev.matriarch.protocol.election.state.Succession;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.VersionedRecord;
import java.time.Duration;
import java.util.Optional;

/**
 * The voter (Paxos: acceptor): it promises ballots, stores records and grants leases.
 *
 * <p><b>Leases do not overlap.</b> A voter's grant starts when it receives a heartbeat, and until
 * it expires the voter promises to no other node. The leader's lease starts earlier, when it sent
 * the heartbeat, and is shortened for clock drift. Any two majorities share a voter, so the old
 * lease has expired by the time a majority has promised to a new candidate. If commits need a
 * standby, {@link FenceRules} replaces this wait.
 *
 * <p>The rules change {@code turn.voter} and reply in the same step. {@link SaveQueue} holds the
 * reply back until the change is on disk.
 *
 * <p>For example, with a {@code ttl} of 5 s the leader a sends a heartbeat at 0 s, and b receives
 * it at 0.1 s. The lease of a ends at 4.95 s, and the grant of b at 5.1 s. If c asks b for a
 * promise at 3 s, it does not get one; after 5.1 s it does, and a is no longer a primary.
 */
final class VoterRules {

  private VoterRules() {}

  /**
   * Answers a request for a promise. A refusal without a delay ends the ballot; after one with a
   * delay the candidate asks again.
   */
  static void onPrepare(Transition turn, ElectionMessage.Prepare prepare) {
    var ballot = prepare.ballot();
    var blocked = turn.blockedFor(ballot.candidate());
    var isOwnBallot = ballot.candidate().equals(turn.self());
    if (ballot.equals(turn.voter.promised())) {
      // A repeated request: the first reply may have been lost. This test comes first, because the
      // next one would refuse the ballot that this voter has promised.
      sendPromise(turn, ballot);
    } else if (ballot.term() <= Math.max(turn.voter.promised().term(), turn.unfencedTerm)) {
      // One promise per term, or two candidates could both win it. A term whose fence request was
      // withdrawn is used up too. Suppose that this voter began to fence for it, the old leader's
      // heartbeats returned, and the standby resumed streaming. A late report of that fence would
      // produce a "fenced" promise from a standby that is confirming commits.
      refuse(turn, ballot, Duration.ZERO);
    } else if (ForceRules.isOrdinary(turn, prepare) && ForceRules.restart(turn)) {
      refuse(turn, ballot, Duration.ZERO);
    } else if (blocked.isPositive()) {
      // Another node may still hold a lease that this voter granted, possibly before a restart. If
      // that leader is only partitioned, its primary accepts writes until the lease expires.
      refuse(turn, ballot, blocked);
    } else if (PauseRules.refuses(turn, prepare)) {
      // In a pause the primary runs without a lease, so an expired grant does not show that it has
      // stopped.
      refuse(turn, ballot, turn.timing().roundTimeout());
    } else if (turn.isSynchronous() || prepare.fence()) {
      // It is enough that one side knows of synchronous mode: the other may have missed the record
      // that enabled it.
      promiseOnceFenced(turn, prepare);
    } else if (!isOwnBallot
        && turn.local.primaryOn().isPresent()
        && !hasForeignData(turn)
        && !PauseRules.admitsIncumbent(turn, prepare)) {
      // The local primary may still be accepting writes. It is stopped once it has no lease, so the
      // candidate retries shortly. The agent never stops the primary of another cluster, or one
      // that was promoted manually during a pause; waiting for those would withhold this vote
      // forever.
      refuse(turn, ballot, ElectionTiming.PRIMARY_STOP_RETRY);
    } else {
      promise(turn, ballot);
    }
  }

  /**
   * The agent never stops the primary of another cluster, and its WAL position says nothing about
   * this one. Data that this cluster has replaced is not foreign.
   */
  private static boolean hasForeignData(Transition turn) {
    var record = turn.voter.record().filter(it -> it.systemIdentifier().isPresent());
    var identifier = turn.local.systemIdentifier();
    return record.isPresent()
        && identifier.isPresent()
        && !identifier.equals(record.get().systemIdentifier())
        && !record.get().supersedes(identifier.get(), turn.local.generation());
  }

  /** Handles a Prepare in synchronous mode, where the old leader's lease may not have expired. */
  private static void promiseOnceFenced(Transition turn, ElectionMessage.Prepare prepare) {
    var ballot = prepare.ballot();
    var isSelfOrLeader =
        ballot.candidate().equals(turn.self()) || isStoredLeader(turn, ballot.candidate());
    if (!isSelfOrLeader && (turn.hasLeader() || hasDeposed(turn, prepare))) {
      // This voter still has a leader, and a fence could block that leader's commits. The leader's
      // own re-election is exempt.
      refuse(turn, ballot, turn.timing().resend());
      // If the leader is dead, the candidate has only noticed it first, and asks again.
      postponeCampaign(turn, turn.timing().resend());
    } else if (turn.local.hasNoData()) {
      // There is no server to stop. The fence is still recorded, so that this node does not clone
      // from a deposed leader.
      promiseFenced(turn, ballot);
    } else if (!FenceRules.mustFence(turn, prepare)) {
      // A re-election: the candidate's primary and its standbys keep running.
      promise(turn, ballot);
    } else if (FenceRules.isFencedFor(turn, ballot)) {
      promiseFenced(turn, ballot);
    } else if (turn.fencing.filter(it -> it.ballot().isAbove(ballot)).isEmpty()) {
      // Request the fence, unless a higher ballot is already waiting for one. There is no reply
      // yet: FenceRules.onLocal promises when PostgreSQL is reported as fenced for this ballot.
      turn.fencing = Optional.of(new ElectionState.Fencing(ballot));
      if (!ballot.candidate().equals(turn.self())) {
        postponeCampaign(
            turn,
            SuccessionRules.voterBackOff(turn, ballot, turn.timing().rankStep().multipliedBy(3)));
      }
    }
  }

  /**
   * Whether this node's primary has replaced the one that the candidate still runs. Such a
   * candidate cannot win, so it must not stop this primary, even during a re-election.
   */
  private static boolean hasDeposed(Transition turn, ElectionMessage.Prepare prepare) {
    var record = turn.voter.record();
    return CandidateRules.isIncumbent(turn, record)
        && prepare.primaryOn().filter(it -> it < record.orElseThrow().timeline()).isPresent();
  }

  /** Keeps this node from disrupting another's ballot with a campaign of its own. */
  private static void postponeCampaign(Transition turn, Duration atLeast) {
    switch (turn.role) {
      case ElectionRole.Idle _, ElectionRole.PreVoting _, ElectionRole.Waiting _ ->
          backOff(turn, atLeast);
      case ElectionRole.Preparing _, ElectionRole.Accepting _, ElectionRole.Leading _ -> {}
    }
  }

  /** Backs off for this time plus jitter. A longer back-off in progress is kept. */
  private static void backOff(Transition turn, Duration atLeast) {
    var until = turn.now.plus(atLeast).plus(turn.jitter);
    var later =
        turn.role instanceof ElectionRole.Idle(var tryAfter) && tryAfter.compareTo(until) > 0;
    turn.role = later ? turn.role : new ElectionRole.Idle(until);
  }

  private static boolean isStoredLeader(Transition turn, NodeId candidate) {
    return turn.voter.leader().equals(Optional.of(candidate));
  }

  /**
   * Promises a ballot for which PostgreSQL is fenced. The term is checked again, because the voter
   * may have promised another ballot while it was waiting for the fence.
   */
  static void promiseFenced(Transition turn, Ballot ballot) {
    turn.fencing = Optional.empty();
    if (ballot.term() <= turn.voter.promised().term()) {
      refuse(turn, ballot, Duration.ZERO);
      return;
    }
    turn.voter = turn.voter.fenced(true);
    promise(turn, ballot);
  }

  private static void promise(Transition turn, Ballot ballot) {
    // Only a fenced position is saved. A sample may be inside a record, and the next measurement
    // would then look like a rollback.
    var measured =
        FenceRules.isFencedFor(turn, ballot) ? turn.position() : Optional.<Position>empty();
    turn.voter = turn.voter.promising(ballot).reporting(measured);
    if (!ballot.candidate().equals(turn.self())) {
      stepAside(turn, SuccessionRules.voterBackOff(turn, ballot, turn.timing().rankStep()));
    }
    sendPromise(turn, ballot);
  }

  /**
   * Handles the first record of a successor that skipped the prepare phase. The term still has only
   * one winner: a voter that has promised it to another node refuses the record, and storing the
   * record promises the term.
   */
  static void onInherit(Transition turn, VersionedRecord value) {
    var ballot = value.version().ballot();
    var promised = turn.voter.promised();
    if (ballot.equals(promised) || ballot.term() > promised.term()) {
      onAccept(turn, value);
    } else {
      refuse(turn, ballot, Duration.ZERO);
    }
  }

  /**
   * Stores a record, unless a higher ballot has been promised. As in Paxos, this voter need not
   * have promised the record's own ballot.
   */
  static void onAccept(Transition turn, VersionedRecord value) {
    var ballot = value.version().ballot();
    var candidate = ballot.candidate();
    if (turn.voter.promised().isAbove(ballot)) {
      refuseLeader(turn, ballot);
      return;
    }
    var isNewBallot = ballot.isAbove(turn.voter.version().ballot());
    var order = value.version().compareTo(turn.voter.version());
    if (order < 0) {
      return; // a delayed message with an older record of the same leader
    }
    if (isNewBallot) {
      DetectionRules.onNewTerm(turn, value.record());
      AddressLeaseRules.onNewTerm(turn);
    }
    if (order > 0) {
      turn.voter = turn.voter.accepting(value);
      turn.fencing = turn.fencing.filter(it -> it.ballot().isAbove(ballot));
    }
    if (!candidate.equals(turn.self())) {
      stepAside(turn);
      turn.leaderContact =
          isNewBallot
              ? turn.leaderContact.withNewLeader(turn.now)
              : renewedContact(turn, Optional.empty());
      var primary = !isNewBallot && turn.suspicion.evidence() != Evidence.NO_PRIMARY;
      turn.suspicion = turn.suspicion.cleared(turn.now, primary);
    }
    if (value.record().leader().equals(Optional.of(candidate))) {
      // The winner's first lease starts with this record, before any heartbeat, so storing it must
      // grant the lease too. A caretaker's record has no leader.
      grant(turn, candidate, value.record().ttlMs());
    }
    turn.send(
        candidate, new ElectionMessage.Accepted(turn.self(), turn.voter.store(), value.version()));
  }

  /** Renews the grant, unless a higher ballot has been promised. */
  static void onHeartbeat(Transition turn, ElectionMessage.Beat heartbeat) {
    var ballot = heartbeat.version().ballot();
    if (turn.voter.promised().isAbove(ballot)) {
      refuseLeader(turn, ballot);
      return;
    }
    ConfirmedRules.remember(turn, heartbeat.confirmed());
    // Grant only what the stored record covers: after a restart, the quiet period is derived from
    // the stored leader and ttl. Otherwise the version in the reply makes the leader send its
    // record.
    var hasRecord =
        ballot.equals(turn.voter.version().ballot())
            && turn.voter.record().filter(it -> heartbeat.ttlMs() <= it.ttlMs()).isPresent();
    if (hasRecord && heartbeat.ttlMs() != ElectionMessage.Beat.NO_LEASE) {
      grant(turn, heartbeat.from(), heartbeat.ttlMs());
      LatencyRules.onHeartbeat(turn);
      turn.lateRound = Optional.empty();
      if (!heartbeat.from().equals(turn.self())) {
        // This node backed off so that another could win. One has, so the back-off ends.
        turn.becomeFollower(turn.now, "another member is the leader");
        turn.leaderContact = renewedContact(turn, heartbeat.position());
        turn.suspicion = turn.suspicion.cleared(turn.now, heartbeat.primary());
        if (isPrimaryAsRecorded(turn, heartbeat)
            || turn.voter.record().orElseThrow().followsSource()) {
          FenceRules.unfence(turn);
        }
      }
    } else if (hasRecord && !heartbeat.primary()) {
      // The leader requests no lease and reports no primary, as when it resigns. An open port of
      // its hung PostgreSQL must not delay the election.
      DetectionRules.onProbe(turn, heartbeat.from(), turn.now, Evidence.NO_PRIMARY);
    }
    turn.send(
        heartbeat.from(),
        new ElectionMessage.Granted(
            turn.self(),
            turn.voter.store(),
            ballot,
            hasRecord ? heartbeat.number() : ElectionMessage.Granted.NOT_GRANTED,
            turn.voter.version(),
            hasRecord && AddressLeaseRules.grant(turn, heartbeat.from())));
  }

  private static LeaderContact renewedContact(Transition turn, Optional<Position> position) {
    return turn.leaderContact.heard(turn.now, position, turn.timing().suspicion());
  }

  private static boolean isPrimaryAsRecorded(Transition turn, ElectionMessage.Beat heartbeat) {
    var timeline = turn.voter.record().map(ClusterRecord::timeline);
    return heartbeat.primary()
        && heartbeat
            .position()
            .filter(it -> timeline.equals(Optional.of(it.timeline())))
            .isPresent();
  }

  /**
   * Ends the grant early, also one that this voter has forgotten in a restart. A delayed release
   * from an earlier term must not end the current grant.
   */
  static void onRelease(Transition turn, ElectionMessage.Release release) {
    if (!release.ballot().equals(turn.voter.version().ballot())
        || !turn.grant.holder().equals(Optional.of(release.from()))) {
      return;
    }
    turn.grant = new Grant(turn.grant.holder(), turn.now);
    turn.quietUntil = turn.now;
    AddressLeaseRules.onRelease(turn, release.from());
    var switchover =
        release
            .successor()
            .map(it ->
                new Succession(release.from(), it, release.upTo(), release.last(), turn.now, false))
            .filter(it ->
                release.because().isEmpty() // a failing leader is not preferred as the fallback
                    || it.successor().equals(turn.self()));
    turn.leaderContact =
        turn.leaderContact
            .releasedBy(switchover)
            .withWalEnd(release.upTo())
            .withReleaseReason(release.because().or(release::occasion));
    if (release.successor().equals(Optional.of(turn.self()))
        && turn.role instanceof ElectionRole.Idle) {
      // Forward the release first: a voter that has not received it would refuse the successor.
      turn.allNodes().stream()
          .filter(it -> !it.equals(turn.self()) && !it.equals(release.from()))
          .forEach(it -> turn.send(it, release));
      turn.role = new ElectionRole.Idle(turn.now);
      CandidateRules.tick(turn); // at once, because clients are waiting
    } else if (release.successor().isPresent()
        && switchover.isEmpty()
        && turn.role instanceof ElectionRole.Idle) {
      backOff(turn, turn.timing().rankStep()); // a head start for the successor avoids a split vote
    }
  }

  static void onPreVote(Transition turn, ElectionMessage.PreVote preVote) {
    if (isSavingItsRecord(turn, preVote)) {
      // A campaign now would force the winner into a re-election, which can outlast its lease.
      postponeCampaign(turn, turn.timing().resend().multipliedBy(3));
    }
    turn.send(
        preVote.from(),
        new ElectionMessage.Opinion(
            turn.self(), preVote.round(), !turn.hasLeader(), turn.highestTerm, turn.candidacy()));
  }

  /** Whether the message is from the candidate that this voter awaits a record from. */
  private static boolean isSavingItsRecord(Transition turn, ElectionMessage.PreVote preVote) {
    var promised = turn.voter.promised();
    return preVote.proposing()
        && preVote.from().equals(promised.candidate())
        && preVote.knownTerm() == promised.term()
        && !promised.equals(turn.voter.version().ballot());
  }

  private static void grant(Transition turn, NodeId holder, long ttlMs) {
    turn.grant = turn.grant.extended(holder, turn.now.plusMillis(ttlMs));
  }

  private static void stepAside(Transition turn) {
    stepAside(turn, turn.timing().rankStep());
  }

  /** Ends this node's campaign or leadership in favor of another node's ballot, and backs off. */
  private static void stepAside(Transition turn, Duration atLeast) {
    turn.lateRound = Optional.empty();
    switch (turn.role) {
      case ElectionRole.Idle _, ElectionRole.PreVoting _, ElectionRole.Waiting _ ->
          backOff(turn, atLeast);
      case ElectionRole.Preparing _, ElectionRole.Accepting _, ElectionRole.Leading _ -> {
        var until = turn.now.plus(turn.timing().roundTimeout()).plus(turn.jitter);
        turn.becomeFollower(until, "another member started an election");
      }
    }
  }

  static void sendPromise(Transition turn, Ballot ballot) {
    turn.send(
        ballot.candidate(),
        new ElectionMessage.Promise(
            turn.self(),
            turn.voter.store(),
            ballot,
            turn.voter.incarnation(),
            turn.voter.accepted(),
            hasForeignData(turn) ? Optional.empty() : turn.promisedPosition(),
            CandidateRules.canCampaign(turn),
            FenceRules.hasNoOtherWalSource(turn, ballot),
            IncarnationRules.mayHaveLostRecord(turn),
            BootstrapRules.isUnmeasured(turn.local.hasData(), turn.position()),
            FenceRules.isExact(turn, ballot),
            turn.leaderContact.confirmed()));
  }

  /**
   * A refusal without a delay makes a leader seek re-election. One that has been replaced must
   * instead wait for its successor's record: its campaign would force that one into an election.
   */
  private static void refuseLeader(Transition turn, Ballot ballot) {
    var isReplaced = turn.voter.version().ballot().isAbove(ballot) && turn.hasLeader();
    refuse(turn, ballot, isReplaced ? turn.timing().resend() : Duration.ZERO);
  }

  private static void refuse(Transition turn, Ballot ballot, Duration retryAfter) {
    var ms = retryAfter.plusNanos(999_999).toMillis();
    turn.send(
        ballot.candidate(), new ElectionMessage.Refused(turn.self(), ballot, turn.highestTerm, ms));
  }
}
