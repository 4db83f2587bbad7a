package dev.matriarch.simulator.world;

import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * What a standby has in {@code pg_wal} besides complete, replayed records. {@code WalStatesTest}
 * shows each of these behaviors on real PostgreSQL.
 */
public final class WalTail {
  /** The beginning of a record that follows the complete WAL {@code after}. */
  private record Partial(Wal after, long bytes, boolean endsWithSegment) {}

  /**
   * A new timeline's first segment, received up to {@code end}. Recovery prefers it to the
   * parent's.
   */
  private record Unfinished(Wal hides, long end) {}

  private record Backlog(long from, long sinceUs, long untilUs) {}

  /** The probability that a transfer of WAL ends inside a record or a first segment. */
  public double interruptions;

  /** Called with the upstream when a transfer has ended inside a first segment. */
  public Consumer<Host> onUnfinished = _ -> {};

  /** The last checkpoint lists the running transactions incompletely. */
  public boolean hasOverflowedSnapshot;

  private final World<?> world;
  private final Postgres postgres;
  private final Dice dice;
  private Optional<Partial> partial = Optional.empty();
  private Optional<Unfinished> unfinished = Optional.empty();
  private Backlog backlog = new Backlog(0, 0, 0);
  private boolean awaitsSnapshot;

  WalTail(Host host, Postgres postgres) {
    this.postgres = postgres;
    world = host.world;
    dice = world.dice.stream("WAL of " + host.id);
  }

  private Optional<Partial> partial() {
    return partial.filter(it -> postgres.wal.equals(Optional.of(it.after)));
  }

  private Optional<Unfinished> unfinished() {
    return unfinished.filter(it -> postgres.wal.equals(Optional.of(it.hides)));
  }

  long partialBytes() {
    return partial().map(Partial::bytes).orElse(0L);
  }

  private void cut(boolean endsWithSegment) {
    partial = postgres.wal.map(it -> new Partial(it, 1, endsWithSegment));
  }

  /** This primary writes and sends the beginning of a record. */
  public void beginLargeRecord() {
    var endsWithSegment = dice.hits(0.5);
    postgres.replication.sendRest();
    world.hosts().stream()
        .filter(it -> it.postgres.runs() && it.postgres.wal.equals(postgres.wal))
        .forEach(it -> it.postgres.tail.cut(endsWithSegment));
  }

  /**
   * Streams from {@code from}, at most up to {@code offered}, and returns what the standby
   * confirms.
   */
  Wal receive(Host from, Wal offered) {
    var own = postgres.wal.orElseThrow();
    var isSwitch = own.timeline() != offered.timeline();
    var fork = offered.reaches(own.timeline());
    if (isSwitch && own.end() == fork && partial().filter(Partial::endsWithSegment).isPresent()) {
      return offered; // it has requested the next segment, and never gets the fork's
    }
    var isInterrupted = interruptions > 0 && dice.hits(interruptions);
    if (isSwitch && isInterrupted) {
      var atFork = own.until(fork);
      postgres.wal = Optional.of(atFork);
      unfinished =
          Optional.of(
              new Unfinished(
                  atFork,
                  dice.between(Math.max(own.branches().getLast().from(), fork - 200), fork)));
      onUnfinished.accept(from);
      return atFork;
    }
    postgres.wal = Optional.of(offered);
    if (isInterrupted && offered.end() + 1 < from.postgres.wal.orElseThrow().end()) {
      cut(dice.hits(0.5));
    }
    hasOverflowedSnapshot = from.postgres.tail.hasOverflowedSnapshot;
    awaitsSnapshot &= hasOverflowedSnapshot;
    return offered;
  }

  /** The agent's repair before a start, a measurement or a promotion. */
  void setAsideUnfinishedSegment() {
    if (world.mutation != Mutation.UNFINISHED_SEGMENT_KEPT) {
      unfinished = Optional.empty();
    }
  }

  /** The agent's repair before the standby streams. */
  void abandonPartialRecord() {
    if (world.mutation != Mutation.PARTIAL_RECORD_AWAITED) {
      partial = Optional.empty();
    }
  }

  /** The end of recovery reads the last record again, and panics if that is hidden. */
  boolean failsPromotion() {
    return unfinished().isPresent();
  }

  void startedAsStandby() {
    unfinished().ifPresent(it -> postgres.wal = Optional.of(it.hides.until(it.end)));
    unfinished = Optional.empty();
    awaitsSnapshot = hasOverflowedSnapshot;
    backlog = new Backlog(0, 0, 0);
  }

  void becamePrimary() {
    partial = Optional.empty();
    hasOverflowedSnapshot = false;
    awaitsSnapshot = false;
  }

  /** It is consistent, but accepts neither clients nor standbys. */
  public boolean refusesConnections() {
    return awaitsSnapshot;
  }

  /**
   * Replay falls behind, and catches up after {@code forUs}. Until then it connects to no new
   * upstream.
   */
  public void delayReplay(long forUs) {
    if (postgres.phase == Postgres.Phase.STANDBY) {
      backlog = new Backlog(replayed(), world.time.nowUs(), world.time.nowUs() + forUs);
    }
  }

  public boolean hasBacklog() {
    return world.time.nowUs() < backlog.untilUs;
  }

  /** The replay position. */
  long replayed() {
    var end = postgres.position().lsn().bytes();
    return hasBacklog()
        ? backlog.from
            + (end - backlog.from)
                * (world.time.nowUs() - backlog.sinceUs)
                / (backlog.untilUs - backlog.sinceUs)
        : end;
  }
}
