package dev.matriarch.simulator.election;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.ReplacementMark;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.world.Host;
import dev.matriarch.simulator.world.Slots;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * An operator replaces the cluster's data with upgraded or restored data, in the middle of the
 * faults, and repeats each step until it has worked. A careless one leaves the primary running at
 * first, without its agent.
 */
public final class Replacements {
  private static final long EVERY_US = 200_000;
  private static final long CARELESS_US = 4_000_000;

  private static final long WITHIN_US = 40_000_000;

  /** A restore that was promoted manually is on a timeline that the cluster has not reached. */
  private static final int TIMELINES_AHEAD = 5;

  private record Attempt(RecordChange.Replace change, Wal data, boolean isUpgrade) {}

  private final ElectionWorld world;
  private final Map<Host, Long> acknowledged = new HashMap<>();
  private Dice dice = new Dice(0);
  private boolean isUsed;
  private boolean isWanted;
  private long carelessUntilUs;

  private Optional<Attempt> attempt = Optional.empty();

  Replacements(ElectionWorld world) {
    this.world = world;
  }

  /** Whether the run of this seed replaces data, if it has no mutation. */
  public static boolean areIn(long seed) {
    return !Slots.areIn(seed) && new Dice(Long.reverse(seed)).hits(0.55);
  }

  /** Before the run. */
  public void begin(long seed) {
    isUsed = !world.setup.isOnlyDisturbed() && !world.surroundings.majorityLost();
    if (isUsed) {
      dice = new Dice(~Long.reverse(seed));
      var startUs = dice.between(5_000_000, 30_000_000);
      var isDrawn = world.mutation == Mutation.NONE;
      if (isDrawn ? Upgrades.areIn(seed) : world.mutation.needsUpgrades()) {
        world.upgrades.begin(dice);
      } else if (isDrawn ? Restores.areIn(seed) : world.mutation.needsRestores()) {
        world.restores.begin(dice);
      } else {
        world.time.after(startUs, this::want);
      }
    }
  }

  private void want() {
    if (world.injectsFaults
        && world.referee.newestChosen().flatMap(ClusterRecord::systemIdentifier).isPresent()) {
      isWanted = true;
      carelessUntilUs = dice.hits(0.4) ? world.time.nowUs() + CARELESS_US : 0;
      step();
    }
  }

  /** Starts a manual repair after a failed restore has moved its member's data aside. */
  void repair() {
    isWanted = true;
    step();
  }

  /** After the faults have ended. */
  void awaited(Recovery recovery) {
    world.upgrades.reverts.awaited(recovery);
    if (isWanted) {
      recovery
          .await(WITHIN_US, () -> Optional.of("the data is not replaced").filter(_ -> isWanted))
          .ifPresent(it -> {
            throw new LivenessFailure(it);
          });
    }
  }

  /** Whether the operator takes care that this host keeps its data. */
  boolean protects(Host host) {
    return attempt.filter(it -> it.change().holders().contains(host.id)).isPresent()
        || world.upgrades.protects(host)
        || world.restores.protects(host);
  }

  private void step() {
    var chosen = world.referee.newestChosen();
    if (attempt
        .flatMap(it -> chosen.filter(it.change()::isIn))
        .flatMap(ClusterRecord::elected)
        .isPresent()) {
      finish(attempt.orElseThrow(), chosen.orElseThrow());
      return;
    }
    attempt.ifPresentOrElse(this::accept, this::provide);
    world.time.after(EVERY_US, this::step);
  }

  private void finish(Attempt done, ClusterRecord record) {
    world.marks.reached(done.isUpgrade() ? ReplacementMark.UPGRADED : ReplacementMark.RESTORED);
    if (record.generation().orElseThrow().formerIdentifiers().size() > 1) {
      world.marks.reached(ReplacementMark.REPLACED_AGAIN);
    }
    if (!record.elected().equals(Optional.of(done.change().holders().getFirst()))) {
      world.marks.reached(ReplacementMark.SECOND_HOLDER_ELECTED);
    }
    if (world.injectsFaults) {
      world.marks.reached(ReplacementMark.REPLACED_DURING_FAULTS);
    }
    attempt = Optional.empty();
    isWanted = false;
    world.time.after(dice.between(0, 25_000_000), this::want);
  }

  /** Asks for a pause unless {@code host} knows of one, and then stops the primary. */
  private boolean isPausedFor(ElectionHost host) {
    var newest =
        world.hosts().stream().max(Comparator.comparing(it -> it.disk.version())).orElseThrow();
    if (!world.pauses.isKnownTo(host) || !world.pauses.isKnownTo(newest)) {
      var leader = world.hosts().stream().filter(it -> it.lease().isPresent()).findFirst();
      leader
          .orElse(world.pauses.isKnownTo(host) ? newest : host)
          .agent
          .ask(world.change(true, world.setup.ttlMs()));
      return false;
    }
    var carelessUs = carelessUntilUs - world.time.nowUs();
    for (var other : world.hosts()) {
      if (other.postgres.primaryOn().isEmpty()) {
        continue;
      }
      if (carelessUs <= 0) {
        other.postgres.stop(true);
      } else if (world.injectsFaults && other.lease().isPresent() && !other.guardian.armed()) {
        other.restartAgent(carelessUs);
      }
    }
    return true;
  }

