package dev.matriarch.simulator.election;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.CrossSite;
import dev.matriarch.protocol.sync.Placement;
import dev.matriarch.protocol.sync.Strictness;
import dev.matriarch.protocol.sync.SyncPolicy;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.stage.Layout;
import dev.matriarch.simulator.world.Host;
import dev.matriarch.simulator.world.Postgres;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Members in several data centers: slow links between them, and the loss of a whole one. */
final class Sites {
  private static final List<String> NAMES = List.of("east", "west", "north");
  private static final long FAULT_EVERY_US = 10_000_000;
  private static final long SETTLES_WITHIN_US = 20_000_000;
  private static final long LOST_FOR_US = 20_000_000;

  private final ElectionWorld world;
  private final Optional<CrossSite> rule;
  private final Dice dice;
  private final long oneWayUs;

  Sites(ElectionWorld world, Layout layout) {
    this.world = world;
    rule = layout.sites();
    dice = layout.dice();
    oneWayUs = rule.isPresent() ? (long) dice.of(0, 15_000, 40_000) : 0;
  }

  /** Most layouts are even, as operators choose them; some are arbitrary. */
  void assign() {
    if (rule.isPresent()) {
      var count = dice.hits(0.7) ? NAMES.size() : 2;
      var isEven = dice.hits(0.8);
      for (var number = 0; number < world.hosts().size(); number++) {
        var host = world.hosts().get(number);
        var site = NAMES.get(isEven ? number % count : (int) dice.between(0, count - 1));
        host.fileTags = new Tags(host.fileTags.values(), Optional.of(site));
      }
    }
  }

  SyncPolicy placed(SyncPolicy policy) {
    return rule.map(it -> policy.with(Placement.of(it))).orElse(policy);
  }

  long delayUs(NodeId from, NodeId to) {
    return oneWayUs > 0 && isApart(world.host(from), world.host(to)) ? oneWayUs : 0;
  }

  private static boolean isApart(Host one, Host other) {
    return !one.fileTags.site().equals(other.fileTags.site());
  }

  void begin() {
    if (rule.isPresent()) {
      world.faults.soon(
          dice.exponential(FAULT_EVERY_US),
          () -> {
            strike(dice.of(world.hosts()), dice.between(500_000, 5_000_000));
            begin();
          });
    }
  }

  private void strike(ElectionHost member, long forUs) {
    if (dice.hits(0.5)) {
      lose(member, forUs);
      return;
    }
    world.faults.note(member, "its site is cut off");
    var links = new HashSet<Network.Link>();
    for (var inside : world.hosts()) {
      for (var outside : world.hosts()) {
        if (!isApart(inside, member) && isApart(outside, member)) {
          links.add(new Network.Link(inside.id, outside.id));
          links.add(new Network.Link(outside.id, inside.id));
        }
      }
    }
    world.faults.cut(links, forUs);
  }

  private void lose(ElectionHost member, long forUs) {
    world.faults.note(member, "its site loses power");
    world.hosts().stream()
        .filter(it -> it.on && !isApart(it, member))
        .forEach(it -> it.crash(forUs));
  }

  /** The primary has acknowledged the commits up to {@code end}. */
  void acknowledged(ElectionHost primary, long end) {
    if (rule.equals(Optional.of(CrossSite.REMOTE_ONLY))
        && world.syncConfig.lasting() == Strictness.ALWAYS) {
      Violation.require(
          primary
              .postgres
              .replication
              .confirming(end)
              .filter(it -> world.members().contains(it.node())) // not "<name> starting"
              .anyMatch(it -> isApart(world.host(it.node()), primary)),
          () -> primary.id + " acknowledges a commit that is on one site only");
    }
  }

  /** The standbys that the policy allows as synchronous ones. */
  Stream<ElectionHost> eligible(ElectionHost leader) {
    return world.hosts().stream()
        .filter(it -> it != leader && it.on && it.tags().syncPriority() > 0)
        .filter(it ->
            it.postgres
                .wal
                .map(Wal::systemIdentifier)
                .equals(leader.postgres.wal.map(Wal::systemIdentifier)))
        .filter(it -> !rule.equals(Optional.of(CrossSite.LOCAL_ONLY)) || !isApart(it, leader));
  }

  /** Whether the policy allows {@code leader} to acknowledge commits with the hosts that are on. */
  boolean mayCommit(SyncPolicy policy, ElectionHost leader) {
    return policy.strictness() == Strictness.OFF
        || eligible(leader).anyMatch(it -> !policy.requiresTwoSites() || isApart(it, leader));
  }

  /** Checks that the set of a healthy cluster spans sites, and that it survives the loss of one. */
  void awaited(SyncPolicy policy, Recovery recovery, Runnable requireCommits) {
    var leader = recovery.leader().orElseThrow();
    if (rule.filter(CrossSite::spansSites).isEmpty()
        || eligible(leader).noneMatch(it -> isApart(it, leader))) {
      return;
    }
    require(
        recovery,
        "commits do not come to be on two sites",
        () ->
            leader
                .disk
                .record()
                .flatMap(ClusterRecord::sync)
                .filter(
                    it -> spans(it) && leader.postgres.replication.proven().equals(Optional.of(it)))
                .isPresent());
    var lost = dice.of(world.hosts());
    var left = world.hosts().stream().filter(it -> isApart(it, lost)).toList();
    var hasCandidate =
        left.contains(leader)
            || eligible(leader).anyMatch(it -> left.contains(it) && it.tags().mayLead());
    if (left.size() > world.hosts().size() / 2 && hasCandidate) {
      lose(lost, LOST_FOR_US + SETTLES_WITHIN_US);
      require(
          recovery,
          "there is no primary after the loss of a site",
          () ->
              recovery
                  .leader()
                  .filter(it -> it.postgres.phase == Postgres.Phase.PRIMARY)
                  .isPresent());
      if (mayCommit(policy, recovery.leader().orElseThrow())) {
        requireCommits.run();
      }
      world.marks.reached(Mark.SITE_LOSS_SURVIVED);
    }
  }

  private boolean spans(SyncSet set) {
    var bySite =
        set.members().stream()
            .collect(
                Collectors.groupingBy(
                    it -> world.host(it.node()).fileTags.site(), Collectors.counting()));
    return bySite.values().stream().allMatch(it -> it < set.copies());
  }

  private static void require(Recovery recovery, String otherwise, BooleanSupplier done) {
    recovery
        .await(SETTLES_WITHIN_US, () -> Optional.of(otherwise).filter(_ -> !done.getAsBoolean()))
        .ifPresent(it -> {
          throw new LivenessFailure(it);
        });
  }
}
