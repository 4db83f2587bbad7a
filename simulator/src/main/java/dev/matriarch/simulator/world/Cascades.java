package dev.matriarch.simulator.world;

import dev.matriarch.protocol.model.Tags;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.stage.Layout;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Changes the {@code replicatefrom}, {@code nostream} and delay tags at random, and checks the
 * resulting topology after the faults.
 */
public final class Cascades {
  private static final long CHANGED_EVERY_US = 6_000_000;
  private static final long LOOK_EVERY_US = 100_000;

  /** The agent's wait before it returns to a parent, before the run's time scale is applied. */
  private static final long RETURNS_AFTER_US = 30_000_000;

  private static final long SETTLES_WITHIN_US = 15_000_000;
  private static final long STABLE_FOR_US = 2_000_000;

  /** The parent's status expires, the child waits, and a synchronous set changes. */
  private static final long LEAVES_WITHIN_US = 9_000_000;

  private final World<?> world;
  private final Layout layout;
  private final Dice dice;

  public Cascades(World<?> world, Layout layout) {
    this.world = world;
    this.layout = layout;
    dice = layout.dice();
  }

  public void begin() {
    if (layout.cascades()) {
      world.hosts().stream().filter(_ -> dice.hits(0.6)).forEach(this::chooseParent);
      repeat(() -> chooseParent(anyHost()));
    }
    if (layout.passive()) {
      // An unfenced member shows only when a winner needs its promise.
      var count = world.mutation == Mutation.UNFENCED_PROMISE_COUNTS ? 2 * world.hosts().size() : 1;
      IntStream.range(0, count).forEach(_ -> togglePassive(anyHost()));
    }
  }

  private void togglePassive(Host host) {
    // A delayed replica with a priority stays eligible.
    host.fileTags = host.fileTags.without("failover_priority").without("sync_priority");
    var tag = world.conditions.archive() && dice.hits(0.5) ? "nostream" : Tags.DELAY;
    repeat(() -> {
      host.fileTags =
          host.tags().isPassive() ? host.fileTags.without(tag) : host.fileTags.with(tag, true);
      var tags = host.fileTags;
      host.note(() -> "*** its tags are " + tags.values());
    });
  }

  private Host anyHost() {
    return dice.of(List.<Host>copyOf(world.hosts()));
  }

  /** Cycles, witnesses and the member itself included. */
  private void chooseParent(Host child) {
    var parent = dice.hits(0.2) ? "" : anyHost().id.value();
    child.tag("replicatefrom", parent);
    child.note(() -> "*** replicatefrom: '%s'".formatted(parent));
  }

  private void repeat(Runnable change) {
    world.time.after(
        dice.exponential(CHANGED_EVERY_US),
        () -> {
          if (world.injectsFaults) {
            change.run();
            repeat(change);
          }
        });
  }

  /** The cluster may need its passive member to elect a leader. */
  public void end() {
    world.hosts().forEach(it -> it.fileTags = it.fileTags.without("nostream").without(Tags.DELAY));
  }

  /**
   * Requires that a healthy cluster settles on the tagged upstreams, and that a child survives the
   * loss of its parent.
   *
   * @param isSynchronous whether commits wait for a host
   * @param check checks the invariants
   */
  public void awaited(Host leader, Predicate<Host> isSynchronous, Runnable check) {
    if (!layout.cascades()) {
      return;
    }
    Supplier<List<Host>> strays =
        () ->
            standbys(leader)
                .filter(it -> !isSynchronous.test(it))
                .filter(it -> !it.postgres.replication.follows(parent(it, leader)))
                .toList();
    var stable = new Stable();
    var returnsUs = (long) (RETURNS_AFTER_US * world.conditions.timeScale());
    require(
        returnsUs + SETTLES_WITHIN_US,
        check,
        () -> stable.holds(strays.get().isEmpty()),
        () ->
            "the sources do not settle; not behind their parents: "
                + strays.get().stream().map(it -> it.id).toList());
    standbys(leader)
        .filter(it -> !it.postgres.replication.follows(leader))
        .findFirst()
        .ifPresent(child -> outlastsItsParent(child, leader, check));
  }

  private void outlastsItsParent(Host child, Host leader, Runnable check) {
    world.marks.reached(Mark.CASCADED);
    var parent = child.postgres.replication.upstream.orElseThrow();
    parent.note(() -> "*** the parent of %s dies".formatted(child.id));
    parent.crash(LEAVES_WITHIN_US);
    require(
        LEAVES_WITHIN_US,
        check,
        () -> child.postgres.replication.follows(leader),
        () -> child.id + " stays behind its dead parent");
  }

  private Stream<Host> standbys(Host leader) {
    return world.hosts().stream()
        .<Host>map(it -> it)
        .filter(it -> !it.equals(leader) && isOfCluster(it, leader));
  }

  private static boolean isOfCluster(Host host, Host leader) {
    return host.postgres
        .wal
        .map(Wal::systemIdentifier)
        .equals(leader.postgres.wal.map(Wal::systemIdentifier));
  }

  /** The host that {@code child} should stream from. */
  private Host parent(Host child, Host leader) {
    var next = tagged(child);
    for (var step = 0; step < world.hosts().size(); step++) {
      if (next.equals(Optional.of(child))) {
        return leader;
      }
      next = next.filter(it -> !it.equals(leader)).flatMap(this::tagged);
    }
    return tagged(child).filter(it -> isOfCluster(it, leader)).orElse(leader);
  }

  private Optional<Host> tagged(Host child) {
    return child.tags().replicateFrom().map(world::host);
  }

  /** Whether a condition has held for a while, in which no source has changed. */
  private final class Stable {
    private List<?> sources = List.of();
    private long sinceUs;

    boolean holds(boolean condition) {
      var now = world.hosts().stream().map(it -> it.postgres.replication.upstream).toList();
      if (!condition || !now.equals(sources)) {
        sources = now;
        sinceUs = world.time.nowUs();
      }
      return world.time.nowUs() - sinceUs >= STABLE_FOR_US;
    }
  }

  private void require(
      long withinUs, Runnable check, BooleanSupplier done, Supplier<String> otherwise) {
    var boundUs = world.time.nowUs() + withinUs;
    while (!done.getAsBoolean()) {
      if (world.time.nowUs() >= boundUs) {
        throw new LivenessFailure(otherwise.get());
      }
      world.time.runUntil(world.time.nowUs() + LOOK_EVERY_US, check);
    }
  }
}
