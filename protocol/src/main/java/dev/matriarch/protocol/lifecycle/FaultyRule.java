package dev.matriarch.protocol.lifecycle;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.gate.Intent;
import dev.matriarch.protocol.lifecycle.operation.OperationRules;
import dev.matriarch.protocol.lifecycle.procedure.UpgradedDataRules;
import dev.matriarch.protocol.lifecycle.server.PromotionRules;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.NodeStep;
import dev.matriarch.protocol.lifecycle.sync.SyncRules;
import dev.matriarch.protocol.lifecycle.turn.GatedEffects;
import dev.matriarch.protocol.node.state.Decision;
import java.util.Optional;

/**
 * Proposes an operation as a faulty rule of the node machine would, with nothing but the gate to
 * stop it. Only the simulator and tests use it.
 */
public final class FaultyRule {
  private static final String BECAUSE = "a faulty rule proposed it";

  private FaultyRule() {}

  /** The step in which {@code intent} takes the place of the machine's own decision. */
  public static NodeStep propose(
      NodeMachine machine, NodeState state, NodeInput.Decide input, Intent intent) {
    var turn = machine.turn(state, input.now());
    turn.readings = input.readings();
    PromotionRules.advance(turn);
    SyncRules.read(turn);
    switch (intent) {
      case Intent.Promote(var timeline) ->
          OperationRules.begin(turn, new Decision.Promote(timeline - 1, timeline, BECAUSE));
      case Intent.StartPrimary(var timeline) ->
          OperationRules.begin(turn, new Decision.StartPrimary(timeline, BECAUSE));
      case Intent.Bootstrap() -> OperationRules.begin(turn, new Decision.Initialise(BECAUSE));
      case Intent.Rewind(var source) ->
          OperationRules.begin(turn, new Decision.Rewind(source, BECAUSE));
      case Intent.Clone(var source) ->
          OperationRules.begin(turn, new Decision.Clone(source, BECAUSE));
      case Intent.CloneFromBackup() ->
          OperationRules.begin(turn, new Decision.CloneFromBackup(BECAUSE));
      case Intent.SwapData() -> GatedEffects.swap(turn, Optional.empty(), 1).ifPresent(turn::emit);
      case Intent.SwitchToUpgrade() ->
          turn.upgrade.pending().ifPresent(it -> UpgradedDataRules.adopt(turn, it));
      case Intent.ApplySetting(var setting) -> {
        if (!turn.sync.pace().working()) {
          SyncRules.apply(turn, setting);
        }
      }
      case Intent.RecordSet(var set) -> {
        if (state.lease() instanceof LeaseView.Mine lease) {
          SyncRules.propose(turn, lease, set);
        }
      }
    }
    return turn.result();
  }
}
