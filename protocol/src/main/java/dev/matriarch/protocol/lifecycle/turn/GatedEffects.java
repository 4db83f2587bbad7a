package dev.matriarch.protocol.lifecycle.turn;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.gate.Intent;
import dev.matriarch.protocol.gate.SafetyGate;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.Failures;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncSetting;
import java.time.Duration;
import java.util.Optional;

/**
 * Creates the effects that could lose a commit, if the {@link SafetyGate} allows them. No other
 * class may create them ({@code ArchitectureTest}). After a refusal the result is empty.
 */
public final class GatedEffects {
  /** The cause of the next failover, and so a metric label value. */
  public static final String NOT_PRIMARY =
      "a safety check kept the leader from becoming the primary";

  /** How long the condition outlasts the last refusal. */
  private static final Duration SHOWN_FOR = Duration.ofMinutes(10);

  private GatedEffects() {}

  public static Optional<NodeEffect> begin(NodeTurn turn, Decision decision) {
    var effect = new NodeEffect.Begin(decision);
    return switch (decision) {
      case Decision.Promote it -> pass(turn, new Intent.Promote(it.timeline()), effect);
      case Decision.StartPrimary it -> pass(turn, new Intent.StartPrimary(it.timeline()), effect);
      case Decision.Initialise _, Decision.Restore _ -> pass(turn, new Intent.Bootstrap(), effect);
      case Decision.Rewind it -> pass(turn, new Intent.Rewind(it.leader()), effect);
      case Decision.Clone it -> pass(turn, new Intent.Clone(it.leader()), effect);
      case Decision.CloneFromBackup _ -> pass(turn, new Intent.CloneFromBackup(), effect);
      case Decision.StartStandby _,
          Decision.Follow _,
          Decision.Stop _,
          Decision.RecoverCrash _,
          Decision.CompareWal _,
          Decision.Fence _,
          Decision.Fetch _,
          Decision.AssignDataId _,
          Decision.Configure _,
          Decision.Stay _,
          Decision.Identify _,
          Decision.ReleaseLease _,
          Decision.Resign _ ->
          Optional.of(effect);
    };
  }

  public static Optional<NodeEffect> swap(
      NodeTurn turn, Optional<String> directory, long generation) {
    return pass(turn, new Intent.SwapData(), new NodeEffect.SwapData(directory, generation));
  }

  public static Optional<NodeEffect> switchToUpgrade(NodeTurn turn) {
    return pass(turn, new Intent.SwitchToUpgrade(), new NodeEffect.AdoptUpgrade());
  }

  public static Optional<NodeEffect> apply(NodeTurn turn, SyncSetting setting) {
    var effect = new NodeEffect.ApplyStandbyNames(StandbyNames.of(setting, turn.member.id()));
    return pass(turn, new Intent.ApplySetting(setting), effect);
  }

  public static Optional<NodeEffect> change(NodeTurn turn, RecordChange.SetSyncSet change) {
    return pass(turn, new Intent.RecordSet(change.set()), new NodeEffect.ChangeSyncSet(change));
  }

  private static Optional<NodeEffect> pass(NodeTurn turn, Intent intent, NodeEffect effect) {
    var refusal = turn.refusal(intent);
    if (refusal.isEmpty()) {
      return Optional.of(effect);
    }
    var text = SafetyGate.REFUSED + intent.noun() + ": " + refusal.get().reason();
    if (!condition(turn.node(), turn.now).map(Condition::text).equals(Optional.of(text))) {
      turn.emit(new NodeEffect.Log(NodeEffect.Log.Level.ERROR, text));
    }
    turn.failures = turn.failures.with(new Failures.Refusal(text, turn.now.plus(SHOWN_FOR)));
    return Optional.empty();
  }

  public static Optional<Condition> condition(NodeState node, Duration now) {
    return node.failures()
        .refusal()
        .filter(it -> now.compareTo(it.shownUntil()) < 0)
        .map(it ->
            ConditionCode.OPERATION_REFUSED
                .of(it.text())
                .advise("This is a bug in the agent. Keep its log, and report the bug"));
  }
}
