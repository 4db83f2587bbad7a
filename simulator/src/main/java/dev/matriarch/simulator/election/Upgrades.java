package dev.matriarch.simulator.election;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.operator.request.UpgradeRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.PreparedUpgrade;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.protocol.upgrade.UpgradePolicy;
import dev.matriarch.protocol.upgrade.UpgradeState;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.ReplacementMark;
import dev.matriarch.simulator.world.Host;
import dev.matriarch.simulator.world.Postgres;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Runs {@code matriarch upgrade} again and again in the middle of the faults, with a crash of its
 * own around the proposal. The steps, the node machine and the election make all decisions; nobody
 * repairs an upgrade by hand.
 */
final class Upgrades {
  private static final long SETTLED_WITHIN_US = 5_000_000;
  private static final long DRILL_US = 20_000_000;
  private static final Duration LIMIT = Duration.ofSeconds(3);

  private static final int VERSION = 99;
  private static final Optional<String> KEEP_NONE = Optional.of(UpgradeRequest.Options.KEEP_NONE);

  /** An upgrade that may have been proposed, and the end of the WAL that it has converted. */
  private record Proposal(
      UpgradePlan plan, RecordChange.Replace change, Wal converted, int copies) {}

  private final ElectionWorld world;
  private final List<Proposal> proposals = new ArrayList<>();

  /** The newest WAL that a primary has written, by system identifier. */
  private final Map<String, Position> written = new HashMap<>();

  final Reverts reverts;
  private final Finishes finishes;

  /** The newest upgrade of each member. */
  private final SortedMap<NodeId, UpgradeRun> runs = new TreeMap<>();

  /** The upgrade that the operator wants to revert. */
  private Optional<RecordChange.Replace> regretted = Optional.empty();

  private boolean isDrilling;
  private boolean isUsed;
  private Dice dice = new Dice(0);

  Upgrades(ElectionWorld world) {
    this.world = world;
    reverts = new Reverts(world);
    finishes = new Finishes(world, ReplacementMark.UPGRADE_FINISHED);
  }

  /** Whether the run of this seed has upgrades, in place of the other {@link Replacements}. */
  static boolean areIn(long seed) {
    return Replacements.areIn(seed) && new Dice(Long.rotateLeft(seed, 23)).hits(0.5);
  }

  void begin(Dice own) {
    dice = own;
    isUsed = true;
    world.time.after(dice.between(3_000_000, 15_000_000), this::attempt);
  }

  /** Whether the operator takes care that this host keeps its data. */
  boolean protects(Host host) {
    return host.converted.upgrade().isPresent()
        || reverts.protects(host)
        || world
            .referee
            .newestChosen()
            .filter(ClusterRecord::awaitsFirstLeader)
            .filter(it -> it.isOfGeneration(host.postgres.generation) && !proposals.isEmpty())
            .isPresent();
  }

  /** After the cluster has recovered from the faults. */
  void awaited(Recovery recovery) {
    if (unfinished().isPresent()) {
      recovery
          .await(SETTLED_WITHIN_US, this::unfinished)
          .ifPresent(it -> {
            throw new LivenessFailure(it);
          });
    }
  }

  /** Whether the operator still begins procedures, and members still crash in them. */
  boolean isActive() {
    return world.injectsFaults || isDrilling;
  }

  /**
   * Few upgrades get as far as a revert during the faults. So the operator continues in the
   * recovered cluster, where the only faults are the crashes in the procedures.
   */
  void drill(Recovery recovery) {
    var leader =
        recovery
            .leader()
            .filter(
                _ -> isUsed && !reverts.isBusy() && world.hosts().stream().allMatch(it -> it.on))
            .map(it -> it.agent.supervisor().view());
    if (leader
        .filter(it ->
            UpgradePolicy.obstacle(it, VERSION).isEmpty()
                && UpgradePolicy.keepProblem(it, plan(it, Optional.empty())).isEmpty())
        .isEmpty()) {
      return;
    }
    loseFirstLeader(recovery);
    isDrilling = true;
    world.pauses.areWanted = true;
    regretted = Optional.empty();
    attempt();
    var _ =
        recovery.await(
            DRILL_US,
            () ->
                Optional.of("no revert")
                    .filter(_ -> world.marks.count(ReplacementMark.REVERTED) == 0));
    isDrilling = false;
    world.replacements.awaited(recovery);
    world.pauses.areWanted = false;
    // An upgrade may have just begun, and a crashed host may still be down.
    var _ = recovery.await(DRILL_US, this::unfinished);
    recovery.await();
    awaited(recovery);
  }

