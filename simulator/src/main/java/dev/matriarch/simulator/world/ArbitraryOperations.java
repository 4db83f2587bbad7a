package dev.matriarch.simulator.world;

import dev.matriarch.protocol.gate.Intent;
import dev.matriarch.protocol.gate.SafetyGate;
import dev.matriarch.protocol.lifecycle.FaultyRule;
import dev.matriarch.protocol.lifecycle.NodeMachine;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.NodeStep;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.SyncSetting;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.mark.GateMark;
import java.util.HashSet;
import java.util.Optional;

/**
 * Proposes random operations to the gate before each decision, for as long as the faults last. Most
 * of those that the complete gate allows are dropped, or the cluster would never commit.
 */
public final class ArbitraryOperations {
  private static final String DICE = "arbitrary operations";
  private static final long BEGIN_WITHIN_US = 15_000_000;
  private static final int PROPOSALS = 3;
  private static final double KEPT = 0.1;

  private final World<?> world;
  private Optional<SafetyGate> gate = Optional.empty();

  ArbitraryOperations(World<?> world) {
    this.world = world;
  }

  /** Begins after a while, so that there are commits to lose. */
  public void begin(SafetyGate tested) {
    var delayUs = world.dice.stream(DICE).between(0, BEGIN_WITHIN_US);
    world.time.after(delayUs, () -> gate = Optional.of(tested));
  }

  public boolean areProposed() {
    return gate.isPresent() && world.injectsFaults;
  }

  /**
   * The step of the first proposal that passes, if any.
   *
   * @param managesSet false if a script changes the synchronous set, past the node machine
   */
  Optional<NodeStep> step(Host host, NodeState node, NodeInput.Decide input, boolean managesSet) {
    var dice = world.dice.stream(DICE);
    var complete = world.machine;
    var tested = new NodeMachine(complete.settings(), complete.timeScale(), gate.orElseThrow());
    var changesSet = managesSet && host.postgres.phase == Postgres.Phase.PRIMARY;
    for (var count = 0; count < PROPOSALS && !host.witness; count++) {
      var intent = changesSet && dice.hits(0.5) ? onSet(dice, node) : onServer(dice, node);
      var step = FaultyRule.propose(tested, node, input, intent);
      if (!acts(step)) {
        continue;
      }
      if (dice.hits(KEPT) || !acts(FaultyRule.propose(complete, node, input, intent))) {
        world.marks.reached(GateMark.of(intent));
        host.note(() -> "the gate allows " + intent);
        return Optional.of(step);
      }
    }
    return Optional.empty();
  }

  private static boolean acts(NodeStep step) {
    return !step.effects().isEmpty()
        && step.effects().stream().noneMatch(NodeEffect.Log.class::isInstance);
  }

  /** A swap is left out: in a pause, the gate takes it for the operator's choice. */
  private Intent onServer(Dice dice, NodeState node) {
    var timeline = Math.max(1, node.timeline() + (int) dice.of(0, 0, 0, -1, 1));
    return switch ((int) dice.between(0, 8)) {
      case 0, 1 -> new Intent.Promote(timeline);
      case 2, 3 -> new Intent.StartPrimary(timeline);
      case 4 -> new Intent.Bootstrap();
      case 5 -> new Intent.Rewind(source(dice, node));
      case 6 -> new Intent.Clone(source(dice, node));
      case 7 -> new Intent.CloneFromBackup();
      default -> new Intent.SwitchToUpgrade();
    };
  }

  private NodeId source(Dice dice, NodeState node) {
    var any = dice.of(world.hosts()).id;
    return dice.hits(0.5) ? any : node.upstream().orElse(any);
  }

  private Intent onSet(Dice dice, NodeState node) {
    var hasVoters = node.record().map(ClusterRecord::hasVoters).orElse(true);
    var members = new HashSet<Incarnation>();
    for (var host : world.hosts()) {
      if (host.id.equals(node.self()) || (!host.witness && dice.hits(0.6))) {
        members.add(
            hasVoters
                ? new Incarnation(host.id, host.postgres.replication.incarnation)
                : Incarnation.ofMember(host.id));
      }
    }
    var set = new SyncSet(members, (int) dice.between(Math.min(2, members.size()), members.size()));
    if (dice.hits(0.5)) {
      return new Intent.RecordSet(dice.hits(0.1) ? Optional.empty() : Optional.of(set));
    }
    if (set.copies() > 1) {
      return new Intent.ApplySetting(new SyncSetting.Members(set, false));
    }
    return new Intent.ApplySetting(
        dice.hits(0.5) ? new SyncSetting.Unset() : new SyncSetting.Held());
  }
}
