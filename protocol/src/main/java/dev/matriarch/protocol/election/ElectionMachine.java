package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.AddressLease;
import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.Evidence;
import dev.matriarch.protocol.election.state.Grant;
import dev.matriarch.protocol.election.state.Latency;
import dev.matriarch.protocol.election.state.LeaderContact;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.election.state.Succession;
import dev.matriarch.protocol.election.state.Suspicion;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.record.Voter;
import dev.matriarch.protocol.record.VoterState;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * One node's part in the leader election, as a pure function from state and input to state and
 * effects. Time and random values arrive in the {@link ElectionInput}.
 *
 * <p>The protocol is Raft without a log. One small {@code ClusterRecord} is replaced as a whole
 * under ballots (Paxos for a register), and a lease on monotonic clocks limits how long its leader
 * may run PostgreSQL as the primary. Every node is a voter (Paxos: acceptor) and may be a candidate
 * (proposer). A record is <em>chosen</em> once a quorum has stored it.
 *
 * <p>The safety properties, and the rules that maintain them:
 *
 * <ul>
 *   <li>A term has at most one leader, and leases do not overlap unless commits need a standby:
 *       {@link VoterRules}.
 *   <li>A chosen record is never lost: {@link WinRules}, {@link ProposalRules}.
 *   <li>In synchronous mode no acknowledged commit is lost: {@link FenceRules}, {@link
 *       SynchronousWinRules}, {@link ChangeRules}.
 * </ul>
 *
 * @param members all configured members, including this node
 * @param bootstrap the content of a new cluster's first record
 */
