package dev.matriarch.testkit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds write outages and split brain in acknowledged writes.
 *
 * @param all is sorted by the time of acknowledgment
 */
public record Acknowledgements<W extends ClientAttempt>(List<W> all) {
  private record Owner(String node, int timeline) {}

  /**
   * The time in which two nodes were both writable.
   *
   * @param writes of both nodes in that time
   * @param longest of any two nodes
   */
  public record Overlap(int writes, Duration longest) {}

  public Acknowledgements {
    all = all.stream().sorted(Comparator.comparingLong(ClientAttempt::completed)).toList();
  }

  public Acknowledgements<W> where(Predicate<W> wanted) {
    return new Acknowledgements<>(all.stream().filter(wanted).toList());
  }

  public Optional<W> first(Predicate<W> wanted) {
    return all.stream().filter(wanted).findFirst();
  }

  public Optional<W> lastOf(String node) {
    return all.reversed().stream().filter(it -> it.node().equals(node)).findFirst();
  }

  /**
   * The longest time without an acknowledgment that overlaps a window. It counts from the last
   * write before the window, and at most to the end of the window.
   */
  public Duration longestGap(long from, long until) {
    var last = from;
    var longest = 0L;
    for (var write : all) {
      if (write.completed() >= until) {
        break;
      }
      if (write.completed() > from) {
        longest = Math.max(longest, write.completed() - last);
      }
      last = write.completed();
    }
    return Duration.ofNanos(Math.max(longest, until - last));
  }

  /** As {@link #longestGap}, counting only the time inside the window. */
  public Duration longestGapWithin(long from, long until) {
    return where(it -> it.completed() > from).longestGap(from, until);
  }

  /** Sorted by timeline, then by node. */
  public List<WritePeriod<W>> periods() {
    var groups =
        all.stream().collect(Collectors.groupingBy(it -> new Owner(it.node(), it.timeline())));
    return groups.entrySet().stream()
        .map(it -> new WritePeriod<>(it.getKey().node(), it.getKey().timeline(), it.getValue()))
        .sorted(
            Comparator.<WritePeriod<W>>comparingInt(WritePeriod::timeline)
                .thenComparing(WritePeriod::node))
        .toList();
  }

  public Overlap overlap() {
    var periods = periods();
    var longest = 0L;
    var affected = new HashSet<W>();
    for (var one : periods) {
      for (var other : periods) {
        var from = Math.max(one.first().completed(), other.first().completed());
        var until = Math.min(one.last().invoked(), other.last().invoked());
        if (!one.node().equals(other.node()) && from <= until) {
          longest = Math.max(longest, until - from);
          one.writes().stream()
              .filter(it -> it.completed() >= from && it.invoked() <= until)
              .forEach(affected::add);
        }
      }
    }
    return new Overlap(affected.size(), Duration.ofNanos(longest));
  }

  /**
   * Violations of the rule that each timeline has one writer and ends before the next begins, one
   * sentence each. Unlike {@link #overlap}, it does not tolerate a delayed response.
   */
  public List<String> twoWriters() {
    var faults = new ArrayList<String>();
    var periods = periods();
    for (var index = 1; index < periods.size(); index++) {
      var older = periods.get(index - 1);
      var newer = periods.get(index);
      var last = older.writes().getLast();
      if (older.timeline() == newer.timeline()) {
        faults.add(
            "%s and %s both wrote on timeline %d"
                .formatted(older.node(), newer.node(), newer.timeline()));
      } else if (newer.first().invoked() <= last.completed()) {
        faults.add(
            "%s acknowledged a write on timeline %d, %d ms after the first write on timeline %d was sent to %s"
                .formatted(
                    older.node(),
                    older.timeline(),
                    Duration.ofNanos(last.completed() - newer.first().invoked()).toMillis(),
                    newer.timeline(),
                    newer.node()));
      }
    }
    return faults;
  }
}
