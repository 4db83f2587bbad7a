package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.VersionedRecord;
import dev.matriarch.protocol.record.Voter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * How a leader changes the cluster record, one proposal at a time.
 *
 * <p>For example, the leader a of the voters {a, b, c} gives d a vote in term 4. It first proposes
 * a record with both sets, which is chosen once two of {a, b, c} and three of {a, b, c, d} have
 * stored it. It then proposes one with the new set alone. A change that an operator requests
 * meanwhile waits in the queue, and is checked against the record that is chosen by then.
 */
final class ProposalRules {
  private static final int QUEUE_MAX = 16;

  private ProposalRules() {}

  static void tick(Transition turn) {
    if (turn.role instanceof ElectionRole.Leading now
        && !LeaderRules.hasLostQuorum(now)
        && now.proposal().filter(it -> turn.reached(it.sendAgainAt())).isPresent()) {
      var again =
          now.proposal().map(it -> resend(turn, it, new ElectionMessage.Accept(it.value())));
      turn.role = with(now, again, now.queue());
    } else if (turn.role instanceof ElectionRole.Leading now && now.proposal().isEmpty()) {
      turn.role = leaveJointOrNext(turn, now); // may finish an adopted membership change
    }
  }

  static void onPropose(Transition turn, ElectionRole.Request request) {
    if (request.change() instanceof RecordChange.Replace replace
        && turn.voter.record().filter(replace::isIn).isEmpty()) {
      ReplacementRules.onPropose(turn, request, replace);
      return;
    }
    if (request.change() instanceof RecordChange.Upgrade) {
      ReplacementRules.onUpgrade(turn, request);
      return;
    }
    switch (turn.role) {
      case ElectionRole.Leading leading when leading.queue().size() >= QUEUE_MAX ->
          turn.decided(
              request.id(), new ElectionEffect.Verdict.Refused("too many concurrent changes"));
      case ElectionRole.Leading leading -> {
        var queue = new ArrayList<>(leading.queue());
        queue.add(request);
        turn.role = next(turn, with(leading, leading.proposal(), List.copyOf(queue)));
      }
      case ElectionRole.Idle _ when !turn.hasLeader() ->
          ChangeRules.whyOnlyALeader(turn, request.change())
              .ifPresentOrElse(
                  why -> turn.decided(request.id(), new ElectionEffect.Verdict.Refused(why)),
                  () ->
                      CandidateRules.prepare(
                          turn, new ElectionRole.Purpose.Caretaker(request), Optional.empty()));
      case ElectionRole.Idle _,
          ElectionRole.PreVoting _,
          ElectionRole.Waiting _,
          ElectionRole.Preparing _,
          ElectionRole.Accepting _ ->
          turn.decided(
              request.id(),
              new ElectionEffect.Verdict.Refused(
                  "this member is not the leader. Send the request to the leader."));
    }
  }

  /** Proposes the next queued change, unless a proposal is in flight. */
  private static ElectionRole.Leading next(Transition turn, ElectionRole.Leading leading) {
    if (leading.proposal().isPresent() || leading.queue().isEmpty()) {
      return leading;
    }
    var request = leading.queue().getFirst();
    var rest = leading.queue().subList(1, leading.queue().size());
    if (PauseRules.awaitsGuardian(turn, leading.chosen().record(), request)) {
      return leading;
    }
    var obstacle = ChangeRules.obstacle(turn, leading.chosen().record(), request.change());
    if (obstacle.isPresent()) {
      turn.decided(request.id(), new ElectionEffect.Verdict.Refused(obstacle.get()));
      return next(turn, with(leading, Optional.empty(), List.copyOf(rest)));
    }
    var record = request.change().apply(leading.chosen().record());
    if (record.equals(leading.chosen().record())) {
      turn.decided(request.id(), new ElectionEffect.Verdict.Chosen(leading.chosen().version()));
      return next(turn, with(leading, Optional.empty(), List.copyOf(rest)));
    }
    if (LeaderRules.hasLostQuorum(leading) || awaitsRemainingVoters(leading, request, record)) {
      return leading;
    }
    return with(
        leading, Optional.of(propose(turn, Optional.of(request), leading.chosen(), record)), rest);
  }

  /**
   * A removal cannot be withdrawn, and blocks every later change until a majority of the remaining
   * voters has stored it. They must therefore answer a heartbeat from after the request: a voter
   * that was lost just before still counts as reachable.
   */
  private static boolean awaitsRemainingVoters(
      ElectionRole.Leading leading, ElectionRole.Request request, ClusterRecord changed) {
    var answered =
        leading.heartbeats().values().stream()
            .filter(it -> it.sentAt().compareTo(request.receivedAt()) >= 0)
            .flatMap(it -> it.answeredBy().stream())
            .toList();
    return changed.voters().stores().size() < leading.chosen().record().voters().stores().size()
        && !changed.voters().hasMajority(answered);
  }

  private static ElectionRole.Proposal propose(
      Transition turn,
      Optional<ElectionRole.Request> request,
      VersionedRecord chosen,
      ClusterRecord record) {
    var value = new VersionedRecord(chosen.version().next(), record);
    turn.sendToAll(new ElectionMessage.Accept(value));
    return new ElectionRole.Proposal(
        request, value, Set.of(), turn.now, turn.now.plus(turn.timing().resend()));
  }

