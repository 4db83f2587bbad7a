package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.record.VoterState;

/**
 * What every step of the election must preserve. A step that does not is a bug in the rules. It
 * ends with an exception, so nothing of it is saved or sent.
 */
final class ElectionInvariants {
  private ElectionInvariants() {}

  static void check(ElectionState before, ElectionStep step) {
    var after = step.state();
    if (step.save().isPresent()) {
      checkSaved(before.voter(), after);
    }
    if (after.role() instanceof ElectionRole.Leading leading
        && !(before.role() instanceof ElectionRole.Leading)) {
      require(
          leading.lease().ballot().equals(after.voter().promised()),
          "a winner has promised no later ballot",
          after);
    }
    for (var effect : step.effects()) {
      if (effect instanceof ElectionEffect.Send(_, var message)) {
        checkSent(message, after);
      }
    }
  }

  private static void checkSaved(VoterState was, ElectionState after) {
    var voter = after.voter();
    require(
        !was.promised().isAbove(voter.promised()), "the promised ballot never decreases", after);
    require(
        voter.version().compareTo(was.version()) >= 0,
        "the version of the stored record never decreases",
        after);
    require(
        voter.version().equals(was.version()) || !was.promised().isAbove(voter.version().ballot()),
        "no record is stored below the promised ballot",
        after);
    require(
        was.fenced()
            || !voter.fenced()
            || after.local().hasNoData()
            || after.local().replication().fencedFor().isPresent(),
        "PostgreSQL is fenced before the fence is promised",
        after);
  }

  private static void checkSent(ElectionMessage message, ElectionState after) {
    if (message instanceof ElectionMessage.Promise promise) {
      require(
          !promise.ballot().isAbove(after.voter().promised()),
          "a promise is saved before it is sent",
          after);
    } else if (message instanceof ElectionMessage.Accepted accepted) {
      require(
          accepted.version().compareTo(after.voter().version()) <= 0,
          "a record is saved before it is acknowledged",
          after);
    }
  }

  /** The message omits the record, whose configuration may contain passwords. */
  private static void require(boolean holds, String invariant, ElectionState after) {
    if (!holds) {
      throw new IllegalStateException(
          "invariant violated on %s: %s (promised %s, stored %s)"
              .formatted(
                  after.voter().node(),
                  invariant,
                  after.voter().promised(),
                  after.voter().version()));
    }
  }
}
