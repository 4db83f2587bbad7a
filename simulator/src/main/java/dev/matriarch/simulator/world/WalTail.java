package dev.matriarch.simulator.world;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.repair.Repair;
import dev.matriarch.protocol.repair.RunningStandbyRules;
import dev.matriarch.protocol.repair.StoppedServerRules;
import dev.matriarch.protocol.repair.WalEnd;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * What a standby has in {@code pg_wal} besides complete, replayed records. {@code WalStatesTest}
 * shows each of these behaviors on real PostgreSQL. The agent's own rules choose the repairs.
 */
public final class WalTail {
  /** The beginning of a record that follows the complete WAL {@code after}. */
  private record Partial(Wal after, long bytes, boolean endsWithSegment) {}

  /**
   * A new timeline's first segment, received up to {@code end}. Recovery prefers it to the
   * parent's.
   */
  private record Unfinished(Wal hides, int timeline, long end) {}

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
    if (skipsSegment(offered)) {
      return offered;
    }
    var isInterrupted = interruptions > 0 && dice.hits(interruptions);
    if (isSwitch && isInterrupted) {
      var atFork = own.until(fork);
      postgres.wal = Optional.of(atFork);
      unfinished =
          Optional.of(
              new Unfinished(
                  atFork,
                  offered.timeline(),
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

  /** What the agent's scan finds. A partial record lacks one byte. */
  private WalEnd scan() {
    var position = postgres.wal.orElseThrow().position();
    var arrived = new Lsn(position.lsn().bytes() + partialBytes());
    return new WalEnd(
        position,
        arrived,
        partial().filter(Partial::endsWithSegment).map(_ -> arrived.next()),
        unfinished().map(Unfinished::timeline).stream().toList());
  }

  /** The agent's repair before a start. A power failure leaves no WAL after a gap here. */
  void repairToStart() {
    var start = new StoppedServerRules.Start.WithoutStreaming();
    leaveTimelineIf(end ->
        StoppedServerRules.next(start, end, new StoppedServerRules.Scanned(end, false), List.of())
            .equals(Optional.of(Repair.LEAVE_UNENTERED_TIMELINES)));
  }

  /** The agent's repair before a measurement or a promotion, without the restart that it takes. */
  void repairToMeasure() {
    leaveTimelineIf(RunningStandbyRules::needsRestart);
  }

  private void leaveTimelineIf(Predicate<WalEnd> rule) {
    if (world.mutation == Mutation.UNFINISHED_SEGMENT_KEPT) {
      return;
    }
    if (unfinished().isEmpty() || rule.test(scan())) {
      unfinished = Optional.empty();
    }
  }

  /**
   * The agent's repair before the standby streams from {@code upstream}. Without one, streaming
   * completes or replaces the partial record, unless it skips a segment.
   */
  void repairToFollow(Host upstream, Optional<ClusterRecord> record) {
    if (world.mutation == Mutation.PARTIAL_RECORD_AWAITED) {
      return;
    }
    var needsRepair = upstream.postgres.wal.filter(this::skipsSegment).isPresent();
    if (!needsRepair
        || RunningStandbyRules.beforeFollowing(scan(), record)
            .contains(Repair.ABANDON_INCOMPLETE_RECORD)) {
      partial = Optional.empty();
    }
  }

  /** Whether it would request the next segment, and never get the one with the fork. */
  private boolean skipsSegment(Wal offered) {
    return partial()
        .filter(it -> it.endsWithSegment && it.after.timeline() != offered.timeline())
        .filter(it -> it.after.end() == offered.reaches(it.after.timeline()))
        .isPresent();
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
