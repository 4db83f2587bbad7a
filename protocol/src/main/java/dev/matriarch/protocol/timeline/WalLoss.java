package dev.matriarch.protocol.timeline;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.HistoryEntry;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** How much WAL is lost when a node becomes primary in place of one that held more. */
public final class WalLoss {
  private WalLoss() {}

  /**
   * Bytes of WAL that {@code other} has and {@code winner} does not.
   *
   * <p>The two share their WAL only up to the point where their histories fork, so the loss can
   * exceed the difference of the LSNs.
   *
   * @return 0 if nothing is lost; {@link Long#MAX_VALUE} if a required fork is not in {@code
   *     history}
   */
  public static long bytes(Position winner, Position other, List<HistoryEntry> history) {
    if (winner.timeline() > other.timeline()) {
      return 0;
    }
    var mine = winner;
    var theirs = other;
    while (mine.timeline() != theirs.timeline()) {
      var newer = mine.timeline() > theirs.timeline() ? mine : theirs;
      var left = left(newer.timeline(), history);
      if (left.isEmpty()) {
        return Long.MAX_VALUE;
      }
      if (newer.equals(mine)) {
        mine = left.get();
      } else {
        theirs = left.get();
      }
    }
    var common = mine.lsn().compareTo(theirs.lsn()) < 0 ? mine.lsn() : theirs.lsn();
    return common.bytesBehind(other.lsn());
  }

  /**
   * Counts only lost WAL in the history of one of the timelines {@code last}, which clients may
   * have written to last. Any other WAL was lost in an earlier failover.
   *
   * @return the maximum over those timelines; if there are none, the whole loss against {@code
   *     other}
   */
  public static long bytes(
      Position winner, Position other, List<HistoryEntry> history, List<Integer> last) {
    return last.stream()
        .mapToLong(it -> bytesOnTheWay(winner, other, history, it))
        .max()
        .orElseGet(() -> bytes(winner, other, history));
  }

  private static long bytesOnTheWay(
      Position winner, Position other, List<HistoryEntry> history, int last) {
    var theirs = reached(other, last, history);
    if (theirs.isEmpty()) {
      return bytes(winner, other, history);
    }
    return reached(winner, last, history)
        .map(it -> it.bytesBehind(theirs.get()))
        .orElse(Long.MAX_VALUE);
  }

  /** How far {@code held} shares the history of {@code timeline}; empty if unknown. */
  private static Optional<Lsn> reached(Position held, int timeline, List<HistoryEntry> history) {
    var at = Optional.of(held);
    while (at.isPresent()) {
      var here = at.get();
      if (here.timeline() == timeline) {
        return Optional.of(here.lsn());
      }
      var fork = fork(here.timeline(), timeline, history);
      if (fork.isPresent()) {
        return Optional.of(here.lsn().compareTo(fork.get()) < 0 ? here.lsn() : fork.get());
      }
      at = left(here.timeline(), history);
    }
    return Optional.empty();
  }

  /**
   * Where the history of timeline {@code to} forks from timeline {@code from}.
   *
   * @return empty if {@code from} is not an ancestor, or {@code history} is incomplete
   */
  public static Optional<Lsn> fork(int from, int to, List<HistoryEntry> history) {
    return Optional.ofNullable(forks(from, to, history).get(from));
  }

  /** As {@link #fork}, for all known ancestors down to {@code oldest}. */
  static SortedMap<Integer, Lsn> forks(int oldest, int to, List<HistoryEntry> history) {
    var forks = new TreeMap<Integer, Lsn>();
    var at = left(to, history);
    while (at.filter(it -> it.timeline() > oldest).isPresent()) {
      forks.put(at.get().timeline(), at.get().lsn());
      at = left(at.get().timeline(), history);
    }
    at.filter(it -> it.timeline() == oldest).ifPresent(it -> forks.put(oldest, it.lsn()));
    return forks;
  }

  /** Where {@code timeline} forks from its parent, which defaults to the previous history entry. */
  private static Optional<Position> left(int timeline, List<HistoryEntry> history) {
    var before = 0;
    for (var it : history) {
      if (it.timeline() == timeline) {
        int parent = it.parent().orElse(before);
        return parent == 0 ? Optional.empty() : Optional.of(new Position(parent, it.fork()));
      }
      before = it.timeline();
    }
    return Optional.empty();
  }
}
