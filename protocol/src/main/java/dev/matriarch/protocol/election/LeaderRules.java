package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionTiming;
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

/** How a leader keeps its lease by heartbeats, and gives it up. */
final class LeaderRules {
  private static final int BEATS_MAX = 128;
  private static final int BEATS_IN_VAIN = 3; // a busy host answers late now and then

  private LeaderRules() {}

  static void tick(Transition turn) {
    if (!(turn.standing instanceof ElectionRole.Leading leading)) {
      return;
    }
    if (!leading.lease().isLive(turn.now) && !awaitsFirstLease(turn, leading)) {
      turn.idle(turn.now.plus(turn.jitter), "the leader lease has expired");
      return;
    }
    if (turn.reached(leading.nextBeatAt())) {
      turn.standing = beat(turn, leading);
    }
    ProposalRules.tick(turn);
  }

  /** Until the answers to its first heartbeat would be too late to grant one. */
  private static boolean awaitsFirstLease(Transition turn, ElectionRole.Leading leading) {
    var first = leading.beats().get(1L);
    return leading.lease().until().equals(ElectionRole.Lease.AWAITED)
        && (leading.beats().isEmpty()
            || (first != null && !turn.reached(first.sentAt().plus(turn.lease(first.ttlMs())))));
  }

  /** Fenced standbys follow only after this heartbeat, so it is sent at once. */
  static void onLocal(Transition turn, LocalPostgres before) {
    if (turn.standing instanceof ElectionRole.Leading leading
        && leading.lease().isLive(turn.now)
        && isOnTimeline(leading, turn.local)
        && !isOnTimeline(leading, before)) {
      turn.standing = beat(turn, leading);
    }
  }

  /** Whether standbys find the WAL of this leadership here, and no other. */
  private static boolean isOnTimeline(ElectionRole.Leading leading, LocalPostgres local) {
    var record = leading.chosen().record();
    return local.primaryOn().isPresent()
        && position(record, local).filter(it -> it.timeline() == record.timeline()).isPresent();
  }

  /**
   * Where the leader's WAL ends. Behind a fence it grows no more: so what its timeline will begin
   * with is there as soon as it is being promoted to it, and in synchronous mode its standbys, for
   * whom the first commit will wait, connect meanwhile.
   */
  private static Optional<Position> position(ClusterRecord record, LocalPostgres local) {
    var timeline = record.timeline();
    var promoting = record.sync().isPresent() && local.primaryOn().equals(Optional.of(timeline));
    return local
        .position()
        .map(it -> promoting && it.timeline() < timeline ? new Position(timeline, it.lsn()) : it);
  }

  /**
   * What a beat asks for. A leader that hears nobody loses its lease, and must not keep those who
   * hear it from standing until then: it only asks whether it is heard again.
   */
  private static long wanted(ElectionRole.Leading leading) {
    if (isUnheard(leading)) {
      return ElectionMessage.Beat.NOTHING;
    }
    // A longer lease is used once its record is chosen; with a shorter one on its way a voter may
    // have stored that already, and grants no more.
    var ttlMs = leading.chosen().record().ttlMs();
    return leading.proposal().map(it -> Math.min(it.value().record().ttlMs(), ttlMs)).orElse(ttlMs);
  }

  /** It says nothing then by which it would seem to be well, or ask for a lease. */
  static boolean isUnheard(ElectionRole.Leading leading) {
    return leading.inVain() >= BEATS_IN_VAIN;
  }

  private static ElectionRole.Leading beat(Transition turn, ElectionRole.Leading leading) {
    var chosen = leading.chosen().record();
    var ttlMs = wanted(leading);
    var beats = new TreeMap<>(leading.beats());
    beats.put(leading.nextNumber(), new ElectionRole.SentBeat(turn.now, ttlMs, Set.of()));
    if (beats.size() > BEATS_MAX) {
      beats.pollFirstEntry();
    }
    turn.sendToAll(
        new ElectionMessage.Beat(
            turn.self(),
            turn.voter.version(),
            leading.nextNumber(),
            ttlMs,
            position(chosen, turn.local),
            turn.local.primaryOn().isPresent()));
    return new ElectionRole.Leading(
        leading.chosen(),
        leading.lease(),
        beats,
        leading.nextNumber() + 1,
        turn.now.plus(turn.timing().heartbeat()),
        Math.min(leading.inVain() + 1, BEATS_IN_VAIN),
        leading.proposal(),
        leading.queue());
  }

  static void onGranted(Transition turn, ElectionMessage.Granted granted) {
    if (!(turn.standing instanceof ElectionRole.Leading leading)
        || !leading.lease().ballot().equals(granted.ballot())) {
      return;
    }
    var voter = new Voter(granted.from(), granted.store());
    AddressLeaseRules.granted(turn, leading, granted, voter);
    var answered =
        answered(
            turn, granted.patient() ? leading : hurried(turn, leading), granted.number(), voter);
    // Who has counted it as silent for a while shall not lose it now.
    var isHeardAgain = isUnheard(leading) && !isUnheard(answered);
    turn.standing = isHeardAgain ? beat(turn, answered) : answered;
    if (granted.version().compareTo(turn.voter.version()) < 0) {
      turn.voter
          .accepted()
          .ifPresent(it -> turn.send(granted.from(), new ElectionMessage.Accept(it)));
    }
    ProposalRules.enfranchise(turn, voter, granted.number());
  }

