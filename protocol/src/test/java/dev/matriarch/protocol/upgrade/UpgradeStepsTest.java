package dev.matriarch.protocol.upgrade;

import static dev.matriarch.protocol.explain.Members.A;
import static dev.matriarch.protocol.explain.Members.B;
import static dev.matriarch.protocol.explain.Members.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.explain.Members;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.operator.request.UpgradeRequest;
import dev.matriarch.protocol.procedure.Action;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.upgrade.UpgradeState.Step;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The member a is the primary on the upgraded data; b has linked it. */
class UpgradeStepsTest {
  private static final UpgradePlan PLAN =
      new UpgradePlan(
          7,
          ".x",
          15,
          new UpgradeRequest.Options(17, Optional.empty(), 300, false),
          A,
          List.of(B),
          Optional.of(C));

  @Test
  void anUnreadableStandbyIsAProblem() {
    assertThat(finish("reading tables on b").problems())
        .singleElement()
        .asString()
        .contains("reinit b");
  }

  @Test
  void anUnreachableStandbyIsAProblem() {
    assertThat(finish("nothing", new NodeId("gone")).problems())
        .singleElement()
        .asString()
        .contains("tables on gone: it is unreachable");
  }

  @Test
  void aPrimaryThatDoesNotArchiveIsAProblem() {
    assertThat(finish("commit and archive").problems())
        .singleElement()
        .asString()
        .contains("stanza-upgrade");
  }

  @Test
  void missingStatisticsAreOnlyANote() {
    var state = finish("statistics");
    assertThat(state.problems()).isEmpty();
    assertThat(state.notes()).singleElement().asString().contains("ANALYZE");
  }

  @Test
  void aStandbyThatCouldNotLinkItsDataIsNoHolder() {
    var plan =
        new UpgradePlan(PLAN.id(), ".x", 15, PLAN.options(), A, List.of(B, C), Optional.empty());
    var view = Members.healthy().view();
    var converted =
        new UpgradeWork.Converted(
            "8002", 1, new Position(3, new Lsn(9)), List.of(), new TreeMap<>());
    var steps = UpgradeSteps.of(UpgradeState.of(plan, Step.CONVERTING), true);
    Optional<List<NodeId>> holders = Optional.empty();

    while (holders.isEmpty()) {
      switch (steps.next(view)) {
        case Action.Proceed(var next) -> steps = next;
        case Action.Perform(UpgradeWork.Prepare(var next)) -> steps = next;
        case Action.Perform(UpgradeWork.StopPrimary(var next)) -> steps = next;
        case Action.Perform(UpgradeWork.Convert convert) -> steps = convert.next().apply(converted);
        case Action.Perform(UpgradeWork.Link link) ->
            steps = link.next().apply(new TreeMap<>(Map.of(C, "its disk is full.")));
        case Action.Perform(UpgradeWork.Announce(var upgrade, _)) ->
            holders = Optional.of(upgrade.change().holders());
        default -> throw new AssertionError(steps);
      }
    }

    assertThat(holders).contains(List.of(A, B));
  }

  /** Every action succeeds, except that of the {@code failing} activity. */
  private static UpgradeState finish(String failing) {
    return finish(failing, B);
  }

  private static UpgradeState finish(String failing, NodeId linked) {
    var view = view(linked);
    var steps = UpgradeSteps.of(UpgradeState.of(PLAN, Step.FINISHING), false);
    while (steps.isRunning()) {
      var action = steps.next(view);
      if (action instanceof Action.Wait(var obstacle, var isLimited) && isLimited) {
        steps = steps.failed(obstacle, view);
        continue;
      }
      steps =
          steps.activity().contains(failing) && !(action instanceof Action.Proceed)
              ? steps.failed("an error", view)
              : succeed(action);
    }
    assertThat(steps.state().step()).isEqualTo(Step.DONE);
    return steps.state();
  }

  private static UpgradeSteps succeed(Action<UpgradeSteps, UpgradeWork> action) {
    return switch (action) {
      case Action.Proceed(var next) -> next;
      case Action.CommitAndArchive(var next) -> next;
      case Action.Perform(UpgradeWork.StartBackup(var next)) -> next.apply(List.of());
      case Action.Perform(UpgradeWork.ReadTables(_, var next)) -> next;
      case Action.Perform(UpgradeWork.Analyze(var next)) -> next;
      case Action.Perform(UpgradeWork.CleanUp(var next)) -> next;
      default -> throw new AssertionError(action);
    };
  }

  private static NodeView view(NodeId linked) {
    var healthy = Members.healthy().view();
    var change = new RecordChange.Replace(PLAN.id(), "8002", 17, 1, List.of(A, linked));
    return new NodeView(
        "main",
        healthy.statusIfReachable(A).orElseThrow(),
        healthy.detail(),
        true,
        Duration.ZERO,
        Optional.of(A),
        Optional.empty(),
        healthy.members(),
        healthy.unreachable(),
        healthy.configured(),
        healthy.record().map(change::apply),
        Optional.empty(),
        healthy.settings(),
        Duration.ZERO,
        "",
        healthy.writePath(),
        healthy.failovers(),
        Optional.empty());
  }
}