  private void provide() {
    var members = world.hosts().stream().filter(it -> !it.witness).toList();
    var first = dice.of(members);
    if (!isPausedFor(first)) {
      return;
    }
    first.postgres.stop(true);
    if (!isReady(first)) {
      return;
    }
    var record = first.disk.record().orElseThrow();
    var own =
        first.postgres.wal.filter(
            it -> record.systemIdentifier().equals(Optional.of(it.systemIdentifier())));
    var isUpgrade = own.isEmpty() || first.postgres.foreign || dice.hits(0.5);
    var isPromoted = isUpgrade || dice.hits(0.5);
    var data =
        isUpgrade
            ? Wal.initial("upgraded@" + dice.id())
            : own.get().upTo(dice.between(100, Math.max(100, own.get().end())));
    if (isPromoted && !isUpgrade) {
      data =
          data.promoted(
              Math.max(record.timeline(), data.timeline()) + TIMELINES_AHEAD, world.nextId());
    }
    var id = world.nextId();
    var holders = new ArrayList<NodeId>();
    for (var host :
        Stream.concat(Stream.of(first), members.stream().filter(_ -> isUpgrade && dice.hits(0.5)))
            .distinct()
            .toList()) {
      if (isReady(host)) {
        host.note(
            () -> "*** an operator provides " + (isUpgrade ? "upgraded" : "restored") + " data");
        host.postgres.provided(data, isPromoted, id);
        holders.add(host.id);
      }
    }
    var change = new RecordChange.Replace(id, data.systemIdentifier(), 0, data.timeline(), holders);
    attempt = Optional.of(new Attempt(change, data, isUpgrade));

    world.commits.forget(); // the operator has given them up
    if (world.injectsFaults && dice.hits(0.2)) {
      // Somebody resumes the cluster before the agents have observed the new data.
      first.agent.later(
          dice.between(0, EVERY_US), () -> world.pauses.toggle(world.faults.leaderOrRandomHost()));
    }
  }

  private boolean isReady(ElectionHost host) {
    if (!host.agent.isUp()) {
      return false;
    }
    var node = host.agent.supervisor().node();
    return world.pauses.isKnownTo(host)
        && !host.postgres.runs()
        && host.agent.state.local().primaryOn().isEmpty()
        && node.isPaused()
        && node.work().isIdle()
        && node.instance(host.now()).isDown()
        && !isAboutToStart(node, node.instance(host.now()));
  }

  /** The operator does not move files by hand while the agent is restarting PostgreSQL. */
  private static boolean isAboutToStart(NodeState node, Instance instance) {
    return instance instanceof Instance.Stopped
        && !node.isForeign(instance)
        && !node.mode().isStopped()
        && (node.work().stoppedByAgent() || node.restart().isPresent());
  }

  private void accept(Attempt current) {
    var holder = world.host(current.change().holders().getFirst());
    if (!holder.agent.isUp()) {
      return;
    }
    holder.tag("nofailover", false); // the command refuses a member that has this tag
    if (holder.disk.record().filter(current.change()::isIn).isPresent()) {
      if (world.referee.newestChosen().filter(current.change()::isIn).isEmpty()
          && !world.pauses.isKnownTo(holder)) {
        // A resume may have been chosen before the new data, which then needs another pause.
        var isPaused = world.referee.newestChosen().filter(ClusterRecord::isPaused).isPresent();
        holder.agent.ask(isPaused ? current.change() : world.change(true, world.setup.ttlMs()));
      } else if (world.hosts().stream().anyMatch(world.pauses::isKnownTo)) {
        // Somebody has paused again, or a voter has missed the change.
        holder.agent.ask(world.change(false, world.setup.ttlMs()));
      }
    } else if (holder.postgres.runs() || !holder.postgres.wal.equals(Optional.of(current.data()))) {
      world.marks.reached(ReplacementMark.REPLACEMENT_BEGUN_AGAIN); // somebody has resumed
      attempt = Optional.empty();
    } else if (isPausedFor(holder)) {
      holder.agent.ask(current.change());
    }
  }

  /** Only the generation of the chosen record acknowledges commits. */
  void written(ElectionHost primary) {
    if (!isUsed) {
      return;
    }
    var postgres = primary.postgres;
    var end = postgres.replication.acknowledgeable();
    var record = world.referee.newestChosen();
    if (end.isEmpty()
        || record.isEmpty()
        || end.get().equals(acknowledged.put(primary, end.get()))) {
      return;
    }
    var identifier = postgres.wal.orElseThrow().systemIdentifier();
    Violation.require(
        !record.get().supersedes(identifier, postgres.generation),
        () -> primary.id + " acknowledges a commit on data that has been replaced");
    Violation.require(
        postgres.generation == Generation.NONE
            || record.get().systemIdentifier().equals(Optional.of(identifier)),
        () -> primary.id + " acknowledges a commit on data that has not been accepted");
  }
}
