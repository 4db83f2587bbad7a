package dev.matriarch.actors;

import dev.matriarch.actors.state.NodeState;
import dev.matriarch.actors.state.SwitchoverOrder;
import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.status.DisplayText;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** How this node's lease is let go, and how a hand-over is called off before. */
final class LeaseRelease {
  private static final Logger LOG = LoggerFactory.getLogger(LeaseRelease.class);

  /** After that the election has not heard it, or could not. */
  private static final Duration AT_MOST = Duration.ofSeconds(2);

  /**
   * A stopped PostgreSQL is fenced, and the others can do without what it holds: to judge, rewind
   * or start it would only take time from them, if they share a processor or a disk. Well before it
   * may stand itself it is started all the same.
   */
  private static final Duration SUCCESSOR_FIRST = Duration.ofMillis(400);

  private static final List<Operation> WAY_BACK =
      List.of(Operation.JUDGE, Operation.REWIND, Operation.START_STANDBY);

  private final NodeState knowledge;
  private final ActorRef<Election.Command> election;
  private final StatusPublisher pictures;
  private Optional<Duration> since = Optional.empty();

  /** When the stop of PostgreSQL began, if that was the last that was done to it. */
  private Optional<Duration> stopBegan = Optional.empty();

  LeaseRelease(NodeState knowledge, ActorRef<Election.Command> election, StatusPublisher pictures) {
    this.knowledge = knowledge;
    this.election = election;
    this.pictures = pictures;
  }

  /** Until the election has let the lease go nothing is begun that the release would overtake. */
  boolean isUnderWay(Duration now) {
    return knowledge.election().lease() instanceof LeaseView.Mine
        && since.filter(it -> now.minus(it).compareTo(AT_MOST) < 0).isPresent();
  }

  /** An operation on PostgreSQL begins. */
  void begins(Operation operation, Duration now) {
    stopBegan = Optional.of(stopBegan.orElse(now)).filter(_ -> operation == Operation.STOP);
  }

  /** Another leads, or nobody. */
  void over() {
    since = Optional.empty();
  }

  void giveUp(Decision.GiveUp decision, Duration now) {
    since = Optional.of(now);
    var sick = restIfSick(knowledge, now);
    if (decision.successor().isPresent()) {
      WAY_BACK.forEach(it -> knowledge.putsOff(it, now.plus(SUCCESSOR_FIRST)));
    }
    pictures.local(knowledge, now);
    election.tell(
        new Election.GiveUp(
            decision.successor(),
            knowledge.postgres().shutDownAt(),
            sick.map(DisplayText::stored),
            Optional.of(occasion(decision)),
            stopBegan.map(now::minus)));
  }

  /** Who does not commit does not stand again soon; returns why, if that is so. */
  static Optional<String> restIfSick(NodeState knowledge, Duration now) {
    var sick = knowledge.writes().verdict().reasonToLeave();
    sick.ifPresent(_ -> knowledge.rests(now));
    return sick;
  }

  private String occasion(Decision.GiveUp decision) {
    return knowledge.tasks().handover().filter(SwitchoverOrder::isDue).isPresent()
        ? Departure.REQUESTED
        : decision.because();
  }

  void resign(Duration now) {
    since = Optional.of(now);
    knowledge.rests(now);
    pictures.local(knowledge, now);
    election.tell(new Election.Resign());
  }

  /** Nothing that goes wrong before the lease is released shall cost more than an interruption. */
  void callOffHandOver(Duration now) {
    if (isUnderWay(now)) {
      return;
    }
    var order = knowledge.tasks().handover();
    order
        .flatMap(it -> it.obstacle(knowledge, now))
        .ifPresent(why -> {
          LOG.warn("switchover canceled: {}", why);
          knowledge.handsOver(Optional.empty());
          order.get().calledOff().accept(why);
        });
  }
}