public record ElectionMachine(
    NodeId self, SortedSet<NodeId> members, ElectionTiming timing, BootstrapConfig bootstrap) {

  /**
   * @throws IllegalArgumentException if {@code members} lacks {@code self}
   */
  public ElectionMachine {
    members = Collections.unmodifiableSortedSet(new TreeSet<>(members));
    if (!members.contains(self)) {
      throw new IllegalArgumentException(
          "%s is not one of the members %s".formatted(self, members));
    }
  }

  /**
   * The initial state of an agent that has just read its voter state file. Grants are not stored,
   * so the voter begins with a quiet period as long as the longest lease that it may have granted.
   */
  public ElectionState booted(VoterState stored, Duration now) {
    var holder = stored.leader();
    return new ElectionState(
        stored,
        new Grant(holder, now),
        now.plusMillis(stored.longestTtlMs()),
        LocalPostgres.UNKNOWN,
        LeaderContact.since(now),
        Suspicion.since(now),
        Optional.empty(),
        0,
        stored.promised().term(),
        0,
        new ElectionRole.Idle(now),
        AddressLease.since(now),
        Latency.NONE,
        Optional.empty());
  }

  /**
   * Applies one input. The caller must handle the result in this order, which {@link SaveQueue}
   * implements:
   *
   * <ol>
   *   <li>Write the changed voter state, if any, and wait for fsync.
   *   <li>Only then perform the effects, in their order, and publish the new view.
   * </ol>
   *
   * <p>If a promise were sent first, a crash could erase it, and the voter could promise the same
   * term to a second candidate. A node's messages to itself are handled within the step, so the
   * same save covers them.
   */
  public ElectionStep step(ElectionState state, ElectionInput input) {
    return switch (input) {
      case ElectionInput.Tick(var now, var jitter) -> {
        var turn = new Transition(this, state, now, jitter);
        LeaderRules.tick(turn);
        CandidateRules.tick(turn);
        DetectionRules.tick(turn);
        yield turn.end();
      }
      case ElectionInput.Received(var now, var message, var jitter) -> {
        var turn = new Transition(this, state, now, jitter);
        // These two judge the message's delay by the state before its delivery.
        DetectionRules.onMessage(turn, message);
        LatencyRules.onMessage(turn, message);
        deliver(turn, message);
        yield turn.end();
      }
      case ElectionInput.Probed(var now, var host, var startedAt, var found) -> {
        var turn = new Transition(this, state, now, Duration.ZERO);
        DetectionRules.onProbe(turn, host, startedAt, found);
        yield turn.end();
      }
      case ElectionInput.LocalChanged(var now, var local) -> {
        var turn = new Transition(this, state, now, Duration.ZERO);
        // This call comes first, because it stores the observation that the others read.
        FenceRules.onLocal(turn, local);
        LeaderRules.onLocal(turn, state.local());
        SuccessionRules.onLocal(turn);
        yield turn.end();
      }
      case ElectionInput.Propose(var now, var id, var change) -> {
        var turn = new Transition(this, state, now, Duration.ZERO);
        ProposalRules.onPropose(turn, new ElectionRole.Request(id, change, turn.now));
        yield turn.end();
      }
      case ElectionInput.Force(var now, var reason, var fetches) -> {
        var turn = new Transition(this, state, now, Duration.ZERO);
        ForceRules.onForce(turn, reason, fetches);
        yield turn.end();
      }
      case ElectionInput.StepDown stepDown -> {
        var turn = new Transition(this, state, stepDown.now(), stepDown.jitter());
        LeaderRules.onStepDown(turn, stepDown);
        yield turn.end();
      }
      case ElectionInput.Resign(var now) -> {
        var turn = new Transition(this, state, now, Duration.ZERO);
        LeaderRules.onResign(turn);
        yield turn.end();
      }
    };
  }

  void deliver(Transition turn, ElectionMessage message) {
    switch (message) {
      case ElectionMessage.Beat heartbeat -> {
        turn.observeTerm(heartbeat.version().ballot().term());
        VoterRules.onHeartbeat(turn, heartbeat);
      }
      case ElectionMessage.Granted granted -> LeaderRules.onGranted(turn, granted);
      case ElectionMessage.PreVote preVote -> {
        turn.observeTerm(preVote.knownTerm());
        VoterRules.onPreVote(turn, preVote);
        PreVoteRules.onPreVote(turn, preVote);
        SuccessionRules.onPreVote(turn, preVote);
      }
      case ElectionMessage.Opinion opinion -> {
        turn.observeTerm(opinion.highestTerm());
        DetectionRules.onOpinion(turn, opinion);
        PreVoteRules.onOpinion(turn, opinion);
      }
      case ElectionMessage.Prepare prepare -> {
        turn.observeTerm(prepare.ballot().term());
        ReplacementRules.onPrepare(turn, prepare);
        VoterRules.onPrepare(turn, prepare);
      }
      case ElectionMessage.Promise promise -> CandidateRules.onPromise(turn, promise);
      case ElectionMessage.Refused refused -> {
        turn.observeTerm(refused.highestTerm());
        LeaderRules.onRefused(turn, refused);
        CandidateRules.onRefused(turn, refused);
      }
      case ElectionMessage.Accept(var value) -> {
        turn.observeTerm(value.version().ballot().term());
        VoterRules.onAccept(turn, value);
      }
      case ElectionMessage.Inherit(var value) -> {
        turn.observeTerm(value.version().ballot().term());
        VoterRules.onInherit(turn, value);
      }
      case ElectionMessage.Accepted accepted -> {
        WinRules.onAccepted(turn, accepted);
        ProposalRules.onAccepted(turn, accepted);
      }
      case ElectionMessage.Release release -> VoterRules.onRelease(turn, release);
      case ElectionMessage.Yield it -> CandidateRules.onYield(turn, it);
    }
  }

  /** Before this time a tick changes neither the state nor the view. It may have passed. */
  public Duration idleUntil(ElectionState state, Duration now) {
    return IdleRules.idleUntil(new Transition(this, state, now, Duration.ZERO));
  }

  /** Everything that the rest of the agent needs to know about {@code state}. */
  public ElectionView view(ElectionState state, Duration now) {
    var turn = new Transition(this, state, now, Duration.ZERO);
    var present =
        state.role() instanceof ElectionRole.Leading leading
            ? LeaderRules.reachableVoters(turn, leading)
            : Set.<Voter>of();
    var lease = leaseView(state, now);
    return new ElectionView(
        lease,
        orders(state, now),
        state.local().replication().incarnation(),
        present.stream().map(Voter::node).collect(Collectors.toSet()),
        needsPosition(state, now),
        SuccessionRules.awaitsWal(turn),
        lease instanceof LeaseView.Vacant
            ? state.leaderContact().leaderPosition()
            : Optional.empty(),
        DetectionRules.overdueSince(turn),
        lease instanceof LeaseView.Vacant ? departure(state, now) : Optional.empty(),
        false,
        lease instanceof LeaseView.Mine ? state.address().until() : Optional.empty(),
        Duration.ZERO,
        Optional.of(state.voter().store()),
        Map.of(),
        state.local().releases(),
        lease instanceof LeaseView.Theirs ? Optional.empty() : state.leaderContact().confirmed());
  }

  private Optional<Departure> departure(ElectionState state, Duration now) {
    return state.leaderContact().released()
        ? Optional.of(
            new Departure(
                true,
                state.leaderContact().releaseReason(),
                state.leaderContact().succession().map(Succession::successor)))
        : evidence(state, now).map(it -> new Departure(false, Optional.of(it.text())));
  }

  /** What this member knows about the host of another leader apart from heartbeats. */
  public Optional<Evidence> evidence(ElectionState state, Duration now) {
    return state
        .voter()
        .leader()
        .filter(it -> !it.equals(self) && !state.leaderContact().released())
        .map(_ -> DetectionRules.evidence(new Transition(this, state, now, Duration.ZERO)));
  }

  private boolean needsPosition(ElectionState state, Duration now) {
    if (state.role() instanceof ElectionRole.Preparing && state.local().primaryOn().isPresent()) {
      return true;
    }
    var silence = now.minus(state.leaderContact().lastAt());
    return state.voter().leader().filter(it -> !it.equals(self)).isPresent()
        && silence.compareTo(timing.needsPositionAfter()) >= 0;
  }

  /** What the election requires of the local PostgreSQL. */
  public ElectionOrders orders(ElectionState state, Duration now) {
    var turn = new Transition(this, state, now, Duration.ZERO);
    return new ElectionOrders(
        FenceRules.fenceFor(turn),
        WinRules.fetch(turn),
        IncarnationRules.numberToWrite(turn),
        PauseRules.guardFor(turn),
        FenceRules.awaitsTimeline(turn));
  }

  /**
   * Whether this voter has data but no record, and may have lost one with an earlier state file.
   */
  public boolean mayHaveLostRecord(ElectionState state) {
    return state.local().hasData().orElse(false)
        && IncarnationRules.mayHaveLostRecord(
            new Transition(this, state, Duration.ZERO, Duration.ZERO));
  }

  /** Leadership as this node knows it at {@code now}. */
  public LeaseView leaseView(ElectionState state, Duration now) {
    return switch (state.role()) {
      case ElectionRole.Leading leading when leading.lease().isLive(now) ->
          new LeaseView.Mine(
              leading.lease().ballot(), leading.lease().until(), leading.chosen().record());
      case ElectionRole.Preparing preparing ->
          duringReelection(state, preparing.previousLease(), now);
      case ElectionRole.Accepting accepting ->
          duringReelection(state, accepting.previousLease(), now);
      case ElectionRole.Leading _ -> new LeaseView.Vacant(state.voter().record());
      case ElectionRole.Idle _, ElectionRole.PreVoting _, ElectionRole.Waiting _ ->
          follower(state, now);
    };
  }

  /**
   * During its re-election a leader keeps its lease only for a primary that is already running, so
   * it starts no promotion. It sees the chosen record and not its last proposal, so it applies no
   * synchronous setting that the next winner may know nothing about.
   */
  private LeaseView duringReelection(
      ElectionState state, Optional<ElectionRole.PreviousLease> previousLease, Duration now) {
    var runsOn = state.local().primaryOn();
    return previousLease
        .filter(it -> it.lease().isLive(now))
        .filter(it -> runsOn.equals(Optional.of(it.chosen().record().timeline())))
        .<LeaseView>map(
            it -> new LeaseView.Mine(it.lease().ballot(), it.lease().until(), it.chosen().record()))
        .orElseGet(() -> new LeaseView.Vacant(state.voter().record()));
  }

  private LeaseView follower(ElectionState state, Duration now) {
    var record = state.voter().record();
    var leader = DetectionRules.followed(new Transition(this, state, now, Duration.ZERO));
    return leader.isPresent()
        ? new LeaseView.Theirs(leader.get(), record.orElseThrow())
        : new LeaseView.Vacant(record);
  }
}