  /**
   * Upgrades without any crash, until the first leader of the new data dies and stays off. With
   * three members, the linked standby must take over.
   */
  private void loseFirstLeader(Recovery recovery) {
    var owner = recovery.leader().orElseThrow();
    var view = owner.agent.supervisor().view();
    var plan = plan(view, Optional.empty());
    if (world.hosts().size() != 3
        || world.syncConfig.policy().isEmpty()
        || !world.layout.isFlat()
        || world.layout.passive()
        || plan.linked().stream().anyMatch(it -> world.host(it).tags().syncPriority() <= 0)
        || view.record().flatMap(ClusterRecord::sync).filter(it -> it.copies() == 2).isEmpty()) {
      return;
    }
    start(owner, UpgradeState.of(plan, UpgradeState.Step.CHECKING));
    var run = run(owner).orElseThrow();
    var endUs = world.time.nowUs() + DRILL_US;
    while (run.steps.isRunning() && firstLeader(plan).isEmpty() && world.time.nowUs() < endUs) {
      world.time.runUntil(world.time.nowUs() + 10_000, world.referee::check);
    }
    firstLeader(plan)
        .ifPresent(first -> {
          first.note(() -> "*** the first leader of the upgraded data dies, and stays off");
          first.isKeptOff = true;
          first.crash(100_000);
          recovery
              .await(
                  DRILL_US,
                  () ->
                      recovery.leader().isPresent()
                          ? Optional.empty()
                          : Optional.of("no leader, although a linked standby is running"))
              .ifPresent(it -> {
                throw new LivenessFailure(it);
              });
          world.marks.reached(ReplacementMark.FIRST_LEADER_LOST);
          first.isKeptOff = false;
          first.start();
        });
    var _ = recovery.await(DRILL_US, this::unfinished);
    recovery.await();
  }

  private Optional<ElectionHost> firstLeader(UpgradePlan plan) {
    return world
        .referee
        .newestChosen()
        .filter(it -> it.generation().filter(data -> data.id() == plan.id()).isPresent())
        .flatMap(ClusterRecord::leader)
        .map(world::host);
  }

  private Optional<String> unfinished() {
    return unsettled()
        .or(() ->
            runs.values().stream()
                .filter(it -> it.steps.isRunning())
                .findFirst()
                .map(it ->
                    "the upgrade does not end on %s: %s".formatted(it.host.id, it.steps.phase())));
  }

  private Optional<String> unsettled() {
    return world.hosts().stream()
        .filter(it -> it.converted.upgrade().isPresent())
        .findFirst()
        .map(it -> it.id + " has neither adopted nor discarded its upgraded data");
  }

  private void attempt() {
    if (!isActive()) {
      return;
    }
    world.time.after(dice.between(500_000, 5_000_000), this::attempt);
    if (reverts.isBusy()
        || world
            .referee
            .newestChosen()
            .filter(it -> regretted.filter(change -> change.isIn(it)).isPresent())
            .isPresent()) {
      return;
    }
    if (!proposals.isEmpty() && dice.hits(0.3)) {
      finishes.run(dice);
    }
    world.hosts().stream()
        .filter(it -> it.lease().isPresent() && unsettled().isEmpty())
        .filter(it -> run(it).filter(run -> run.steps.isRunning()).isEmpty())
        .findFirst()
        .ifPresent(leader -> {
          var view = leader.agent.supervisor().view();
          if (UpgradePolicy.obstacle(view, VERSION).isPresent()) {
            return;
          }
          var plan = drawPlan(view);
          leader.note(() ->
              "*** an operator upgrades the cluster, keeping "
                  + plan.kept().map(NodeId::value).orElse("none"));
          start(leader, UpgradeState.of(plan, UpgradeState.Step.CHECKING));
          if (dice.hits(0.15)) {
            leader.agent.later(
                dice.between(0, 1_500_000), () -> run(leader).ifPresent(it -> it.abort("--abort")));
          }
        });
  }

