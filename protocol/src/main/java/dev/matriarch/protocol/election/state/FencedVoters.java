package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.Incarnation;
import java.util.HashMap;
import java.util.Map;

/**
 * The exact positions that voters have promised for this node's newest ballot, including promises
 * that arrived after the win. The election does not depend on them; the winner uses them to choose
 * its synchronous standbys.
 */
public record FencedVoters(Ballot ballot, Map<Incarnation, Position> positions) {
  public static final FencedVoters NONE = new FencedVoters(Ballot.NONE, Map.of());

  public FencedVoters seen(ElectionInput input) {
    if (!(input instanceof ElectionInput.Received(_, ElectionMessage.Promise promise, _))
        || !promise.exact()
        || promise.position().isEmpty()
        || ballot.isAbove(promise.ballot())) {
      return this;
    }
    var all = new HashMap<>(promise.ballot().equals(ballot) ? positions : NONE.positions);
    all.merge(
        promise.incarnation(),
        promise.position().get(),
        (one, other) -> one.compareTo(other) > 0 ? one : other);
    return new FencedVoters(promise.ballot(), Map.copyOf(all));
  }
}
