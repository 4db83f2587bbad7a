package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Version;
import dev.matriarch.protocol.record.VersionedRecord;
import dev.matriarch.protocol.record.Voter;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The accept phase: a candidate with a quorum of promises proposes the first record of its term,
 * and becomes the leader once a quorum has stored it.
 *
 * <p>The candidate builds on the newest record among the promises. Its quorum shares a voter with
 * the quorum of any chosen record, so no chosen record is lost.
 *
 * <p>For example, a changed the synchronous set in term 4, and only a and b stored that record.
 * Candidate c, which has the older one, needs the promise of a or b. It thus learns of the new set,
 * is judged by it, and writes it into its first record of term 5.
 */
final class WinRules {
  private WinRules() {}

  /**
   * The newest record among the promises; empty until they include this node's own and are a quorum
   * of that record's voters.
   */
  static Optional<ClusterRecord> adopted(Transition turn, ElectionRole.Preparing preparing) {
    var promises = preparing.promises();
    if (!promises.containsKey(turn.self())) {
      return Optional.empty();
    }
    var newest =
        promises.values().stream()
            .flatMap(it -> it.accepted().stream())
            .max(Comparator.comparing(VersionedRecord::version))
            .map(VersionedRecord::record);
    var answered =
        voters(promises.values(), newest.isPresent() || allMembersPromised(turn, promises));
    return Optional.of(newest.orElseGet(() -> BootstrapRules.initialRecord(turn, answered)))
        .filter(it -> it.isQuorum(answered));
  }

  /**
   * The voters behind the promises. One that may have lost a record counts for a bootstrap only if
   * all members have promised; otherwise it could start a second cluster with a new member while
   * the leader is unreachable.
   */
  private static Set<Voter> voters(
      Collection<ElectionMessage.Promise> promises, boolean forgetfulToo) {
    return promises.stream()
        .filter(it -> forgetfulToo || !it.forgetful())
        .map(it -> new Voter(it.from(), it.store()))
        .collect(Collectors.toSet());
  }

  private static boolean allMembersPromised(
      Transition turn, Map<NodeId, ElectionMessage.Promise> promises) {
    return promises.keySet().containsAll(turn.machine.members());
  }

  static void tryWin(Transition turn, ElectionRole.Preparing preparing) {
    var found = adopted(turn, preparing);
    if (found.isEmpty()) {
      return;
    }
    var promises = preparing.promises();
    var adopted = found.get();
    if (adopted.sync().isPresent() && !preparing.fence()) {
      // This node had missed the record that enabled synchronous mode. Unfenced promises do not
      // count, so it starts again with a new ballot that requires fences.
      CandidateRules.prepare(turn, preparing.purpose(), true, preparing.previousLease());
      return;
    }
    switch (preparing.purpose()) {
      case ElectionRole.Purpose.Caretaker(var request)
          when PauseRules.awaitsLastLeader(turn, adopted, request.change(), promises.keySet()) -> {}
      case ElectionRole.Purpose.Caretaker(var request) ->
          ChangeRules.outdated(adopted, request.change())
              .ifPresentOrElse(
                  reason -> turn.becomeFollower(turn.now, reason),
                  () ->
                      propose(
                          turn,
                          preparing,
                          request
                              .change()
                              .apply(adopted.withoutLeader(preparing.ballot().term()))));
      case ElectionRole.Purpose.Lead lead -> {
        switch (FirstRecord.of(turn, adopted, preparing, lead)) {
          case WinCheck.Wins(var record) -> propose(turn, preparing, record);
          case WinCheck.Waits() -> {}
          case WinCheck.Behind(var better) when shouldYieldTo(turn, lead, better) ->
              yieldTo(turn, preparing, better);
          case WinCheck.Behind _ -> {} // the voter cannot win or did not: see fetch
          case WinCheck.Ineligible _ -> {
            substitute(turn, adopted, promises)
                .ifPresent(
                    it -> turn.send(it.from(), new ElectionMessage.Yield(preparing.ballot())));
            withdraw(turn);
          }
        }
      }
      case ElectionRole.Purpose.Inherit _ ->
          throw new IllegalStateException("it needs no promises");
    }
  }

