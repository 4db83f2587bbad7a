package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.AddressLease;
import dev.matriarch.protocol.election.state.Candidacy;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.Grant;
import dev.matriarch.protocol.election.state.Latency;
import dev.matriarch.protocol.election.state.LeaderContact;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.election.state.Suspicion;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.KeptWal;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.VoterState;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The mutable working copy of {@link ElectionState} during one step, and the effects collected so
 * far. The rules receive it as {@code turn}.
 */
final class Transition {
  final ElectionMachine machine;
  final Duration now;
  final Duration jitter;
  VoterState voter;
  Grant grant;
  Duration quietUntil;
  LocalPostgres local;
  LeaderContact leaderContact;
  Suspicion suspicion;
  Optional<ElectionState.Fencing> fencing;
  long unfencedTerm;
  long highestTerm;
  long rounds;
  ElectionRole role;
  AddressLease address;
  Latency latency;
  Optional<ElectionRole> lateRound;

  private final ElectionState before;
  private final List<ElectionEffect> effects = new ArrayList<>();
  private final Deque<ElectionMessage> toSelf = new ArrayDeque<>();

  Transition(ElectionMachine machine, ElectionState before, Duration now, Duration jitter) {
    this.machine = machine;
    this.before = before;
    this.now = now;
    this.jitter = jitter;
    voter = before.voter();
    grant = before.grant();
    quietUntil = before.quietUntil();
    local = before.local();
    leaderContact = before.leaderContact();
    suspicion = before.suspicion();
    fencing = before.fencing();
    unfencedTerm = before.unfencedTerm();
    highestTerm = before.highestTerm();
    rounds = before.rounds();
    role = before.role();
    address = before.address();
    latency = before.latency();
    lateRound = before.lateRound();
  }

  NodeId self() {
    return machine.self();
  }

  ElectionTiming timing() {
    return machine.timing();
  }

  /** A message to this node itself is handled within the same step. */
  void send(NodeId to, ElectionMessage message) {
    if (to.equals(self())) {
      toSelf.addLast(message);
    } else {
      effects.add(new ElectionEffect.Send(to, message));
    }
  }

  void sendToAll(ElectionMessage message) {
    allNodes().forEach(node -> send(node, message));
  }

  /** All nodes that may have a vote: the configured members and the voters of the stored record. */
  SortedSet<NodeId> allNodes() {
    var voters = voter.record().map(ClusterRecord::voterNodes).orElse(Set.of());
    if (machine.members().containsAll(voters)) {
      return machine.members();
    }
    var nodes = new TreeSet<>(machine.members());
    nodes.addAll(voters);
    return nodes;
  }

  void decided(long id, ElectionEffect.Verdict verdict) {
    effects.add(new ElectionEffect.Decided(id, verdict));
  }

  void observeTerm(long term) {
    if (term > highestTerm) {
      highestTerm = term;
      latency = latency.began(Latency.Kind.TERM, term, now);
    }
  }

  boolean reached(Duration deadline) {
    return now.compareTo(deadline) >= 0;
  }

  /**
   * How long a grant or the quiet period still prevents a promise to {@code candidate}. The stored
   * leader is exempt from the quiet period, since a forgotten grant would be its own.
   *
   * <p>There is no wait if commits need a standby: then the fences, not the clock, stop the old
   * leader from acknowledging.
   */
  Duration blockedFor(NodeId candidate) {
    if (voter.record().flatMap(ClusterRecord::sync).filter(it -> it.copies() > 1).isPresent()) {
      return Duration.ZERO;
    }
    var byGrant = grant.blocks(candidate, now) ? grant.until().minus(now) : Duration.ZERO;
    var exempt = voter.leader().equals(Optional.of(candidate));
    var byQuietPeriod = exempt || reached(quietUntil) ? Duration.ZERO : quietUntil.minus(now);
    return byGrant.compareTo(byQuietPeriod) > 0 ? byGrant : byQuietPeriod;
  }

  /** Whether the stored record has a synchronous set. */
  boolean isSynchronous() {
    return voter.record().flatMap(ClusterRecord::sync).isPresent();
  }

  /** The WAL position to report; empty if the data is not the incarnation in the voter state. */
  Optional<Position> position() {
    var number = local.replication().incarnation();
    var same = number.isEmpty() || number.get() == voter.incarnation().number();
    return same ? local.position().filter(it -> !isLessThanReported(it)) : Optional.empty();
  }

