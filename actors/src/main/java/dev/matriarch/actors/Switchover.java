package dev.matriarch.actors;

import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.connection.PgConnection;
import dev.matriarch.actors.postgres.os.BlockingWork;
import dev.matriarch.actors.postgres.sql.Checkpoint;
import dev.matriarch.actors.state.SwitchoverOrder;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.EarlyFollowing;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.SwitchoverPolicy;
import dev.matriarch.protocol.operator.SwitchoverView;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.EarlyFollowers;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One switchover, as the agent that carries it out sees it: a checkpoint while clients still write,
 * then the order to the supervisor, then the wait for another primary. Touched by its actor only.
 */
final class Switchover {
  private static final Logger LOG = LoggerFactory.getLogger(Switchover.class);
  private static final Duration PATIENCE_AT_LEAST = Duration.ofSeconds(20);
  private static final Duration CHECKPOINT_TIMEOUT = Duration.ofMinutes(5);

  /** After a longer one so much may be dirty again that the stop would take long. */
  private static final Duration SHORT_CHECKPOINT = Duration.ofMillis(500);

  private static final int CHECKPOINTS_MAX = 3;

  /** They go over in a few hundred milliseconds; without them it takes the clients longer. */
  private static final Duration STANDBYS_TIMEOUT = Duration.ofSeconds(2);

  private enum Stage {
    CHECKPOINT,
    /** The other standbys are to follow the successor. */
    STANDBYS,
    HAND_OVER,
    /** The leader's agent was asked, and sees to it. */
    ELSEWHERE,
    OVER
  }

  private final Operator.Surroundings with;
  private final SwitchoverRequest request;
  private final NodeId successor;
  private final Consumer<OperatorAnswer> reply;
  private final DynamicSettings dynamic;
  private final long term;
  private final Duration begunAt;
  private Stage stage;
  private Duration orderedAt;
  private boolean answered;
  private Consumer<String> calledOff = _ -> {};

  private Optional<EarlyFollowers> followers = Optional.empty();

  /** The successor has led, which is not yet to have become the primary. */
  private boolean elected;

  private Switchover(
      Operator.Surroundings with,
      SwitchoverRequest request,
      NodeId successor,
      Consumer<OperatorAnswer> reply,
      NodeView view,
      DynamicSettings dynamic,
      Duration now,
      Stage stage) {
    this.with = with;
    this.request = request;
    this.successor = successor;
    this.reply = reply;
    this.dynamic = dynamic;
    this.stage = stage;
    term = termOf(view);
    begunAt = now;
    orderedAt = now;
  }

  /** On the leader. */
  static Switchover begun(
      Operator.Surroundings with,
      SwitchoverRequest request,
      NodeId successor,
      Consumer<OperatorAnswer> reply,
      NodeView view,
      DynamicSettings dynamic,
      Duration now) {
    return new Switchover(with, request, successor, reply, view, dynamic, now, Stage.CHECKPOINT);
  }

  /** On the candidate, which was told to stand. */
  static Switchover forced(
      Operator.Surroundings with,
      SwitchoverRequest request,
      Consumer<OperatorAnswer> reply,
      NodeView view,
      DynamicSettings dynamic,
      Duration now) {
    return new Switchover(with, request, with.self(), reply, view, dynamic, now, Stage.HAND_OVER);
  }

  /** Where a store has the request for the leader, which may be an agent of another kind. */
  static Switchover elsewhere(
      Operator.Surroundings with,
      SwitchoverRequest request,
      Consumer<OperatorAnswer> reply,
      NodeView view,
      DynamicSettings dynamic,
      Duration now) {
    var successor = request.candidate().orElse(with.self());
    return new Switchover(with, request, successor, reply, view, dynamic, now, Stage.ELSEWHERE);
  }

  /** How long an operator waits for the answer. */
  static Duration patience(DynamicSettings dynamic) {
    var byLoop = dynamic.loopWait().multipliedBy(2);
    return byLoop.compareTo(PATIENCE_AT_LEAST) > 0 ? byLoop : PATIENCE_AT_LEAST;
  }