  static void onAccepted(Transition turn, ElectionMessage.Accepted accepted) {
    if (!(turn.role instanceof ElectionRole.Leading leading)
        || leading
            .proposal()
            .filter(it -> it.value().version().equals(accepted.version()))
            .isEmpty()) {
      return;
    }
    var proposal = leading.proposal().get();
    var stored = new HashSet<>(proposal.storedBy());
    stored.add(new Voter(accepted.from(), accepted.store()));
    var more = storedBy(proposal, stored);
    if (!more.value().record().isQuorum(stored)) {
      turn.role = with(leading, Optional.of(more), leading.queue());
      return;
    }
    more.request()
        .ifPresent(
            it -> turn.decided(it.id(), new ElectionEffect.Verdict.Chosen(accepted.version())));
    var chosen =
        new ElectionRole.Leading(
            more.value(),
            leading.lease(),
            leading.heartbeats(),
            leading.nextNumber(),
            leading.nextHeartbeatAt(),
            leading.unanswered(),
            Optional.empty(),
            leading.queue());
    turn.role = leaveJointOrNext(turn, chosen);
  }

  private static ElectionRole.Leading leaveJointOrNext(
      Transition turn, ElectionRole.Leading leading) {
    if (leading.chosen().record().outgoing().isEmpty()) {
      return next(turn, leading);
    }
    if (LeaderRules.hasLostQuorum(leading)) {
      return leading;
    }
    var settled = new RecordChange.LeaveJointConsensus().apply(leading.chosen().record());
    var proposal = propose(turn, Optional.empty(), leading.chosen(), settled);
    return with(leading, Optional.of(proposal), leading.queue());
  }

  /**
   * Gives a vote to a configured member whose store ID is not in the record: a new member, or one
   * that has lost its state file.
   *
   * <p>It must have replied to a recent heartbeat, since a late reply may come from a state file
   * that is gone again. That reply must have granted the lease; otherwise the new voter could help
   * to elect another leader while the current lease lasts.
   */
  static void maybeAddVoter(Transition turn, Voter voter, long number) {
    if (!(turn.role instanceof ElectionRole.Leading leading)
        || leading.proposal().isPresent()
        || leading.chosen().record().outgoing().isPresent()
        || leading.chosen().record().voters().contains(voter)
        || !turn.machine.members().contains(voter.node())
        || leading.chosen().record().memberList().hasRemoved(voter.node())
        || !grantedByNewest(leading, number)
        || outlastsNewGrants(turn, leading)) {
      return;
    }
    var changed = new RecordChange.AddVoter(voter).apply(leading.chosen().record());
    if (changed.voters().hasMajority(LeaderRules.reachableVoters(turn, leading))) {
      var proposal = propose(turn, Optional.empty(), leading.chosen(), changed);
      turn.role = with(leading, Optional.of(proposal), leading.queue());
    }
  }

  /** Whether that heartbeat requested a lease, and no later one has a quorum of replies. */
  private static boolean grantedByNewest(ElectionRole.Leading leading, long number) {
    var sent = leading.heartbeats().get(number);
    return sent != null
        && sent.ttlMs() != ElectionMessage.Beat.NO_LEASE
        && leading.heartbeats().tailMap(number + 1).values().stream()
            .noneMatch(it -> leading.chosen().record().isQuorum(it.answeredBy()));
  }

  /**
   * Whether the lease, obtained under a longer {@code ttl}, would outlast a grant made now. A new
   * voter knows nothing of the longer grant of the voter that it replaces.
   */
  private static boolean outlastsNewGrants(Transition turn, ElectionRole.Leading leading) {
    var granted = turn.now.plus(turn.timing().lease(leading.chosen().record().ttlMs()));
    return leading.lease().until().compareTo(granted) > 0;
  }

  static ElectionRole.Proposal resend(
      Transition turn, ElectionRole.Proposal proposal, ElectionMessage request) {
    var has = new HashSet<>();
    proposal.storedBy().forEach(it -> has.add(it.node()));
    for (var node : turn.allNodes()) {
      if (!has.contains(node)) {
        turn.send(node, request);
      }
    }
    return new ElectionRole.Proposal(
        proposal.request(),
        proposal.value(),
        proposal.storedBy(),
        proposal.sentAt(),
        turn.now.plus(turn.timing().resend()));
  }

  static ElectionRole.Proposal storedBy(ElectionRole.Proposal proposal, Set<Voter> stored) {
    return new ElectionRole.Proposal(
        proposal.request(),
        proposal.value(),
        OrderedCopy.set(stored),
        proposal.sentAt(),
        proposal.sendAgainAt());
  }

  private static ElectionRole.Leading with(
      ElectionRole.Leading leading,
      Optional<ElectionRole.Proposal> proposal,
      List<ElectionRole.Request> queue) {
    return new ElectionRole.Leading(
        leading.chosen(),
        leading.lease(),
        leading.heartbeats(),
        leading.nextNumber(),
        leading.nextHeartbeatAt(),
        leading.unanswered(),
        proposal,
        queue);
  }
}
