package dev.matriarch.protocol.status.failover;

import dev.matriarch.protocol.election.ElectionMachine;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.Evidence;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import java.time.Duration;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Measures the phases of an election by observing each step of the election machine, without
 * affecting it.
 *
 * @param leaderSeenAt the last contact with a leader, the release of its lease, or the end of this
 *     node's own leadership
 * @param attempt lasts from the suspicion until there is a leader, including failed rounds
 * @param won the failover that this node won in the last step
 */
public record FailoverClock(
    Duration leaderSeenAt, Optional<Attempt> attempt, Optional<Failover> won) {

  /**
   * The times of this node's campaign so far.
   *
   * @param since the last contact with the old leader
   * @param stopTook how long the old leader took to stop PostgreSQL, if it reported that
   * @param preVote the duration of the last pre-vote
   * @param campaignedAt when the current series of ballots began
   */
  public record Attempt(
      Duration since,
      boolean released,
      Optional<Evidence> evidence,
      Optional<Duration> stopTook,
      Duration suspectedAt,
      Optional<Duration> preVotingSince,
      Optional<Duration> preVote,
      Duration campaignedAt,
      int ballots,
      Duration fencedAt) {}

  /** An agent that has just started. */
  public static FailoverClock started(Duration now) {
    return new FailoverClock(now, Optional.empty(), Optional.empty());
  }

  /** Records one step of the election machine. */
  public FailoverClock seen(
      ElectionMachine machine, ElectionState before, ElectionInput input, ElectionState after) {
    var now = input.now();
    var view = machine.leaseView(after, now);
    var heard = after.leaderContact().lastAt().compareTo(before.leaderContact().lastAt()) > 0;
    var ledBefore = before.role() instanceof ElectionRole.Leading;
    var leads = after.role() instanceof ElectionRole.Leading;
    var released = after.leaderContact().released() && !before.leaderContact().released();
    var sign = heard || (ledBefore && !leads) || released ? now : leaderSeenAt;
    if (ledBefore && leads) {
      return new FailoverClock(sign, Optional.empty(), Optional.empty());
    }
    // Evidence can end a suspicion without a heartbeat.
    var soFar = attempt.filter(_ -> !heard && !ledBefore && !(view instanceof LeaseView.Theirs));
    if (soFar.isEmpty() && !isSuspecting(view) && ballot(after.role()).isEmpty()) {
      return new FailoverClock(sign, Optional.empty(), Optional.empty());
    }
    var begun =
        soFar.orElseGet(() ->
            new Attempt(
                sign,
                after.leaderContact().released(),
                machine.evidence(after, now),
                stopTook(input).filter(_ -> released),
                now,
                Optional.empty(),
                Optional.empty(),
                now,
                0,
                now));
    var next = timeBallots(timePreVote(begun, before, after, now), before, after, now);
    return leads
        ? new FailoverClock(sign, Optional.empty(), report(next, after, now))
        : new FailoverClock(sign, Optional.of(next), Optional.empty());
  }

  /** The shutdown time reported by the old leader, which may be this node. */
  private static Optional<Duration> stopTook(ElectionInput input) {
    return switch (input) {
      case ElectionInput.Received(_, ElectionMessage.Release release, _) ->
          release.stopMs().map(Duration::ofMillis);
      case ElectionInput.StepDown stepDown -> stepDown.stopTook();
      case ElectionInput.Received _,
          ElectionInput.Tick _,
          ElectionInput.Probed _,
          ElectionInput.LocalChanged _,
          ElectionInput.Propose _,
          ElectionInput.Force _,
          ElectionInput.Resign _ ->
          Optional.empty();
    };
  }

  private static boolean isSuspecting(LeaseView view) {
    return switch (view) {
      case LeaseView.Vacant(var known) -> known.isPresent();
      case LeaseView.Mine _, LeaseView.Theirs _, LeaseView.Loading _, LeaseView.Mute _ -> false;
    };
  }

  /** Times the pre-vote. A single step can both begin and end it. */
  private static Attempt timePreVote(
      Attempt it, ElectionState before, ElectionState after, Duration now) {
    var since = after.rounds() > before.rounds() ? Optional.of(now) : it.preVotingSince();
    var ended =
        since.isPresent()
            && (after.role() instanceof ElectionRole.Waiting || ballot(after.role()).isPresent());
    return new Attempt(
        it.since(),
        it.released(),
        it.evidence(),
        it.stopTook(),
        it.suspectedAt(),
        ended ? Optional.empty() : since,
        ended ? since.map(now::minus) : it.preVote(),
        it.campaignedAt(),
        it.ballots(),
        it.fencedAt());
  }

  private static Attempt timeBallots(
      Attempt it, ElectionState before, ElectionState after, Duration now) {
    var old = ballot(before.role());
    var own = ballot(after.role());
    var begins = own.isPresent() && (old.isEmpty() || it.ballots() == 0);
    var another = own.isPresent() && (begins || !own.equals(old));
    var fenced = hasMajority(after.role()) && !hasMajority(before.role());
    return new Attempt(
        it.since(),
        it.released(),
        it.evidence(),
        it.stopTook(),
        it.suspectedAt(),
        it.preVotingSince(),
        it.preVote(),
        begins ? now : it.campaignedAt(),
        another ? it.ballots() + 1 : it.ballots(),
        fenced ? now : it.fencedAt());
  }

  /** Whether a majority has promised. */
  private static boolean hasMajority(ElectionRole role) {
    return ballot(role).isPresent() && !(role instanceof ElectionRole.Preparing);
  }

  /** The ballot with which this node campaigns for leadership, or leads. */
  private static Optional<Ballot> ballot(ElectionRole role) {
    return switch (role) {
      case ElectionRole.Preparing(var ballot, ElectionRole.Purpose.Lead _, _, _, _, _, _) ->
          Optional.of(ballot);
      case ElectionRole.Accepting(var proposal, var purpose, _)
          when !(purpose instanceof ElectionRole.Purpose.Caretaker) ->
          Optional.of(proposal.value().version().ballot());
      case ElectionRole.Leading leading -> Optional.of(leading.lease().ballot());
      case ElectionRole.Preparing _,
          ElectionRole.Accepting _,
          ElectionRole.Idle _,
          ElectionRole.PreVoting _,
          ElectionRole.Waiting _ ->
          Optional.empty();
    };
  }

  /** Empty after a re-election or a bootstrap, because neither is a failover. */
  private static Optional<Failover> report(Attempt it, ElectionState after, Duration now) {
    return after
        .voter()
        .record()
        .filter(record -> record.history().size() > 1 && record.systemIdentifier().isPresent())
        .filter(record -> record.history().getLast().term() == record.term())
        .map(record -> failover(it, record, now));
  }

  private static Failover failover(Attempt it, ClusterRecord record, Duration now) {
    var entry = record.history().getLast();
    Optional<NodeId> from = Optional.of(record.history().get(record.history().size() - 2).leader());
    var phases = new TreeMap<FailoverPhase, Duration>();
    it.stopTook().ifPresent(took -> phases.put(FailoverPhase.STOPPED, took));
    phases.put(FailoverPhase.SUSPECTED, it.suspectedAt().minus(it.since()));
    it.preVote().ifPresent(canvass -> phases.put(FailoverPhase.CANVASSED, canvass));
    var waited =
        it.campaignedAt().minus(it.suspectedAt()).minus(it.preVote().orElse(Duration.ZERO));
    if (waited.isPositive()) {
      phases.put(FailoverPhase.WAITED, waited);
    }
    phases.put(FailoverPhase.FENCED, it.fencedAt().minus(it.campaignedAt()));
    phases.put(FailoverPhase.CHOSEN, now.minus(it.fencedAt()));
    return new Failover(
        record.term(),
        record.timeline(),
        from,
        entry.leader(),
        it.released(),
        entry.reason(),
        it.ballots(),
        phases,
        now,
        Failover.State.PROMOTING,
        it.evidence().map(Evidence::text));
  }
}