  /**
   * The voter that an ineligible candidate asks to campaign: the best one by the adopted record.
   * The candidate may not know that record, and so keeps its rank in every pre-vote. The order is
   * strict, so that no two members keep yielding to each other.
   */
  private static Optional<ElectionMessage.Promise> substitute(
      Transition turn, ClusterRecord adopted, Map<NodeId, ElectionMessage.Promise> promises) {
    var order =
        Comparator.comparing(
                (ElectionMessage.Promise it) -> !adopted.memberList().hasRemoved(it.from()))
            .thenComparing(it ->
                it.accepted()
                    .flatMap(known -> known.record().generation())
                    .equals(adopted.generation()))
            .thenComparing(
                it -> FirstRecord.position(it, adopted).orElse(new Position(0, Lsn.ZERO)));
    var own = Objects.requireNonNull(promises.get(turn.self()));
    return promises.values().stream()
        .filter(it -> it.able() && order.compare(it, own) > 0)
        .max(order.thenComparing(ElectionMessage.Promise::from));
  }

  /** Withdraws an ineligible candidate for long enough that the others can campaign. */
  private static void withdraw(Transition turn) {
    if (turn.local.primaryOn().isPresent()) {
      CandidateRules.backOff(turn, "another member has been elected since");
    } else if (!turn.local.promotable()) {
      // As after a crash during the campaign. The verdict may be outdated once it can campaign
      // again.
      CandidateRules.backOff(turn, "this member cannot be promoted at present");
    } else {
      var delay =
          turn.timing()
              .roundTimeout()
              .multipliedBy(3)
              .plus(LatencyRules.extra(turn).multipliedBy(2))
              .plus(turn.jitter);
      turn.becomeFollower(turn.now.plus(delay), "another member has WAL that would be lost");
    }
  }

  private static boolean shouldYieldTo(
      Transition turn, ElectionRole.Purpose.Lead lead, ElectionMessage.Promise better) {
    return !lead.acceptsLoss() && better.able() && !turn.leaderContact.hasYielded();
  }

  /**
   * Withdraws, and asks the promotable voter with the most WAL to campaign. If the message is lost,
   * that voter campaigns by itself: the back-off here outlasts the one that this ballot has caused
   * there.
   */
  private static void yieldTo(
      Transition turn, ElectionRole.Preparing preparing, ElectionMessage.Promise better) {
    var most =
        preparing.promises().values().stream()
            .filter(ElectionMessage.Promise::able)
            .filter(it -> isAhead(it.position(), turn.position()))
            .max(SynchronousWinRules.BY_POSITION)
            .orElse(better); // its extra WAL is on an older timeline
    if (!turn.leaderContact.released()) { // a switchover has its own order
      turn.send(most.from(), new ElectionMessage.Yield(preparing.ballot()));
    }
    turn.leaderContact = turn.leaderContact.yielded();
    var delay =
        turn.timing()
            .roundTimeout()
            .multipliedBy(
                SuccessionRules.isCampaigningSuccessor(turn) ? 2 : 1) // voters wait longer too
            .plus(turn.timing().rankStep().multipliedBy(3))
            .plus(LatencyRules.extra(turn))
            .plus(turn.jitter);
    turn.becomeFollower(turn.now.plus(delay), "a better candidate is available");
  }

  private static boolean isAhead(Optional<Position> other, Optional<Position> mine) {
    return other.isPresent() && mine.filter(it -> it.compareTo(other.get()) >= 0).isEmpty();
  }

  /**
   * The WAL that this candidate must fetch in order to win. It fetches only while its own promise
   * is still for this ballot, because receiving WAL would break the fence of a newer promise.
   */
  static Optional<ElectionOrders.Fetch> fetch(Transition turn) {
    return turn.role instanceof ElectionRole.Preparing preparing
            && preparing.purpose() instanceof ElectionRole.Purpose.Lead lead
            && turn.voter.promised().equals(preparing.ballot())
            && turn.local.primaryOn().isEmpty()
            && adopted(turn, preparing)
                    .map(it -> FirstRecord.of(turn, it, preparing, lead))
                    .orElseGet(WinCheck.Waits::new)
                instanceof WinCheck.Behind(var better)
            && !shouldYieldTo(turn, lead, better)
        ? better.position().map(it -> new ElectionOrders.Fetch(better.from(), it))
        : Optional.empty();
  }

  private static void propose(
      Transition turn, ElectionRole.Preparing preparing, ClusterRecord record) {
    var value =
        propose(turn, preparing.ballot(), record, preparing.purpose(), preparing.previousLease());
    turn.sendToAll(new ElectionMessage.Accept(value));
  }

  /** Proposes the first record of the next term as the named successor, without a prepare phase. */
  static void inherit(Transition turn, NodeId from, String reason) {
    var ballot = CandidateRules.nextBallot(turn).asSuccessorOf(from);
    turn.observeTerm(ballot.term());
    var record = FirstRecord.inherited(turn, ballot, reason);
    var value =
        propose(turn, ballot, record, new ElectionRole.Purpose.Inherit(reason), Optional.empty());
    turn.sendToAll(new ElectionMessage.Inherit(value));
  }