  /** If the command refuses the drawn {@code --keep}, the operator uses {@code --keep none}. */
  private UpgradePlan drawPlan(NodeView view) {
    var named = Optional.of(dice.of(world.hosts()).id.value());
    var plan = plan(view, dice.hits(0.6) ? Optional.empty() : dice.of(List.of(named, KEEP_NONE)));
    return UpgradePolicy.keepProblem(view, plan).isEmpty() ? plan : plan(view, KEEP_NONE);
  }

  private UpgradePlan plan(NodeView view, Optional<String> keep) {
    var options = new UpgradeRequest.Options(VERSION, keep, LIMIT.toSeconds(), false);
    return UpgradePolicy.plan(view, options, world.nextId(), "");
  }

  void start(ElectionHost host, UpgradeState state) {
    run(host).ifPresent(UpgradeRun::close);
    var run = new UpgradeRun(host, dice, state);
    runs.put(host.id, run);
    world.time.after(0, run::run);
  }

  private Optional<UpgradeRun> run(ElectionHost host) {
    return Optional.ofNullable(runs.get(host.id));
  }

  /** What the member answers when it is asked for its step. */
  Optional<String> stepOf(ElectionHost host) {
    return Optional.of(run(host).map(it -> it.steps.state().step().name()).orElse(""))
        .filter(_ -> host.agent.isUp());
  }

  /** The operator keeps trying for as long as the faults last. */
  private void revert(Proposal proposal) {
    if (isActive()) {
      if (!reverts.isBusy()) {
        reverts.begin(proposal.plan(), proposal.converted().systemIdentifier(), dice);
      }
      world.time.after(dice.between(500_000, 3_000_000), () -> revert(proposal));
    }
  }

  /** The leader is about to propose the upgrade. */
  void announced(
      UpgradeRun leader, PreparedUpgrade upgrade, Wal converted, List<ElectionHost> linked) {
    proposals.add(new Proposal(leader.plan, upgrade.change(), converted, linked.size() + 1));
    if (leader.plan.kept().isPresent() && dice.hits(0.7)) {
      regretted = Optional.of(upgrade.change());
      revert(proposals.getLast());
    }
    if (dice.hits(0.4)) {
      var victim = linked.isEmpty() || dice.hits(0.8) ? leader.host : dice.of(linked);
      var forUs = dice.between(100_000, 8_000_000);
      world.time.after(
          dice.between(0, dice.hits(0.5) ? 20_000 : 400_000),
          () -> {
            if (isActive() && victim.on) {
              victim.note(() -> "*** the host crashes during the upgrade");
              victim.crash(forUs);
            }
          });
    }
  }

  private void requireCopies(Proposal proposal) {
    var set = world.referee.firstChosen(proposal.change()).flatMap(ClusterRecord::sync);
    var promised = Math.max(2, set.map(SyncSet::copies).orElse(0));
    Violation.require(
        proposal.plan().linked().isEmpty() || proposal.copies() >= promised,
        () -> "%d members have the upgraded data, not %d".formatted(proposal.copies(), promised));
  }

  /** In every mode, a chosen upgrade has all that any primary of the old data has written. */
  void written(Postgres primary) {
    var wal = primary.wal.orElseThrow();
    if (proposals.isEmpty()) {
      return;
    }
    reverts.written(primary);
    // A deposed primary of the upgraded data may still run after a revert.
    if (!reverts.hasInstalled(primary.generation)) {
      written.merge(wal.systemIdentifier(), wal.position(), (a, b) -> a.compareTo(b) > 0 ? a : b);
    }
    for (var proposal : proposals) {
      if (proposal.change().id() == primary.generation) {
        var end = proposal.converted().position();
        Violation.require(
            written.getOrDefault(proposal.converted().systemIdentifier(), end).compareTo(end) <= 0,
            () -> "the upgraded data lacks WAL that was written after " + end);
        requireCopies(proposal);
        world.marks.reached(
            proposal.plan().kept().isPresent()
                ? ReplacementMark.UPGRADED_KEEPING_A_MEMBER
                : ReplacementMark.UPGRADED_KEEPING_NONE);
      }
    }
  }
}
