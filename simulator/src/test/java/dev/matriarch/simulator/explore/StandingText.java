package dev.matriarch.simulator.explore;

import dev.matriarch.protocol.election.state.ElectionRole;

/** Describes an election role for the trace. */
final class StandingText {
  private StandingText() {}

  static String of(Site site) {
    return switch (site.state().role()) {
      case ElectionRole.Idle _, ElectionRole.PreVoting _, ElectionRole.Waiting _ -> "follower";
      case ElectionRole.Preparing it -> "candidate " + it.ballot();
      case ElectionRole.Accepting it -> "winner " + it.proposal().value().version().ballot();
      case ElectionRole.Leading it ->
          "leader " + it.chosen().version() + (it.proposal().isPresent() ? ", proposing" : "");
    };
  }
}
