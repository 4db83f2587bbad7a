package dev.matriarch.simulator.mark;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.VersionedRecord;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Detects coverage points in the steps of the election machine. */
public final class MarkReader {
  private final Marks marks;
  private final Map<NodeId, ElectionRole.Preparing> rounds = new HashMap<>();
  private final Set<NodeId> handedOverTo = new HashSet<>();
  private final Map<NodeId, VersionedRecord> ledBefore = new HashMap<>();

  public MarkReader(Marks marks) {
    this.marks = marks;
  }

  public void read(NodeId node, ElectionState before, ElectionInput input, ElectionStep step) {
    var after = step.state();
    if (after.role() instanceof ElectionRole.Preparing preparing) {
      rounds.put(node, preparing);
    }
    if (input instanceof ElectionInput.Received(_, var message, _)) {
      received(message, before, after, step);
    }
    if (input instanceof ElectionInput.StepDown(_, var successor, _, _, _, _, _)
        && before.role() instanceof ElectionRole.Leading) {
      marks.reached(Mark.RELEASED);
      successor.ifPresent(handedOverTo::add);
    }
    switch (before.role()) {
      case ElectionRole.Accepting accepting when after.role() instanceof ElectionRole.Leading now ->
          elected(node, before, accepting, now);
      case ElectionRole.Leading was when after.role() instanceof ElectionRole.Leading now ->
          changed(was, now);
      case ElectionRole.Leading was -> ended(was, input, after);
      case ElectionRole.PreVoting _ when after.role() instanceof ElectionRole.Idle ->
          marks.reached(Mark.CANVASS_FOUND_A_LEADER);
      default -> {
        // A sole voter wins within one step.
        if (after.role() instanceof ElectionRole.Leading && before.local().primaryOn().isEmpty()) {
          marks.reached(Mark.ELECTED);
        }
      }
    }
    for (var effect : step.effects()) {
      if (effect instanceof ElectionEffect.Decided(_, ElectionEffect.Verdict.Chosen _)
          && before.role() instanceof ElectionRole.Accepting) {
        marks.reached(Mark.CARETAKER_CHANGE_CHOSEN);
      }
      if (effect instanceof ElectionEffect.Send(_, ElectionMessage.Refused refused)
          && refused.retryAfterMs() > 0) {
        var silent = before.quietUntil().compareTo(input.now()) > 0;
        var granted = before.grant().until().compareTo(input.now()) > 0;
        if (granted) {
          marks.reached(Mark.REFUSED_BY_RUNNING_LEASE);
        } else if (silent) {
          marks.reached(Mark.REFUSED_BY_RESTART_SILENCE);
        }
      }
    }
  }

  private void received(
      ElectionMessage message, ElectionState before, ElectionState after, ElectionStep step) {
    switch (message) {
      case ElectionMessage.Accept(var value)
          when step.save().isPresent()
              && value.version().equals(after.voter().version())
              && value.version().ballot().isAbove(before.voter().promised()) ->
          marks.reached(Mark.ACCEPTED_WITHOUT_ITS_PREPARE);
      case ElectionMessage.Refused refused
          when before.role() instanceof ElectionRole.Preparing it
              && it.ballot().equals(refused.refused())
              && refused.retryAfterMs() == 0 ->
          marks.reached(Mark.REFUSED_BY_HIGHER_BALLOT);
      case ElectionMessage.Promise promise
          when before.role() instanceof ElectionRole.Preparing it
              && it.ballot().equals(promise.ballot())
              && promise.position().isPresent()
              && Optional.ofNullable(it.promises().get(promise.from()))
                  .filter(earlier -> earlier.position().isEmpty())
                  .isPresent() ->
          marks.reached(Mark.POSITION_TOLD_LATER);
      case ElectionMessage.Prepare(var ballot, _, _, _, _)
          when before.role() instanceof ElectionRole.Preparing it
              && !it.ballot().candidate().equals(ballot.candidate()) ->
          marks.reached(Mark.CANDIDATES_COLLIDED);
      default -> {}
    }
  }

  private void elected(
      NodeId node,
      ElectionState before,
      ElectionRole.Accepting accepting,
      ElectionRole.Leading now) {
    var record = now.chosen().record();
    var was = Optional.ofNullable(ledBefore.put(node, now.chosen()));
    if (record.outgoing().isPresent()) {
      marks.reached(Mark.WON_WHILE_VOTERS_CHANGE);
    }
    if (record.systemIdentifier().isEmpty()) {
      marks.reached(
          before.local().position().isPresent() ? Mark.FOUNDED_WITH_DATA : Mark.FOUNDED_EMPTY);
    }
    if (accepting.purpose() instanceof ElectionRole.Purpose.Inherit) {
      marks.reached(Mark.INHERITED);
    }
    if (handedOverTo.remove(node)) {
      marks.reached(Mark.SUCCESSOR_WON);
    }
    var goesOn =
        before.local().primaryOn().equals(Optional.of(record.timeline()))
            && was.filter(it -> it.record().timeline() == record.timeline()).isPresent();
    if (!goesOn && record.sync().isPresent()) {
      marks.reached(Mark.SYNCHRONOUS_WIN);
    }
    if (!goesOn) {
      marks.reached(Mark.ELECTED);
    } else if (accepting.previousLease().isPresent()) {
      marks.reached(Mark.GOES_ON_AFTER_REFUSAL);
    } else {
      marks.reached(Mark.GOES_ON_AFTER_AGENT_RESTART);
    }
  }

  private void changed(ElectionRole.Leading was, ElectionRole.Leading now) {
    var old = was.chosen().record();
    var record = now.chosen().record();
    if (record.ttlMs() > old.ttlMs()) {
      marks.reached(Mark.TTL_RAISED);
    } else if (record.ttlMs() < old.ttlMs()) {
      marks.reached(Mark.TTL_LOWERED);
    }
    if (old.outgoing().isPresent() && record.outgoing().isEmpty()) {
      marks.reached(Mark.STORE_ENFRANCHISED);
    }
  }

  private void ended(ElectionRole.Leading was, ElectionInput input, ElectionState after) {
    if (input instanceof ElectionInput.Tick(var now, _)
        && after.role() instanceof ElectionRole.Idle
        && was.lease().until().compareTo(now) <= 0) {
      marks.reached(Mark.LEASE_ENDED);
    }
  }
}
