package dev.matriarch.simulator.explore;

import dev.matriarch.protocol.election.ElectionMachine;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.VersionedRecord;
import dev.matriarch.protocol.record.VoterState;
import java.util.Optional;

/** Injects a {@link Flaw} by changing the inputs or outputs of the election machine. */
final class Flawed {
  private final Flaw flaw;

  Flawed(Flaw flaw) {
    this.flaw = flaw;
  }

  ElectionStep step(ElectionMachine machine, ElectionState state, ElectionInput input) {
    return switch (flaw) {
      case PROMISE_NOT_SAVED -> {
        var step = machine.step(state, input);
        var kept = step.state().voter().accepted().equals(state.voter().accepted());
        yield kept ? new ElectionStep(step.state(), Optional.empty(), step.effects()) : step;
      }
      case ACCEPTS_AN_OLDER_BALLOT -> acceptsOlder(machine, state, input);
      case OWN_RECORD_ADOPTED, MISSING_POSITION_COUNTS, INCARNATION_IGNORED ->
          machine.step(state, heard(state, input));
      case JOINT_QUORUM_IGNORED -> withoutOutgoing(machine.step(state, input));
      case NONE,
          STREAM_NOT_STOPPED,
          PRIMARY_NOT_STOPPED,
          SETTING_BEFORE_RECORD,
          RECORD_BEFORE_SETTING,
          CATCH_UP_SKIPPED,
          PROMOTED_BEFORE_ITS_SETTING,
          LOST_STORE_KEEPS_ITS_DATA,
          FOLLOWED_BEFORE_NUMBERED,
          FETCHED_UNDER_A_NEWER_PROMISE ->
          machine.step(state, input);
    };
  }

  private ElectionInput heard(ElectionState state, ElectionInput input) {
    if (!(input
        instanceof ElectionInput.Received(var now, ElectionMessage.Promise it, var jitter))) {
      return input;
    }
    var own = flaw == Flaw.OWN_RECORD_ADOPTED;
    var position =
        flaw == Flaw.MISSING_POSITION_COUNTS
            ? it.position().or(() -> Optional.of(new Position(1, Lsn.ZERO)))
            : it.position();
    var incarnation =
        flaw == Flaw.INCARNATION_IGNORED
            ? new Incarnation(it.from(), Scene.FIRST)
            : it.incarnation();
    var promise =
        new ElectionMessage.Promise(
            it.from(),
            it.store(),
            it.ballot(),
            incarnation,
            own ? state.voter().accepted() : it.accepted(),
            position,
            it.able(),
            it.fenced(),
            it.forgetful(),
            it.unmeasured());
    return new ElectionInput.Received(now, promise, jitter);
  }

  private static ElectionStep acceptsOlder(
      ElectionMachine machine, ElectionState state, ElectionInput input) {
    if (!(input instanceof ElectionInput.Received(_, ElectionMessage.Accept(var value), _))
        || !state.voter().promised().isAbove(value.version().ballot())) {
      return machine.step(state, input);
    }
    var forgetful = state.voter().promising(value.version().ballot());
    return machine.step(Normal.with(state, forgetful, state.role()), input);
  }

  private static ElectionStep withoutOutgoing(ElectionStep step) {
    var state = step.state();
    var role =
        state.role() instanceof ElectionRole.Leading it
            ? new ElectionRole.Leading(
                it.chosen(),
                it.lease(),
                it.heartbeats(),
                it.nextNumber(),
                it.nextHeartbeatAt(),
                it.unanswered(),
                it.proposal().map(Flawed::withoutOutgoing),
                it.queue())
            : state.role();
    var effects =
        step.effects().stream()
            .map(it ->
                it instanceof ElectionEffect.Send(var to, ElectionMessage.Accept(var value))
                    ? new ElectionEffect.Send(
                        to, new ElectionMessage.Accept(withoutOutgoing(value)))
                    : it)
            .toList();
    return new ElectionStep(
        Normal.with(state, withoutOutgoing(state.voter()), role),
        step.save().map(Flawed::withoutOutgoing),
        effects);
  }

  private static ElectionRole.Proposal withoutOutgoing(ElectionRole.Proposal it) {
    return new ElectionRole.Proposal(
        it.request(), withoutOutgoing(it.value()), it.storedBy(), it.sentAt(), it.sendAgainAt());
  }

  private static VoterState withoutOutgoing(VoterState voter) {
    return voter.record().filter(it -> it.outgoing().isPresent()).isPresent()
        ? voter.accepting(withoutOutgoing(voter.accepted().orElseThrow()))
        : voter;
  }

  private static VersionedRecord withoutOutgoing(VersionedRecord it) {
    return new VersionedRecord(
        it.version(), it.record().withVoters(it.record().voters(), Optional.empty()));
  }
}
