package dev.matriarch.simulator.world;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.status.PrimaryDuties;
import dev.matriarch.simulator.basis.Guardian;
import dev.matriarch.simulator.basis.HostClock;
import dev.matriarch.simulator.basis.Program;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/** One machine: a clock, a PostgreSQL server and its guardian. A subclass adds the agent. */
@SuppressWarnings("this-escape") // Its parts use the host only once the world runs.
public abstract class Host {
  public final NodeId id;
  public final boolean witness;
  public final Endpoint address;
  public final Guardian guardian;
  public final Postgres postgres;
  public final ConvertedData converted = new ConvertedData(this);
  public final SiblingDirectories siblings = new SiblingDirectories(this);
  public HostClock clock;
  public boolean on;
  private int outages;

  /** An operator keeps it switched off. */
  public boolean isKeptOff;

  public Tags fileTags = Tags.NONE;
  public PrimaryDuties duties = PrimaryDuties.NONE;

  /** The highest foreign timeline that its agent has found in the archive. */
  public int archivedTimeline;

  /** A fence of its standby takes at least this long. */
  public long fenceMinUs;

  /** Its standby is connected, but receives no WAL. */
  public boolean stalled;

  /** Commits on its primary do not return. */
  public boolean commitsHang;

  /** No client writes to its primary. */
  public boolean hasIdleClients;

  final World<?> world;

  protected Host(World<?> world, NodeId id, boolean witness) {
    this.world = world;
    this.id = id;
    this.witness = witness;
    address = new Endpoint(id.value(), 5432);
    var drift = world.conditions.drift() / 2;
    clock =
        new HostClock(1 + world.dice.of(-drift, 0, drift), world.dice.between(0, 1_000_000_000));
    var margin =
        world.mutation == Mutation.GUARDIAN_WITHOUT_MARGIN
            ? Duration.ZERO
            : world.conditions.margin();
    guardian = new Guardian(world.time, world.dice, margin, new Guarded());
    postgres = new Postgres(this);
  }

  private final class Guarded implements Guardian.Server {
    @Override
    public HostClock clock() {
      return clock;
    }

    @Override
    public boolean isStoppable() {
      return postgres.runs() && !postgres.stopping;
    }

    @Override
    public boolean ignoresSignals() {
      return ignoresLeaseEnd();
    }

    @Override
    public void stop() {
      world.marks.reached(Mark.GUARDIAN_STOPPED);
      note(() -> "the guardian stops PostgreSQL: its deadline is near");
      postgres.stop(world.dice.hits(0.5));
    }
  }

  public abstract Program agent();

  /** As its agent reads them. */
  public final Tags tags() {
    return fileTags.withImplied();
  }

  public final void tag(String name, Object value) {
    fileTags = fileTags.with(name, value);
  }

  /** Whether the end of its lease fails to stop its primary. */
  protected boolean ignoresLeaseEnd() {
    return false;
  }

  public final Duration now() {
    return clock.at(world.time.nowUs());
  }

  public final void note(Supplier<String> text) {
    world.trace.note(id, text);
  }

  public final void start() {
    if (!on && !isKeptOff) {
      on = true;
      agent().start();
    }
  }

  /** The power fails, and returns after {@code forUs}. This replaces an outage in progress. */
  public void crash(long forUs) {
    on = false;
    agent().crash();
    postgres.died();
    if (world.time.nowUs() < postgres.promotionSyncedAtUs) {
      postgres.promotedTo = Optional.empty();
    }
    world.clients.crashed(this);
    var outage = ++outages;
    world.time.after(
        forUs,
        () -> {
          // A late first start may have ended the outage, and a running host keeps its clock.
          if (outage == outages && !on) {
            clock = clock.rebooted(world.time.nowUs(), world.dice.between(0, 20_000_000));
            start();
          }
        });
  }

  /** The agent dies, and is started again after {@code afterUs}. */
  public final void restartAgent(long afterUs) {
    if (agent().isUp()) {
      world.trace.step(id, () -> "the agent dies");
      agent().crash();
      agent().unlessRestarted(afterUs, agent()::start);
    }
  }
}