  /** An agent of release 0.2.0 gets heartbeats as often as it expects them. */
  private static ElectionRole.Leading hurried(Transition turn, ElectionRole.Leading leading) {
    var due = turn.now.plus(ElectionTiming.FAST.heartbeat());
    return new ElectionRole.Leading(
        leading.chosen(),
        leading.lease(),
        leading.beats(),
        leading.nextNumber(),
        due.compareTo(leading.nextBeatAt()) < 0 ? due : leading.nextBeatAt(),
        leading.inVain(),
        leading.proposal(),
        leading.queue());
  }

  private static ElectionRole.Leading answered(
      Transition turn, ElectionRole.Leading leading, long number, Voter voter) {
    var sent = leading.beats().get(number);
    if (sent == null) {
      return leading;
    }
    var answeredBy = new HashSet<>(sent.answeredBy());
    answeredBy.add(voter);
    var beats = new TreeMap<>(leading.beats());
    var lease = leading.lease();
    var heard = leading.chosen().record().isQuorum(answeredBy);
    if (heard) {
      var until = sent.sentAt().plus(turn.lease(sent.ttlMs()));
      if (until.compareTo(lease.until()) > 0) {
        lease = new ElectionRole.Lease(lease.ballot(), until);
      }
      beats.headMap(number).values().removeIf(it -> !isRecent(turn, it));
    }
    // Kept also after the majority: late answers tell which voters are there.
    beats.put(
        number,
        new ElectionRole.SentBeat(sent.sentAt(), sent.ttlMs(), OrderedCopy.set(answeredBy)));
    return new ElectionRole.Leading(
        leading.chosen(),
        lease,
        beats,
        leading.nextNumber(),
        leading.nextBeatAt(),
        heard ? 0 : leading.inVain(),
        leading.proposal(),
        leading.queue());
  }

  /** A voter that promised more is fenced from this leadership: stand again to win it back. */
  static void onRefused(Transition turn, ElectionMessage.Refused refused) {
    if (turn.standing instanceof ElectionRole.Leading leading
        && leading.lease().ballot().equals(refused.refused())
        && refused.retryAfterMs() == 0
        && !becomesPrimary(turn, leading)) {
      var held = Optional.of(new ElectionRole.Held(leading.lease(), leading.chosen()));
      turn.idle(turn.now, "a member has voted in a newer election");
      CandidateRules.prepare(
          turn, ElectionRole.Purpose.Lead.because("a voter had promised another"), held);
    }
  }

  /**
   * To stand again would break its promotion off, or wait for the position that only the end of
   * that brings. As long as a majority follows, one voter can wait.
   */
  private static boolean becomesPrimary(Transition turn, ElectionRole.Leading leading) {
    var timeline = leading.chosen().record().timeline();
    var isPrimary =
        turn.local.primaryOn().equals(Optional.of(timeline))
            && turn.local.position().filter(it -> it.timeline() == timeline).isPresent();
    return leading.inVain() <= 1 && !isPrimary && !leading.chosen().record().followsSource();
  }

  /**
   * Voters that have answered a moment ago: a store that has gone meanwhile must not be counted on.
   */
  static Set<Voter> present(Transition turn, ElectionRole.Leading leading) {
    var present = new HashSet<Voter>();
    leading.beats().values().stream()
        .filter(it -> isRecent(turn, it))
        .forEach(it -> present.addAll(it.answeredBy()));
    return present;
  }

  private static boolean isRecent(Transition turn, ElectionRole.SentBeat beat) {
    return beat.sentAt().compareTo(turn.now.minus(turn.timing().standbyTimeout())) >= 0;
  }

  static void onGiveUp(Transition turn, ElectionInput.GiveUp giveUp) {
    // A lease must outlive the primary that runs under it.
    if (!(turn.standing instanceof ElectionRole.Leading leading)
        || turn.local.primaryOn().isPresent()) {
      return;
    }
    var rest =
        giveUp.successor().isEmpty()
            ? turn.timing().roundTimeout()
            : giveUp.because().isEmpty()
                ? Duration.ZERO // the hand-over itself says when it may stand again
                : turn.timing().roundTimeout().multipliedBy(3);
    turn.idle(turn.now.plus(rest).plus(turn.jitter), "the leader has stepped down");
    AddressLeaseRules.givenUp(turn);
    turn.sendToAll(
        new ElectionMessage.Release(
            leading.lease().ballot(),
            giveUp.successor(),
            giveUp.upTo(),
            giveUp.because(),
            giveUp.occasion(),
            giveUp.stopTook().map(Duration::toMillis),
            Optional.of(leading.chosen().version()).filter(_ -> leading.proposal().isEmpty())));
  }

  /**
   * No beat is sent any more, and the lease ends by itself: it may still be needed by the primary
   * that cannot be ended, so nothing is released.
   */
  static void onResign(Transition turn) {
    switch (turn.standing) {
      case ElectionRole.Leading leading -> {
        var rest = Duration.ofMillis(leading.chosen().record().ttlMs());
        turn.idle(turn.now.plus(rest), "the leader is letting its lease expire");
        // The port of a PostgreSQL that hangs stays open; the others must not wait because of it.
        turn.sendToAll(
            new ElectionMessage.Beat(
                turn.self(),
                turn.voter.version(),
                leading.nextNumber(),
                ElectionMessage.Beat.NOTHING,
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
