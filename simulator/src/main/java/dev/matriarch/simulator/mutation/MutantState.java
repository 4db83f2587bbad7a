package dev.matriarch.simulator.mutation;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.election.state.Grant;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.election.state.Suspicion;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.VersionedRecord;
import dev.matriarch.protocol.record.VoterState;
import java.time.Duration;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Copies election states and steps with one part replaced. */
public final class MutantState {
  private MutantState() {}

  static ElectionState with(ElectionState state, Grant grant, Duration silentUntil) {
    return new ElectionState(
        state.voter(),
        grant,
        silentUntil,
        state.local(),
        state.leaderContact(),
        state.suspicion(),
        state.fencing(),
        state.unfencedTerm(),
        state.highestTerm(),
        state.rounds(),
        state.role(),
        state.address(),
        state.latency(),
        state.lateRound());
  }

  public static ElectionState with(ElectionState state, VoterState voter, ElectionRole role) {
    return new ElectionState(
        voter,
        state.grant(),
        state.quietUntil(),
        state.local(),
        state.leaderContact(),
        state.suspicion(),
        state.fencing(),
        state.unfencedTerm(),
        state.highestTerm(),
        state.rounds(),
        role,
        state.address(),
        state.latency(),
        state.lateRound());
  }

  static ElectionState with(ElectionState state, LocalPostgres local, long unfencedTerm) {
    return new ElectionState(
        state.voter(),
        state.grant(),
        state.quietUntil(),
        local,
        state.leaderContact(),
        state.suspicion(),
        state.fencing(),
        unfencedTerm,
        state.highestTerm(),
        state.rounds(),
        state.role(),
        state.address(),
        state.latency(),
        state.lateRound());
  }

  static ElectionState with(ElectionState state, Suspicion suspicion) {
    return new ElectionState(
        state.voter(),
        state.grant(),
        state.quietUntil(),
        state.local(),
        state.leaderContact(),
        suspicion,
        state.fencing(),
        state.unfencedTerm(),
        state.highestTerm(),
        state.rounds(),
        state.role(),
        state.address(),
        state.latency(),
        state.lateRound());
  }

  static ElectionState promised(ElectionState state, Ballot ballot) {
    return with(state, state.voter().promising(ballot), state.role());
  }

  static ElectionStep with(ElectionStep step, ElectionState state) {
    return new ElectionStep(state, step.save(), step.effects());
  }

  static ElectionStep promised(ElectionStep step, Ballot ballot) {
    return new ElectionStep(
        promised(step.state(), ballot),
        step.save().map(it -> it.promising(ballot)),
        step.effects());
  }

  static ElectionRole.Leading leading(
      ElectionRole.Leading was, VersionedRecord chosen, ElectionRole.Lease lease) {
    return new ElectionRole.Leading(
        chosen,
        lease,
        was.heartbeats(),
        was.nextNumber(),
        was.nextHeartbeatAt(),
        was.unanswered(),
        was.proposal(),
        was.queue());
  }

  /** Applies {@code change} to every record in the result of a step. */
  static ElectionStep mapped(ElectionStep step, UnaryOperator<VersionedRecord> change) {
    var state = step.state();
    var role =
        switch (state.role()) {
          case ElectionRole.Accepting(var proposal, var purpose, var previousLease) ->
              new ElectionRole.Accepting(mapped(proposal, change), purpose, previousLease);
          case ElectionRole.Leading it -> mapped(it, change);
          case ElectionRole.Idle _,
              ElectionRole.PreVoting _,
              ElectionRole.Waiting _,
              ElectionRole.Preparing _ ->
              state.role();
        };
    var effects = step.effects().stream().map(it -> mapped(it, change)).toList();
    return new ElectionStep(
        with(state, mapped(state.voter(), change), role),
        step.save().map(it -> mapped(it, change)),
        effects);
  }

  private static ElectionEffect mapped(
      ElectionEffect effect, UnaryOperator<VersionedRecord> change) {
    return switch (effect) {
      case ElectionEffect.Send(var to, ElectionMessage.Accept(var value)) ->
          new ElectionEffect.Send(to, new ElectionMessage.Accept(change.apply(value)));
      case ElectionEffect.Send(var to, ElectionMessage.Inherit(var value)) ->
          new ElectionEffect.Send(to, new ElectionMessage.Inherit(change.apply(value)));
      case ElectionEffect.Send _, ElectionEffect.Decided _ -> effect;
    };
  }

  private static ElectionRole.Leading mapped(
      ElectionRole.Leading it, UnaryOperator<VersionedRecord> change) {
    return new ElectionRole.Leading(
        change.apply(it.chosen()),
        it.lease(),
        it.heartbeats(),
        it.nextNumber(),
        it.nextHeartbeatAt(),
        it.unanswered(),
        it.proposal().map(proposal -> mapped(proposal, change)),
        it.queue());
  }

  private static ElectionRole.Proposal mapped(
      ElectionRole.Proposal proposal, UnaryOperator<VersionedRecord> change) {
    return new ElectionRole.Proposal(
        proposal.request(),
        change.apply(proposal.value()),
        proposal.storedBy(),
        proposal.sentAt(),
        proposal.sendAgainAt());
  }

  private static VoterState mapped(VoterState voter, UnaryOperator<VersionedRecord> change) {
    var accepted = voter.accepted().map(change);
    return accepted.equals(voter.accepted())
        ? voter
        : new VoterState(
            voter.node(),
            voter.store(),
            voter.promised(),
            accepted,
            voter.longestTtlMs(),
            voter.incarnation(),
            voter.reported(),
            voter.fenced(),
            voter.predecessor());
  }

  static Optional<ElectionRole.Leading> leading(ElectionState state) {
    return state.role() instanceof ElectionRole.Leading it ? Optional.of(it) : Optional.empty();
  }
}
