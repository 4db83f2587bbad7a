package dev.matriarch.simulator.election;

import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.UpgradeRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.PreparedUpgrade;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.protocol.upgrade.UpgradePolicy;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.NotWell;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.ReplacementMark;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.world.Host;
import dev.matriarch.simulator.world.Postgres;
import dev.matriarch.simulator.world.Supervisor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Runs {@code matriarch upgrade} again and again in the middle of the faults, with a crash of its
 * own around the proposal. The node machine and the election make all decisions; nobody repairs
 * anything by hand.
 */
final class Upgrades {
  private static final long EVERY_US = 20_000;
  private static final long SETTLED_WITHIN_US = 5_000_000;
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

  private Dice dice = new Dice(0);

  Upgrades(ElectionWorld world) {
    this.world = world;
  }

  /** Whether the run of this seed has them, in place of the other {@link Replacements}. */
  static boolean areIn(long seed) {
    return Replacements.areIn(seed) && new Dice(Long.rotateLeft(seed, 23)).hits(0.5);
  }

  void begin(Dice own) {
    dice = own;
    world.time.after(dice.between(3_000_000, 15_000_000), this::attempt);
  }

  /** Whether the operator takes care that this host keeps its data. */
  boolean protects(Host host) {
    return host.converted.upgrade().isPresent()
        || world
            .referee
            .newestChosen()
            .filter(ClusterRecord::awaitsFirstLeader)
            .filter(it -> it.isOfGeneration(host.postgres.generation) && !proposals.isEmpty())
            .isPresent();
  }

  /** After the cluster has recovered from the faults. */
  void awaited(Recovery recovery) {
    if (unsettled().isPresent()) {
      recovery
          .awaited(SETTLED_WITHIN_US, this::unsettled)
          .ifPresent(it -> {
            throw new NotWell(it);
          });
    }
  }

  private Optional<String> unsettled() {
    return world.hosts().stream()
        .filter(it -> it.converted.upgrade().isPresent())
        .findFirst()
        .map(it -> it.id + " has neither adopted nor discarded its upgraded data");
  }

  private void attempt() {
    if (!world.hostile) {
      return;
    }
    world.time.after(dice.between(1_000_000, 12_000_000), this::attempt);
    world.hosts().stream()
        .filter(it -> it.lease().isPresent() && unsettled().isEmpty())
        .findFirst()
        .ifPresent(leader -> {
          var supervisor = leader.agent.supervisor();
          var view = supervisor.view();
          if (UpgradePolicy.obstacle(view, VERSION).isPresent()) {
            return;
          }
          // Members that do not replicate are no reason to refuse here, which makes harder cases.
          var plan = drawPlan(view);
          leader.note(() ->
              "*** an operator upgrades the cluster, keeping "
                  + plan.kept().map(NodeId::value).orElse("none"));
          supervisor.beginOutage(
              LIMIT,
              answer -> {
                if (answer.result() == OperatorAnswer.Result.FAILED) {
                  world.marks.reached(ReplacementMark.UPGRADE_ABORTED);
                }
              });
          leader.agent.later(EVERY_US, () -> awaitStop(leader, supervisor, plan));
          if (dice.hits(0.15)) {
            supervisor.later(
                dice.between(0, 1_500_000), now -> new NodeInput.OutageCanceled(now, "--abort"));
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

  private void awaitStop(ElectionHost leader, Supervisor supervisor, UpgradePlan plan) {
    if (supervisor.node().upgrade().outage().isEmpty()) {
      return;
    }
    if (supervisor.node().postgres().shutDownAt().isEmpty()
        || leader.postgres.runs()
        || leader.postgres.wal.isEmpty()) {
      leader.agent.later(EVERY_US, () -> awaitStop(leader, supervisor, plan));
      return;
    }
    var converted = leader.postgres.wal.get();
    var checkpoint = leader.postgres.checkpoint();
    // The conversion does not notice at once if the outage ends.
    leader.agent.later(
        dice.between(10_000, 1_000_000), () -> link(leader, plan, converted, checkpoint));
  }

  private void link(ElectionHost leader, UpgradePlan plan, Wal converted, Position checkpoint) {
    if (unsettled().isPresent() || !leader.postgres.wal.equals(Optional.of(converted))) {
      return;
    }
    var members = Stream.concat(Stream.of(leader.id), plan.linked().stream()).toList();
    var change = new RecordChange.Replace(plan.id(), "upgraded@" + plan.id(), 0, 1, members);
    var upgrade = new PreparedUpgrade(change, checkpoint);
    var supervisor = leader.agent.supervisor();
    if (plan.kept().map(world::host).filter(it -> !hasReplayed(it, upgrade)).isPresent()) {
      supervisor.later(0, now -> new NodeInput.OutageCanceled(now, "the old data cannot be kept"));
      return;
    }
    var linked =
        plan.linked().stream()
            .map(world::host)
            .filter(it -> hasReplayed(it, upgrade) && dice.hits(0.8))
            .toList();
    var hasEnough =
        world.mutation == Mutation.UPGRADED_WITHOUT_STANDBYS
            || linked.size() >= UpgradePolicy.linksNeeded(supervisor.view(), plan);
    if (!hasEnough) {
      supervisor.later(0, now -> new NodeInput.OutageCanceled(now, "too few standbys"));
    }
    var holders = Stream.concat(Stream.of(leader).filter(_ -> hasEnough), linked.stream()).toList();
    if (holders.isEmpty()) {
      return;
    }
    proposals.add(new Proposal(plan, change, converted, holders.size()));
    for (var host : holders) {
      host.tag("nofailover", false); // the command requires holders that can lead
      host.converted.prepare(upgrade, converted);
      host.agent.supervisor().later(0, now -> new NodeInput.UpgradePrepared(now, upgrade));
    }
    if (dice.hits(0.4)) {
      var victim = dice.hits(0.7) ? leader : dice.of(holders);
      var forUs = dice.between(100_000, 8_000_000);
      world.time.after(
          dice.between(0, dice.hits(0.5) ? 20_000 : 400_000),
          () -> {
            if (world.hostile && victim.on) {
              victim.note(() -> "*** the host crashes during the upgrade");
              victim.crash(forUs);
            }
          });
    }
  }

  private static boolean hasReplayed(ElectionHost standby, PreparedUpgrade upgrade) {
    return standby.agent.isUp() && standby.converted.fits(upgrade);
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
    written.merge(wal.systemIdentifier(), wal.position(), (a, b) -> a.compareTo(b) > 0 ? a : b);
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
