package dev.matriarch.simulator.election;

import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.PreparedUpgrade;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.NotWell;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.ReplacementMark;
import dev.matriarch.simulator.world.Host;
import dev.matriarch.simulator.world.Postgres;
import dev.matriarch.simulator.world.Supervisor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Runs {@code matriarch upgrade} again and again in the middle of the faults, with a crash of its
 * own around the proposal. The node machine and the election make all decisions; nobody repairs
 * anything by hand.
 */
public final class Upgrades {
  private static final long EVERY_US = 20_000;
  private static final long SETTLED_WITHIN_US = 5_000_000;
  private static final Duration LIMIT = Duration.ofSeconds(3);

  /** An upgrade that may have been proposed, and the end of the WAL that it has converted. */
  private record Proposal(RecordChange.Replace change, Wal converted) {}

  private final ElectionWorld world;
  private final List<Proposal> proposals = new ArrayList<>();

  /** The newest WAL that a primary has written, by system identifier. */
  private final Map<String, Position> written = new HashMap<>();

  private Dice dice = new Dice(0);

  Upgrades(ElectionWorld world) {
    this.world = world;
  }

  /** Whether the run of this seed has them, in place of the other {@link Replacements}. */
  public static boolean areIn(long seed) {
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
        .filter(it -> it.agent.isUp() && it.lease().isPresent() && it.tags().mayLead())
        .filter(it ->
            it.disk.record().flatMap(ClusterRecord::systemIdentifier).isPresent()
                && unsettled().isEmpty())
        .findFirst()
        .ifPresent(leader -> {
          leader.note(() -> "*** an operator upgrades the cluster");
          var supervisor = leader.agent.supervisor();
          supervisor.beginOutage(
              LIMIT,
              answer -> {
                if (answer.result() == OperatorAnswer.Result.FAILED) {
                  world.marks.reached(ReplacementMark.UPGRADE_ABORTED);
                }
              });
          leader.agent.later(EVERY_US, () -> awaitStop(leader, supervisor));
          if (dice.hits(0.15)) {
            supervisor.later(
                dice.between(0, 1_500_000), now -> new NodeInput.OutageCanceled(now, "--abort"));
          }
        });
  }

  private void awaitStop(ElectionHost leader, Supervisor supervisor) {
    if (supervisor.node().upgrade().outage().isEmpty()) {
      return;
    }
    if (supervisor.node().postgres().shutDownAt().isEmpty()
        || leader.postgres.runs()
        || leader.postgres.wal.isEmpty()) {
      leader.agent.later(EVERY_US, () -> awaitStop(leader, supervisor));
      return;
    }
    var converted = leader.postgres.wal.get();
    var checkpoint = leader.postgres.checkpoint();
    // The conversion does not notice at once if the outage ends.
    leader.agent.later(dice.between(10_000, 1_000_000), () -> link(leader, converted, checkpoint));
  }

  private void link(ElectionHost leader, Wal converted, Position checkpoint) {
    if (unsettled().isPresent() || !leader.postgres.wal.equals(Optional.of(converted))) {
      return;
    }
    var holders =
        world.hosts().stream()
            .filter(it -> it.agent.isUp() && it.postgres.wal.equals(Optional.of(converted)))
            .filter(it -> it == leader || dice.hits(0.7))
            .toList();
    var id = world.nextId();
    var change =
        new RecordChange.Replace(
            id, "upgraded@" + id, 0, 1, holders.stream().map(it -> it.id).toList());
    var upgrade = new PreparedUpgrade(change, checkpoint);
    proposals.add(new Proposal(change, converted));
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
        world.marks.reached(ReplacementMark.UPGRADED_BY_THE_AGENTS);
      }
    }
  }
}
