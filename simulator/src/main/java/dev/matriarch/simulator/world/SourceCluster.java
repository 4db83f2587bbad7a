package dev.matriarch.simulator.world;

import dev.matriarch.simulator.basis.Program;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.stage.Conditions;
import java.util.Map;
import java.util.Optional;

/** The primary of the cluster that a standby cluster replicates. It has no agent. */
public final class SourceCluster extends Host {

  /** What an operator writes. The simulated agents read it as {@link Conditions#SOURCE}. */
  public static final Map<String, Object> SECTION = Map.of("host", "source");

  private int newestTimeline;

  SourceCluster(World<?> world) {
    super(world, Conditions.SOURCE.id(), false);
  }

  @Override
  public Program agent() {
    throw new IllegalStateException("the source has no agent");
  }

  /** It is promoted with this WAL, and writes from now on. */
  void promote(Wal wal, int timeline) {
    newestTimeline = timeline;
    postgres.wal = Optional.of(wal.promoted(timeline, world.nextId()));
    postgres.phase = Postgres.Phase.PRIMARY;
    on = true;
    write();
  }

  private void write() {
    postgres.wal = postgres.wal.map(it -> it.grown(on ? world.dice.between(0, 40) : 0));
    world.time.after(50_000, this::write);
  }

  /** An asynchronous failover: the standby cluster may have received what it loses. */
  void failOver() {
    var wal = postgres.wal.orElseThrow();
    var end = Math.max(wal.branches().getLast().from(), wal.end() - world.dice.between(0, 200));
    note(() -> "*** fails over");
    postgres.wal = Optional.of(wal.until(end).promoted(++newestTimeline, world.nextId()));
  }

  void vanish(long forUs) {
    note(() -> "*** is unreachable");
    on = false;
    world.time.after(forUs, () -> on = true);
  }
}