  private static VersionedRecord propose(
      Transition turn,
      Ballot ballot,
      ClusterRecord record,
      ElectionRole.Purpose purpose,
      Optional<ElectionRole.PreviousLease> previousLease) {
    var value = new VersionedRecord(new Version(ballot, 1), record);
    var proposal =
        new ElectionRole.Proposal(
            Optional.empty(), value, Set.of(), turn.now, turn.now.plus(turn.timing().resend()));
    turn.role = new ElectionRole.Accepting(proposal, purpose, previousLease);
    turn.lateRound = Optional.empty();
    return value;
  }

  static void whenAccepting(Transition turn, ElectionRole.Accepting accepting) {
    var proposal = accepting.proposal();
    var isOver = LatencyRules.isOver(turn, proposal.sentAt().plus(turn.timing().roundTimeout()));
    if (isOver && accepting.purpose() instanceof ElectionRole.Purpose.Inherit(var reason)) {
      // Too many voters are unreachable or have promised the term. Fall back to a full election.
      CandidateRules.prepare(turn, ElectionRole.Purpose.Lead.because(reason), Optional.empty());
    } else if (isOver) {
      RoundRules.timeOut(
          turn,
          accepting.purpose(),
          accepting.previousLease(),
          "a majority of the members did not store the cluster record");
    } else if (turn.reached(proposal.sendAgainAt())) {
      ElectionMessage request = new ElectionMessage.Accept(proposal.value());
      if (accepting.purpose() instanceof ElectionRole.Purpose.Inherit) {
        request = new ElectionMessage.Inherit(proposal.value());
      }
      if (!(accepting.purpose() instanceof ElectionRole.Purpose.Caretaker)) {
        DetectionRules.inquire(turn); // keeps the others waiting while the record is being saved
      }
      turn.role =
          new ElectionRole.Accepting(
              ProposalRules.resend(turn, proposal, request),
              accepting.purpose(),
              accepting.previousLease());
    }
  }

  static void onAccepted(Transition turn, ElectionMessage.Accepted accepted) {
    var ballot = accepted.version().ballot();
    if (!(RoundRules.open(turn, ballot).orElse(null)
            instanceof ElectionRole.Accepting(var proposal, var purpose, var previousLease))
        || !proposal.value().version().equals(accepted.version())) {
      return;
    }
    var storedBy = new HashSet<>(proposal.storedBy());
    storedBy.add(new Voter(accepted.from(), accepted.store()));
    var more = ProposalRules.storedBy(proposal, storedBy);
    RoundRules.update(turn, ballot, new ElectionRole.Accepting(more, purpose, previousLease));
    if (!more.value().record().isQuorum(storedBy)) {
      return;
    }
    if (!turn.voter.promised().equals(ballot)) {
      // The record is chosen, but this node has since promised a higher ballot, whose candidate
      // relies on that promise.
      turn.becomeFollower(turn.now, "this member has voted in a newer election");
      return;
    }
    switch (purpose) {
      case ElectionRole.Purpose.Caretaker(var request) -> {
        turn.role = new ElectionRole.Idle(turn.now);
        turn.decided(request.id(), new ElectionEffect.Verdict.Chosen(accepted.version()));
      }
      case ElectionRole.Purpose.Lead _, ElectionRole.Purpose.Inherit _ ->
          becomeLeader(turn, more, previousLease);
    }
  }

  private static void becomeLeader(
      Transition turn,
      ElectionRole.Proposal chosen,
      Optional<ElectionRole.PreviousLease> previousLease) {
    FenceRules.unfence(turn);
    turn.lateRound = Optional.empty();
    var value = chosen.value();
    var until = chosen.sentAt().plus(turn.lease(value.record().ttlMs()));
    var latest =
        previousLease
            .map(it -> it.lease().until())
            .filter(it -> it.compareTo(until) > 0)
            .orElse(until);
    // Slow saves may have used the lease up. The first heartbeat needs no save, and gets a whole
    // one.
    var isUsedUp =
        turn.reached(latest.minus(turn.lease(value.record().ttlMs()).dividedBy(2)))
            && previousLease.filter(it -> it.lease().isLive(turn.now)).isEmpty();
    turn.role =
        new ElectionRole.Leading(
            value,
            new ElectionRole.Lease(
                value.version().ballot(), isUsedUp ? ElectionRole.Lease.AWAITED : latest),
            new TreeMap<>(),
            1,
            turn.now,
            0,
            Optional.empty(),
            List.of());
  }
}
