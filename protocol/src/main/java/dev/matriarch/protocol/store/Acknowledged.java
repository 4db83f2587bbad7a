package dev.matriarch.protocol.store;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.store.key.SyncKey;
import dev.matriarch.protocol.store.state.PeerAnswer;
import dev.matriarch.protocol.sync.SyncMode;
import java.util.Map;
import java.util.Optional;

/**
 * Whether a node holds every commit that was acknowledged, in synchronous mode.
 *
 * <p>At most {@code quorum} members of the set lack any of them. So whoever holds as much as more
 * members than these, itself included, holds all. Positions count by their timeline first: what an
 * older one has behind the fork was never acknowledged, and the history may not tell of it yet.
 */
record Acknowledged(RaceView view, SyncKey sync) {
  /** Empty: commits wait for nobody. */
  static Optional<Acknowledged> of(RaceView view) {
    return view.memory()
        .keys()
        .sync()
        .value()
        .filter(it -> it.leader().isPresent())
        .map(it -> new Acknowledged(view, it));
  }

  /** What shows before anybody is asked; for people. */
  Optional<String> obstacle() {
    var isLeft = view.timing().mode() == SyncMode.PRIORITY && !isMember(view.self());
    return isLeft
        ? Optional.of("this member was not a synchronous standby and may be missing commits")
        : Optional.empty();
  }

  boolean isMember(NodeId node) {
    return sync.members().contains(node);
  }

  /**
   * Whether this node keeps back for {@code node} if that one has more WAL. The last leader may
   * hold more than was acknowledged; nobody waits for that.
   */
  boolean isRival(NodeId node) {
    return isMember(node) && !isLastLeader(node);
  }

  private boolean isLastLeader(NodeId node) {
    return sync.leader().equals(Optional.of(node));
  }

  /** Whether nothing is missing here, by the answers of the others. */
  boolean isWhole(Map<NodeId, PeerAnswer> answers) {
    return hasLed() || votes(answers) > sync.quorum();
  }

  /** Whether more answers would do once all that could answer have cut themselves off from WAL. */
  boolean isClose(Map<NodeId, PeerAnswer> answers) {
    return answers.keySet().stream().filter(this::isMember).count() + own() > sync.quorum();
  }

  /** Nobody was primary since: whoever is about to be says so in the set. */
  private boolean hasLed() {
    return isLastLeader(view.self())
        && view.local()
            .position()
            .filter(it -> it.timeline() == view.memory().timeline())
            .isPresent();
  }

  private long votes(Map<NodeId, PeerAnswer> answers) {
    return own()
        + answers.entrySet().stream()
            .filter(it -> !it.getKey().equals(view.self()) && isMember(it.getKey()))
            .filter(it -> counts(it.getKey(), it.getValue()))
            .count();
  }

  private int own() {
    return isMember(view.self()) ? 1 : 0;
  }

  /**
   * An agent of ours must have seen to it that nothing is confirmed any more: the last leader may
   * be there yet, without a lease. Patroni's members cannot do that.
   */
  private boolean counts(NodeId node, PeerAnswer answer) {
    var mine = view.local().position();
    var isAlien =
        Optional.ofNullable(view.memory().keys().members().get(node))
            .filter(it -> !it.ours())
            .isPresent();
    return (answer.fenced() || isAlien)
        && mine.isPresent()
        && answer.position().filter(it -> it.compareTo(mine.get()) <= 0).isPresent();
  }
}
