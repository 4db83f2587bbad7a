package dev.matriarch.simulator.explore;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Ballot;
import java.util.Optional;
import java.util.stream.Stream;

/** A message in flight. */
record Mail(NodeId to, ElectionMessage message) {

  /**
   * Whether delivery can no longer have an effect, except on the highest term seen, which only
   * raises the next ballot.
   *
   * @param reuses whether a node may restart and reuse a ballot that it had not promised itself
   * @param forgets whether the receiver's voter state file may be replaced
   */
  boolean isDead(Site sender, Site receiver, boolean reuses, boolean forgets) {
    return switch (message) {
      case ElectionMessage.Promise it ->
          !isPreparing(receiver, it.ballot()) && !mayPrepare(receiver, it.ballot(), reuses);
      case ElectionMessage.Refused it ->
          !receiver.ballot().equals(Optional.of(it.refused()))
              && !mayPrepare(receiver, it.refused(), reuses);
      case ElectionMessage.Accepted it -> !isAwaited(receiver, it);
      case ElectionMessage.Accept(var value) -> {
        var voter = receiver.state().voter();
        var overtaken = voter.promised().isAbove(value.version().ballot());
        yield !forgets
            && (overtaken
                ? !sender.ballot().equals(Optional.of(value.version().ballot()))
                : value.version().compareTo(voter.version()) < 0);
      }
      case ElectionMessage.Prepare it -> {
        var refused = it.ballot().term() <= receiver.state().voter().promised().term();
        yield refused
            && !forgets
            && !sender.ballot().equals(Optional.of(it.ballot()))
            && !mayPrepare(sender, it.ballot(), reuses);
      }
      case ElectionMessage.Beat _,
          ElectionMessage.Granted _,
          ElectionMessage.PreVote _,
          ElectionMessage.Opinion _,
          ElectionMessage.Inherit _,
          ElectionMessage.Release _,
          ElectionMessage.Yield _ ->
          true;
    };
  }

  private static boolean isPreparing(Site site, Ballot ballot) {
    return site.state().role() instanceof ElectionRole.Preparing it && it.ballot().equals(ballot);
  }

  private static boolean mayPrepare(Site site, Ballot ballot, boolean reuses) {
    return reuses
        && Stream.concat(Stream.of(site.disk()), site.lost().stream())
            .anyMatch(
                it -> it.store().equals(ballot.store()) && it.promised().term() < ballot.term());
  }

  private static boolean isAwaited(Site site, ElectionMessage.Accepted accepted) {
    return switch (site.state().role()) {
      case ElectionRole.Accepting it -> it.proposal().value().version().equals(accepted.version());
      case ElectionRole.Leading it ->
          it.proposal().filter(p -> p.value().version().equals(accepted.version())).isPresent();
      case ElectionRole.Idle _,
          ElectionRole.PreVoting _,
          ElectionRole.Waiting _,
          ElectionRole.Preparing _ ->
          false;
    };
  }

  @Override
  public String toString() {
    return switch (message) {
      case ElectionMessage.Prepare it -> "Prepare " + it.ballot();
      case ElectionMessage.Promise it ->
          "Promise %s of %s at %s"
              .formatted(
                  it.ballot(),
                  it.from(),
                  it.position().map(Object::toString).orElse("no position"));
      case ElectionMessage.Refused it -> "Refused %s of %s".formatted(it.refused(), it.from());
      case ElectionMessage.Accept(var value) -> "Accept " + value.version();
      case ElectionMessage.Accepted it -> "Accepted %s of %s".formatted(it.version(), it.from());
      case ElectionMessage.Beat _,
          ElectionMessage.Granted _,
          ElectionMessage.PreVote _,
          ElectionMessage.Opinion _,
          ElectionMessage.Inherit _,
          ElectionMessage.Release _,
          ElectionMessage.Yield _ ->
          message.toString();
    };
  }
}
