package dev.matriarch.simulator.election;

import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.record.PreparedUpgrade;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.protocol.upgrade.UpgradeState;
import dev.matriarch.protocol.upgrade.UpgradeSteps;
import dev.matriarch.protocol.upgrade.UpgradeWork;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.ReplacementMark;
import dev.matriarch.simulator.mutation.Mutation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Models the work of {@link UpgradeSteps}. */
final class UpgradeRun extends ProcedureRun<UpgradeSteps, UpgradeWork> {
  private static final long EVERY_US = 20_000;

  final UpgradePlan plan;
  private Optional<Wal> converted = Optional.empty();
  private List<ElectionHost> linked = List.of();
  private boolean isKeptBehind;

  UpgradeRun(ElectionHost host, Dice dice, UpgradeState state) {
    super(host, dice, UpgradeSteps.of(state, true));
    plan = state.plan();
  }

  @Override
  UpgradeSteps restarted() {
    return UpgradeSteps.of(steps.state().afterRestart(), false);
  }

  @Override
  void perform(UpgradeWork work, Call current) {
    switch (work) {
      // Members that do not replicate are no reason to refuse here, which makes harder cases.
      case UpgradeWork.Check(var next) ->
          current.done(next.apply(UpgradeState.of(plan, UpgradeState.Step.CHECKED)));
      case UpgradeWork.Prepare(var next) -> current.done(next);
      case UpgradeWork.StopPrimary(var next) -> {
        beginOutage();
        await(
            () -> node().postgres().shutDownAt().isPresent() && !host.postgres.runs(),
            current,
            next);
      }
      case UpgradeWork.Convert convert -> convert(convert, current);
      case UpgradeWork.Link link -> current.done(link.next().apply(link(link)));
      case UpgradeWork.Announce(var upgrade, var next) -> {
        Violation.require(!isKeptBehind, () -> "the member that keeps the old data lacks WAL");
        world.upgrades.announced(this, upgrade, converted.orElseThrow(), linked);
        prepare(host, upgrade);
        current.done(next);
      }
      case UpgradeWork.AwaitSwitch(var next) ->
          await(() -> host.converted.upgrade().isEmpty(), current, next);
      case UpgradeWork.AskLeader(var leader, var next) ->
          host.agent.later(
              10 * EVERY_US,
              () -> current.done(next.apply(world.upgrades.stepOf(world.host(leader)))));
      case UpgradeWork.StartBackup(var next) -> current.done(next.apply(List.of()));
      case UpgradeWork.ReadTables(var standby, var next) -> {
        if (world.host(standby).postgres.runs()) {
          current.done(next);
        } else {
          current.fail("PostgreSQL is not running");
        }
      }
      case UpgradeWork.Analyze(var next) ->
          host.agent.later(dice.between(0, 1_000_000), () -> current.done(next));
      case UpgradeWork.CleanUp(var next) -> current.done(next);
      case UpgradeWork.Cancel(var reason, var next) -> {
        host.agent.supervisor().later(0, now -> new NodeInput.OutageCanceled(now, reason));
        current.done(next);
      }
    }
  }

  private void beginOutage() {
    var limit = Duration.ofSeconds(plan.options().maxOutageSeconds());
    host.agent
        .supervisor()
        .ask(
            (now, id) -> new NodeInput.OutageAsked(now, id, limit),
            answer -> {
              if (answer.result() != OperatorAnswer.Result.DONE) {
                world.marks.reached(ReplacementMark.UPGRADE_ABORTED);
                // The conversion does not notice at once.
                host.agent.later(dice.between(0, 1_000_000), () -> abort(answer.text()));
              }
            });
  }

  private void convert(UpgradeWork.Convert work, Call current) {
    converted = host.postgres.wal.filter(_ -> !host.postgres.runs());
    if (converted.isEmpty()) {
      current.fail("PostgreSQL did not shut down cleanly");
      return;
    }
    var checkpoint = host.postgres.checkpoint();
    host.agent.later(
        dice.between(10_000, 1_000_000),
        () -> {
          var identifier = "upgraded@" + plan.id();
          var upgrade =
              new PreparedUpgrade(
                  new RecordChange.Replace(plan.id(), identifier, plan.to(), 1, List.of()),
                  checkpoint);
          var behind = failures(work.standbys(), it -> !hasReplayed(it, upgrade));
          isKeptBehind = plan.kept().filter(it -> behind.containsKey(it)).isPresent();
          current.done(
              work.next()
                  .apply(new UpgradeWork.Converted(identifier, 1, checkpoint, List.of(), behind)));
        });
  }

  private SortedMap<NodeId, String> link(UpgradeWork.Link work) {
    linked =
        work.standbys().stream()
            .map(world::host)
            .filter(it ->
                hasReplayed(it, work.upgrade())
                    && it.converted.upgrade().isEmpty()
                    && dice.hits(0.8))
            .toList();
    for (var standby : linked) {
      prepare(standby, work.upgrade());
      world.upgrades.start(standby, UpgradeState.of(plan, UpgradeState.Step.SWITCHING));
    }
    return failures(
        work.standbys(),
        it -> !linked.contains(it) && world.mutation != Mutation.UPGRADED_WITHOUT_STANDBYS);
  }

  private SortedMap<NodeId, String> failures(
      List<NodeId> standbys, Predicate<ElectionHost> hasFailed) {
    var failures = new TreeMap<NodeId, String>();
    standbys.stream()
        .map(world::host)
        .filter(hasFailed)
        .forEach(it -> failures.put(it.id, "it is not ready."));
    return failures;
  }

  private static boolean hasReplayed(ElectionHost standby, PreparedUpgrade upgrade) {
    return standby.agent.isUp() && standby.converted.fits(upgrade);
  }

  private void prepare(ElectionHost holder, PreparedUpgrade upgrade) {
    holder.tag("nofailover", false); // the command requires holders that can lead
    holder.converted.prepare(upgrade, converted.orElseThrow());
    holder.agent.supervisor().later(0, now -> new NodeInput.UpgradePrepared(now, upgrade));
  }

  private void await(BooleanSupplier isOver, Call current, UpgradeSteps next) {
    if (isOver.getAsBoolean()) {
      current.done(next);
    } else if (current.isOpen()) {
      host.agent.later(EVERY_US, () -> await(isOver, current, next));
    }
  }
}
