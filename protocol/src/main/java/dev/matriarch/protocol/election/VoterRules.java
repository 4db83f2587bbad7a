package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.Evidence;
import dev.matriarch.protocol.election.state.Grant;
import dev.matriarch.protocol.election.state.HandOver;
import dev.matriarch.protocol.election.state.LeaderContact;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.VersionedRecord;
import java.time.Duration;
import java.util.Optional;

/**
 * What a voter promises, stores and grants.
 *
 * <p><b>One lease at a time.</b> A voter grants a lease from its receipt of a beat, and until that
 * grant has ended promises nothing to anybody else. The holder counts the lease from when it sent
 * the beat, shortened by the drift of clocks. So when a majority has promised to a new candidate,
 * the lease of the old leader has ended.
 */
final class VoterRules {
  private static final Duration PRIMARY_STOPS_SOON = Duration.ofMillis(100);

  private VoterRules() {}

  static void onPrepare(Transition turn, ElectionMessage.Prepare prepare) {
    var ballot = prepare.ballot();
    var blocked = turn.blockedFor(ballot.candidate());
    var mine = ballot.candidate().equals(turn.self());
    if (ballot.equals(turn.voter.promised())) {
      answerPromise(turn, ballot);
    } else if (ballot.term() <= Math.max(turn.voter.promised().term(), turn.unfencedTerm)) {
      refuse(turn, ballot, Duration.ZERO);
    } else if (blocked.isPositive()) {
      refuse(turn, ballot, blocked);
    } else if (PauseRules.refuses(turn, prepare)) {
      refuse(turn, ballot, turn.timing().roundTimeout());
    } else if (turn.isSynchronous() || prepare.fence()) {
      promiseOnceFenced(turn, prepare);
    } else if (!mine
        && turn.local.primaryOn().isPresent()
        && !hasForeignData(turn)
        && !PauseRules.letsGoOn(turn, prepare)) {
      refuse(turn, ballot, PRIMARY_STOPS_SOON); // without a lease it is being stopped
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

  /** The lease may still run: it is this voter's own loss of the leader that counts. */
  private static void promiseOnceFenced(Transition turn, ElectionMessage.Prepare prepare) {
    var ballot = prepare.ballot();
    var leads = ballot.candidate().equals(turn.self()) || isStoredLeader(turn, ballot.candidate());
    if (!leads && turn.hasLeader()) {
      refuse(turn, ballot, turn.timing().resend());
    } else if (turn.local.hasNothing()) {
      promiseFenced(turn, ballot); // nor may it begin to get data from a leader of old
    } else if (!FenceRules.mustFence(turn, prepare)) {
      promise(turn, ballot);
    } else if (FenceRules.isFencedFor(turn, ballot)) {
      promiseFenced(turn, ballot);
    } else if (turn.fencing.filter(it -> it.ballot().isAbove(ballot)).isEmpty()) {
      turn.fencing = Optional.of(new ElectionState.Fencing(ballot));
      if (!ballot.candidate().equals(turn.self())) {
        waitForFence(turn, ballot);
      }
    }
  }

  /** A node that is about to promise does not begin to stand itself, and spoil that candidacy. */
  private static void waitForFence(Transition turn, Ballot ballot) {
    switch (turn.standing) {
      case ElectionRole.Idle _, ElectionRole.PreVoting _, ElectionRole.Waiting _ ->
          rest(
              turn, HandOverRules.patience(turn, ballot, turn.timing().rankStep().multipliedBy(3)));
      case ElectionRole.Preparing _, ElectionRole.Accepting _, ElectionRole.Leading _ -> {}
    }
  }

  /** For so long at the least, and some chance. */
  private static void rest(Transition turn, Duration atLeast) {
    var until = turn.now.plus(atLeast).plus(turn.jitter);
    var later =
        turn.standing instanceof ElectionRole.Idle(var tryAfter) && tryAfter.compareTo(until) > 0;
    turn.standing = later ? turn.standing : new ElectionRole.Idle(until);
  }

  private static boolean isStoredLeader(Transition turn, NodeId candidate) {
    return turn.voter.leader().equals(Optional.of(candidate));
  }

  /** PostgreSQL is fenced for this ballot: save, then answer. */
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
    turn.voter = turn.voter.promising(ballot).reporting(turn.position());
    if (!ballot.candidate().equals(turn.self())) {
      stepAside(turn, HandOverRules.patience(turn, ballot, turn.timing().rankStep()));
    }
    answerPromise(turn, ballot);
  }

  /**
   * Nobody has gathered promises for this ballot. So that the term has one winner all the same,
   * whoever has promised it to another does not store its record, and whoever stores that has
   * promised the term with it.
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

  static void onAccept(Transition turn, VersionedRecord value) {
    var ballot = value.version().ballot();
    var candidate = ballot.candidate();
    if (turn.voter.promised().isAbove(ballot)) {
      refuse(turn, ballot, Duration.ZERO);
      return;
    }
    var begins = ballot.isAbove(turn.voter.version().ballot());
    var order = value.version().compareTo(turn.voter.version());
    if (order < 0) {
      return; // an older state from the same leader, overtaken on the way
    }
    if (begins) {
      DetectionRules.onNewTerm(turn, value.record());
    }
    if (order > 0) {
      turn.voter = turn.voter.accepting(value);
      turn.fencing = turn.fencing.filter(it -> it.ballot().isAbove(ballot));
    }
    if (!candidate.equals(turn.self())) {
      stepAside(turn);
      turn.hearing = begins ? turn.hearing.begun(turn.now) : heard(turn, Optional.empty());
      var primary = !begins && turn.suspicion.evidence() != Evidence.NO_PRIMARY;
      turn.suspicion = turn.suspicion.cleared(turn.now, primary);
    }
    if (value.record().leader().equals(Optional.of(candidate))) {
      grant(turn, candidate, value.record().ttlMs());
    }
    turn.send(
        candidate, new ElectionMessage.Accepted(turn.self(), turn.voter.store(), value.version()));
  }

  static void onBeat(Transition turn, ElectionMessage.Beat beat) {
    var ballot = beat.version().ballot();
    if (turn.voter.promised().isAbove(ballot)) {
      refuse(turn, ballot, Duration.ZERO);
      return;
    }
    var knows =
        ballot.equals(turn.voter.version().ballot())
            && turn.voter.record().filter(it -> beat.ttlMs() <= it.ttlMs()).isPresent();
    if (knows && beat.ttlMs() != ElectionMessage.Beat.NOTHING) {
      grant(turn, beat.from(), beat.ttlMs());
      LatencyRules.onHeartbeat(turn);
      if (!beat.from().equals(turn.self())) {
        // This node backed off so that another could win. One has, so the back-off ends.
        turn.idle(turn.now, "another member is the leader");
        turn.hearing = heard(turn, beat.position());
        turn.suspicion = turn.suspicion.cleared(turn.now, beat.primary());
        if (isPrimaryAsRecorded(turn, beat) || turn.voter.record().orElseThrow().followsSource()) {
          FenceRules.released(turn);
        }
      }
    } else if (knows && !beat.primary()) {
      DetectionRules.onProbe(turn, beat.from(), turn.now, Evidence.NO_PRIMARY);
    }
    turn.send(
        beat.from(),
        new ElectionMessage.Granted(
            turn.self(),
            turn.voter.store(),
            ballot,
            knows ? beat.number() : ElectionMessage.Granted.NOTHING,
            turn.voter.version(),
            knows && AddressLeaseRules.grant(turn, beat.from())));
  }

  private static LeaderContact heard(Transition turn, Optional<Position> position) {
    return turn.hearing.heard(turn.now, position, turn.timing().suspicion());
  }

  private static boolean isPrimaryAsRecorded(Transition turn, ElectionMessage.Beat beat) {
    var timeline = turn.voter.record().map(ClusterRecord::timeline);
    return beat.primary()
        && beat.position().filter(it -> timeline.equals(Optional.of(it.timeline()))).isPresent();
  }

  static void onRelease(Transition turn, ElectionMessage.Release release) {
    if (!release.ballot().equals(turn.voter.version().ballot())
        || !turn.grant.holder().equals(Optional.of(release.from()))) {
      return;
    }
    turn.grant = new Grant(turn.grant.holder(), turn.now);
    AddressLeaseRules.released(turn, release.from());
    var word =
        release
            .successor()
            .map(it ->
                new HandOver(release.from(), it, release.upTo(), release.last(), turn.now, false))
            .filter(it ->
                release.because().isEmpty() // else nobody waits for a leader that is not well
                    || it.successor().equals(turn.self()));
    turn.hearing =
        turn.hearing
            .releasedBy(word)
            .endedAt(release.upTo())
            .goneFor(release.because().or(release::occasion));
    if (release.successor().equals(Optional.of(turn.self()))
        && turn.standing instanceof ElectionRole.Idle) {
      // Whoever does not know yet would refuse, for it still hears the leader.
      turn.everybody().stream()
          .filter(it -> !it.equals(turn.self()) && !it.equals(release.from()))
          .forEach(it -> turn.send(it, release));
      turn.standing = new ElectionRole.Idle(turn.now);
      CandidateRules.tick(turn); // clients wait: not at the next tick
    } else if (release.successor().isPresent()
        && word.isEmpty()
        && turn.standing instanceof ElectionRole.Idle) {
      rest(turn, turn.timing().rankStep()); // a head start: two candidates would lose more time
    }
  }

  static void onPreVote(Transition turn, ElectionMessage.PreVote preVote) {
    turn.send(
        preVote.from(),
        new ElectionMessage.Opinion(
            turn.self(), preVote.round(), !turn.hasLeader(), turn.highestTerm, turn.candidacy()));
  }

  private static void grant(Transition turn, NodeId holder, long ttlMs) {
    turn.grant = turn.grant.extended(holder, turn.now.plusMillis(ttlMs));
  }

  private static void stepAside(Transition turn) {
    stepAside(turn, turn.timing().rankStep());
  }

  /** Somebody else stands or leads: an own candidacy of a lower ballot is over. */
  private static void stepAside(Transition turn, Duration atLeast) {
    switch (turn.standing) {
      case ElectionRole.Idle _, ElectionRole.PreVoting _, ElectionRole.Waiting _ ->
          rest(turn, atLeast);
      case ElectionRole.Preparing _, ElectionRole.Accepting _, ElectionRole.Leading _ -> {
        var until = turn.now.plus(turn.timing().roundTimeout()).plus(turn.jitter);
        turn.idle(until, "another member started an election");
      }
    }
  }

  static void answerPromise(Transition turn, Ballot ballot) {
    turn.send(
        ballot.candidate(),
        new ElectionMessage.Promise(
            turn.self(),
            turn.voter.store(),
            ballot,
            turn.voter.incarnation(),
            turn.voter.accepted(),
            turn.position().filter(_ -> !hasForeignData(turn)),
            CandidateRules.canStand(turn),
            FenceRules.isCovered(turn, ballot),
            IncarnationRules.isForgetful(turn)));
  }

  private static void refuse(Transition turn, Ballot ballot, Duration retryAfter) {
    var ms = retryAfter.plusNanos(999_999).toMillis();
    turn.send(
        ballot.candidate(), new ElectionMessage.Refused(turn.self(), ballot, turn.highestTerm, ms));
  }
}