  /**
   * The position for a promise. Kept WAL may end before a position that was reported earlier,
   * because it leaves out what had diverged.
   */
  Optional<Position> promisedPosition() {
    return position()
        .or(() ->
            local
                .replication()
                .kept()
                .filter(it -> it.incarnation() == voter.incarnation().number())
                .map(KeptWal::end));
  }

  boolean isLessThanReported(Position position) {
    return isSynchronous()
        && voter
            .reported()
            .filter(it -> position.compareTo(it) < 0 && !isConvertedSince(it, position))
            .isPresent();
  }

  /**
   * Whether the data was upgraded after {@code reported}, so that a lower position is no loss. A
   * major upgrade keeps the data's ID, but its WAL begins on the first timeline again.
   */
  private boolean isConvertedSince(Position reported, Position position) {
    return position.timeline() < reported.timeline()
        && voter
            .record()
            .filter(it -> local.hasDataOf(it) && !it.isInGeneration(reported.timeline()))
            .isPresent();
  }

  /** The length of the leader's lease, from the send time of a heartbeat that a quorum answered. */
  Duration lease(long ttlMs) {
    var lease = timing().lease(ttlMs);
    return timing()
        .fenceTimeout()
        .filter(it -> isSynchronous() && it.compareTo(lease) < 0)
        .orElse(lease);
  }

  /** Whether this node holds the lease, or does not consider the leader of its record lost. */
  boolean hasLeader() {
    return switch (role) {
      case ElectionRole.Leading(_, var lease, _, _, _, _, _, _) -> lease.isLive(now);
      case ElectionRole.Idle _,
          ElectionRole.PreVoting _,
          ElectionRole.Waiting _,
          ElectionRole.Preparing _,
          ElectionRole.Accepting _ ->
          DetectionRules.followed(this).isPresent();
    };
  }

  /**
   * Ends any campaign or leadership, and does not campaign before {@code tryAfter}. Requests are
   * refused, except one that was already proposed: a later winner may adopt it, so its outcome is
   * unknown.
   */
  void becomeFollower(Duration tryAfter, String reason) {
    lateRound = Optional.empty();
    switch (role) {
      case ElectionRole.Leading(_, _, _, _, _, _, var proposal, var queue) -> {
        proposal
            .flatMap(ElectionRole.Proposal::request)
            .ifPresent(it -> decided(it.id(), new ElectionEffect.Verdict.Unknown(reason)));
        queue.forEach(it -> decided(it.id(), new ElectionEffect.Verdict.Refused(reason)));
      }
      case ElectionRole.Preparing(_, ElectionRole.Purpose.Caretaker(var request), _, _, _, _, _) ->
          decided(request.id(), new ElectionEffect.Verdict.Refused(reason));
      case ElectionRole.Accepting(_, ElectionRole.Purpose.Caretaker(var request), _) ->
          decided(request.id(), new ElectionEffect.Verdict.Unknown(reason));
      case ElectionRole.Preparing _,
          ElectionRole.Accepting _,
          ElectionRole.Idle _,
          ElectionRole.PreVoting _,
          ElectionRole.Waiting _ -> {}
    }
    role = new ElectionRole.Idle(tryAfter);
  }

  Candidacy candidacy() {
    return new Candidacy(
        self(),
        CandidateRules.canCampaign(this),
        local.hasData(),
        local.primaryOn().isPresent(),
        local.position(),
        local.priority(),
        local.replication().receives(),
        local.onLeadersSite(),
        voter
            .record()
            .or(machine.bootstrap()::origin)
            .flatMap(ClusterRecord::systemIdentifier)
            .isPresent());
  }

  /** Delivers this node's messages to itself, including any that they cause, and ends the step. */
  ElectionStep end() {
    for (var message = toSelf.pollFirst(); message != null; message = toSelf.pollFirst()) {
      machine.deliver(this, message);
    }
    FenceRules.withdrawAbandonedRequest(this);
    var after =
        new ElectionState(
            voter,
            grant,
            quietUntil,
            local,
            leaderContact,
            suspicion,
            fencing,
            unfencedTerm,
            highestTerm,
            rounds,
            role,
            address,
            latency,
            lateRound);
    var save = voter.equals(before.voter()) ? Optional.<VoterState>empty() : Optional.of(voter);
    var step = new ElectionStep(after, save, effects);
    ElectionInvariants.check(before, step);
    return step;
  }
}