  static SwitchoverPolicy.Verdict judge(
      SwitchoverRequest request, NodeView view, DynamicSettings dynamic) {
    return SwitchoverPolicy.judge(request, policyView(view, dynamic));
  }

  private static SwitchoverView policyView(NodeView view, DynamicSettings dynamic) {
    return SwitchoverView.of(
        view, dynamic.synchronous().mode(), dynamic.maximumLagOnFailoverBytes());
  }

  boolean isOver() {
    return stage == Stage.OVER;
  }

  /** Begins the checkpoint; {@code ended} is called from another thread. */
  void checkpoint(Consumer<Boolean> ended) {
    var host = with.host();
    BlockingWork.start(
        "switchover-checkpoint",
        () -> host.isPresent() && checkpoints(host.get()),
        ended,
        e -> {
          LOG.warn("switchover: could not run a checkpoint: {}", e.toString());
          ended.accept(false);
        });
  }

  private static boolean checkpoints(PostgresHost host) throws SQLException {
    try (var connection = host.local().open(PgConnection.SHORT_JOB, CHECKPOINT_TIMEOUT)) {
      for (var count = 0; count < CHECKPOINTS_MAX; count++) {
        var began = System.nanoTime();
        switch (Checkpoint.run(connection, CHECKPOINT_TIMEOUT)) {
          case Outcome.Done(var detail) -> LOG.info("switchover: {}", detail);
          case Outcome.Failed(var reason) -> {
            LOG.warn("switchover: {}", reason);
            return false;
          }
        }
        if (System.nanoTime() - began < SHORT_CHECKPOINT.toNanos()) {
          break;
        }
      }
      return true;
    }
  }

  /**
   * The candidate may have fallen back or gone while the checkpoint ran.
   *
   * @param calledOff is called from another thread if the leader keeps its lease all the same
   */
  void checkpointed(
      boolean done, Optional<NodeView> view, Consumer<String> calledOff, Duration now) {
    if (stage != Stage.CHECKPOINT) {
      return;
    }
    if (!done || view.isEmpty()) {
      end(
          OperatorAnswer.failed(
              request.kind(), "could not run a checkpoint. See the leader's log."));
      return;
    }
    if (isRefused(view.get())) {
      return;
    }
    this.calledOff = calledOff;
    followers = EarlyFollowing.of(successor, view.get().members().values(), set(view.get()));
    stage = Stage.STANDBYS;
    orderedAt = now;
    if (followers.isPresent()) {
      order(SwitchoverOrder.Moment.SOON);
    }
    handOverOnceFollowed(view.get(), now);
  }

  private static Optional<SyncSet> set(NodeView view) {
    return view.record().flatMap(ClusterRecord::sync);
  }

  private boolean isRefused(NodeView view) {
    var same = new SwitchoverRequest(request.kind(), request.leader(), Optional.of(successor));
    if (judge(same, view, dynamic) instanceof SwitchoverPolicy.Verdict.Refuse(var answer)) {
      end(answer);
      return true;
    }
    return false;
  }

  private void order(SwitchoverOrder.Moment when) {
    var order = new SwitchoverOrder(successor, followers, when, calledOff);
    with.supervisor().tell(new Supervisor.HandOver(Optional.of(order)));
  }

  private void handOverOnceFollowed(NodeView view, Duration now) {
    var missing =
        followers.stream()
            .flatMap(it -> it.standbys().stream())
            .flatMap(it -> Stream.ofNullable(view.members().get(it)))
            .filter(it -> !it.upstream().equals(Optional.of(successor)))
            .map(MemberStatus::node)
            .toList();
    if (!missing.isEmpty() && now.minus(orderedAt).compareTo(STANDBYS_TIMEOUT) < 0) {
      return;
    }
    if (isRefused(view)) {
      callOff();
      return;
    }
    if (!missing.isEmpty()) {
      LOG.info("switchover: {} are not replicating from {} yet", missing, successor);
    }
    LOG.info("switchover: stepping down in favor of {}", successor);
    stage = Stage.HAND_OVER;
    orderedAt = now;
    order(
        missing.isEmpty() && EarlyFollowing.isClose(successor, followers, policyView(view, dynamic))
            ? SwitchoverOrder.Moment.ONCE_WRITTEN
            : SwitchoverOrder.Moment.ONCE_SENT);
  }

