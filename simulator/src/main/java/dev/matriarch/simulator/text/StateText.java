package dev.matriarch.simulator.text;

import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;

/** A node's state in one short line. */
public final class StateText {
  private StateText() {}

  public static String of(ElectionState state) {
    var voter = state.voter();
    return "%s | promised %s stored %s%s | grant %s until %s ms | primary %s at %s"
        .formatted(
            standing(state.role()),
            voter.promised(),
            voter.version(),
            voter
                .record()
                .map(it -> " (leader %s tl %d)".formatted(it.leader(), it.timeline()))
                .orElse(""),
            state.grant().holder(),
            state.grant().until().toMillis(),
            state.local().primaryOn(),
            state.local().position());
  }

  private static String standing(ElectionRole role) {
    return switch (role) {
      case ElectionRole.Idle(var tryAfter) -> "idle until " + tryAfter.toMillis() + " ms";
      case ElectionRole.PreVoting it -> "canvassing " + it.replies().keySet();
      case ElectionRole.Waiting(var until, _) -> "waiting until " + until.toMillis() + " ms";
      case ElectionRole.Preparing it ->
          "preparing %s, promised by %s".formatted(it.ballot(), it.promises().keySet());
      case ElectionRole.Accepting it ->
          "accepting %s, stored by %s"
              .formatted(it.proposal().value().version(), it.proposal().storedBy());
      case ElectionRole.Leading it ->
          "leading %s until %d ms%s"
              .formatted(
                  it.chosen().version(),
                  it.lease().until().toMillis(),
                  it.proposal().map(p -> ", proposing " + p.value().version()).orElse(""));
    };
  }
}
