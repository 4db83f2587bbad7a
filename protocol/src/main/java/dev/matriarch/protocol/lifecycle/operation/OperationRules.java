package dev.matriarch.protocol.lifecycle.operation;

import dev.matriarch.protocol.lifecycle.report.ElectionReport;
import dev.matriarch.protocol.lifecycle.standby.StallRules;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.request.SwitchoverOrder;
import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import dev.matriarch.protocol.lifecycle.state.server.WalFence;
import dev.matriarch.protocol.lifecycle.stop.PlannedStopRules;
import dev.matriarch.protocol.lifecycle.turn.GatedEffects;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.node.SourceRules;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.WritePathVerdict;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.status.server.Rebuilding;
import java.time.Duration;
import java.util.Optional;

/** Begins and cancels operations on PostgreSQL. */
public final class OperationRules {
  private OperationRules() {}

  /** Returns false if the gate has refused the operation. */
  public static boolean begin(NodeTurn turn, Decision decision) {
    if (decision instanceof Decision.Stop stop && !turn.work.isIdle()) {
      // The operation may be starting PostgreSQL, so the stop does not wait for its end.
      if (cancel(turn)) {
        turn.emit(new NodeEffect.StopNow(stop.immediate()));
      }
    } else if (decision instanceof Decision.Stop stop) {
      var effect = new NodeEffect.BeginStop(stopMode(turn, stop));
      PlannedStopRules.shutdownBegins(turn);
      begin(turn, decision, effect);
    } else if (decision.operation().isPresent()) {
      var effect = GatedEffects.begin(turn, decision);
      effect.ifPresent(it -> begin(turn, decision, it));
      return effect.isPresent();
    }
    return true;
  }

  private static void begin(NodeTurn turn, Decision decision, NodeEffect effect) {
    turn.walFence = turn.walFence.begun(decision);
    if (!turn.walFence.isClosed()) {
      turn.postgres = turn.postgres.with(turn.postgres.data().unfenced());
    }
    turn.work = turn.work.begun(decision, rebuilding(turn.node(), decision, turn.now), turn.now);
    turn.tasks = turn.tasks.begun(decision.operation().orElseThrow(), turn.now);
    if (decision instanceof Decision.Follow(var upstream, _, _)) {
      turn.retries = turn.retries.following(upstream);
    }
    // The election relies on hearing of an operation before it begins.
    ElectionReport.send(turn);
    turn.emit(effect);
  }

  private static StopMode stopMode(NodeTurn turn, Decision.Stop stop) {
    if (stop.immediate()) {
      return StopMode.IMMEDIATE;
    }
    return turn.handover
        .flatMap(SwitchoverOrder::stop)
        .orElseGet(() ->
            switch (turn.writes.verdict()) {
              case WritePathVerdict.StepDown _ -> StopMode.FAILING;
              case WritePathVerdict.Restart _ -> StopMode.DRAINING;
              case WritePathVerdict.Fine _,
                  WritePathVerdict.AwaitDiskCheck _,
                  WritePathVerdict.RemainLeader _ ->
                  isPlannedOnPrimary(turn) ? StopMode.DRAINING : StopMode.FAST;
            });
  }

  /**
   * Whether the leader stops its primary for a requested stop or restart. The stop for an upgrade
   * or a demotion does not count, because standbys need all WAL after it.
   */
  private static boolean isPlannedOnPrimary(NodeTurn turn) {
    return turn.node().holdsLease()
        && turn.instance() instanceof Instance.Primary
        && (turn.stop.asked() || turn.tasks.asked().equals(Optional.of(NodeTask.RESTART)));
  }

  private static Optional<Rebuilding> rebuilding(NodeState node, Decision decision, Duration now) {
    var why =
        node.rejoining()
            .obstacle()
            .or(() -> StallRules.damage(node, now))
            .orElse(decision.because());
    return switch (decision) {
      case Decision.Clone(var leader, var ofLeader, _, _) -> {
        var source =
            SourceRules.cloneSource(
                    node.self(),
                    node.readings().tags().site(),
                    node.timeline(),
                    node.members().all().values())
                .filter(it -> !ofLeader && node.members().addressOf(it).isPresent())
                .orElse(leader);
        yield Optional.of(new Rebuilding(false, source, why, Rebuilding.Amount.UNKNOWN));
      }
      case Decision.Rewind(var leader, _) ->
          Optional.of(new Rebuilding(true, leader, why, Rebuilding.Amount.UNKNOWN));
      default -> Optional.empty();
    };
  }

  /**
   * Cancels the running operation, and returns whether it did. It is canceled only once, because a
   * second interrupt would hit its cleanup.
   */
  public static boolean cancel(NodeTurn turn) {
    if (turn.work.isIdle() || turn.work.canceled()) {
      return false;
    }
    turn.work = turn.work.cancel();
    turn.emit(new NodeEffect.Cancel());
    return true;
  }

  public static void asked(NodeTurn turn, NodeTask task) {
    turn.tasks = turn.tasks.ask(task);
    if (task.rebuilds()) {
      turn.retries = turn.retries.allowCopy();
      cancel(turn);
    }
  }

  public static void aboutToFollow(NodeTurn turn) {
    var allowed = turn.walFence.gate() != WalFence.Gate.CLOSED;
    if (allowed) {
      turn.walFence = turn.walFence.with(WalFence.Gate.PASSED);
    }
    turn.emit(new NodeEffect.MayFollow(allowed));
  }
}