  /** The supervisor has kept the lease. */
  void calledOff(String why) {
    if (stage == Stage.STANDBYS || stage == Stage.HAND_OVER) {
      callOff(); // there may be a newer order than the one that this is about
      end(
          OperatorAnswer.failed(
              request.kind(), "%s; %s remains the leader".formatted(why, with.self())));
    }
  }

  void look(Optional<NodeView> seen, Duration now) {
    if (stage == Stage.STANDBYS && seen.isPresent()) {
      handOverOnceFollowed(seen.get(), now);
    } else if (stage == Stage.HAND_OVER && seen.isPresent()) {
      judgeOutcome(seen.get());
    } else if (stage == Stage.ELSEWHERE && seen.isPresent()) {
      judgeOtherPrimary(seen.get());
    }
    var patience = patience(dynamic);
    if (stage == Stage.ELSEWHERE && now.minus(begunAt).compareTo(patience) >= 0) {
      end(
          OperatorAnswer.failed(
              request.kind(), "the leader did not step down. See the leader's log."));
    } else if (stage == Stage.HAND_OVER && now.minus(orderedAt).compareTo(longest()) >= 0) {
      callOff();
      end(OperatorAnswer.failed(request.kind(), "no member was promoted in time"));
    } else if (!answered && now.minus(begunAt).compareTo(patience) >= 0) {
      answer(OperatorAnswer.unknown(request.kind().noun(), patience));
    }
  }

  private void judgeOutcome(NodeView view) {
    var leader = view.leader();
    if (leader.isEmpty() || termOf(view) == term) {
      return;
    }
    var node = leader.get();
    elected = elected || node.equals(successor);
    if (node.equals(with.self()) && !node.equals(successor)) {
      callOff();
      var why = elected ? "was elected but not promoted" : "did not win the election in time";
      end(
          OperatorAnswer.failed(
              request.kind(), "%s %s; %s is the leader again".formatted(successor, why, node)));
      return;
    }
    if (isPrimary(node, view)) {
      end(OperatorAnswer.done(request.kind(), successor, node));
    }
  }

  private void judgeOtherPrimary(NodeView view) {
    view.leader()
        .filter(it -> termOf(view) != term && isPrimary(it, view))
        .ifPresent(
            it -> end(OperatorAnswer.done(request.kind(), request.candidate().orElse(it), it)));
  }

  private static boolean isPrimary(NodeId node, NodeView view) {
    return Optional.ofNullable(view.members().get(node))
        .filter(it -> it.role() == PgRole.PRIMARY && it.state() == PgState.RUNNING)
        .filter(it -> it.timeline().equals(view.record().map(ClusterRecord::timeline)))
        .isPresent();
  }

  /** A stop that has begun cannot be taken back; given up earlier, it would be for nothing. */
  private Duration longest() {
    var stop = with.host().map(it -> it.settings().pgCtlTimeout()).orElse(Duration.ZERO);
    return patience(dynamic).plus(stop);
  }

  private void callOff() {
    with.supervisor().tell(new Supervisor.HandOver(Optional.empty()));
  }

  private void end(OperatorAnswer answer) {
    LOG.info("{}: {}", request.kind().noun(), answer.text());
    answer(answer);
    stage = Stage.OVER;
  }

  private void answer(OperatorAnswer answer) {
    if (!answered) {
      answered = true;
      reply.accept(answer);
    }
  }

  private static long termOf(NodeView view) {
    return view.record().map(ClusterRecord::term).orElse(0L);
  }
}
