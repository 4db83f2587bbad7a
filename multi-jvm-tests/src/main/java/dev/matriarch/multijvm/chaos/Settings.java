package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.check.evidence.Promises;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import dev.matriarch.multijvm.fault.schedule.Schedule;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * What a run is told; the same settings give the same schedule.
 *
 * @param members of the cluster
 * @param time no round begins after it
 * @param rounds at most so many, from number {@code first} on
 * @param overlap how many strikes a round may have
 * @param set keys of the dynamic configuration, {@code postgresql.parameters.NAME} for PostgreSQL's
 */
public record Settings(
    long seed,
    Mode mode,
    Members members,
    Duration time,
    int first,
    int rounds,
    int overlap,
    List<FaultKind> kinds,
    SortedMap<String, String> set) {
  public Settings {
    kinds = kinds.stream().distinct().sorted().toList();
    set = Collections.unmodifiableSortedMap(new TreeMap<>((Map<String, String>) set));
  }

  /** All kinds, three at a time, as many as there is time for. */
  public static Settings of(long seed, Mode mode, Members members, Duration time) {
    return new Settings(
        seed,
        mode,
        members,
        time,
        1,
        Integer.MAX_VALUE,
        3,
        List.of(FaultKind.values()),
        new TreeMap<>());
  }

  /** The same with only these kinds. */
  Settings only(List<FaultKind> kinds) {
    return new Settings(seed, mode, members, time, first, rounds, overlap, kinds, set);
  }

  /** The cluster's {@code ttl}. */
  Duration lease() {
    return seconds("ttl").orElse(hasDefaultTiming() ? Bounds.SHIPPED_LEASE : Bounds.LEASE);
  }

  /** Short disturbances are short by the default timeouts, not by the faster ones of the tests. */
  private boolean hasDefaultTiming() {
    return kinds.stream().anyMatch(FaultKind::isShort);
  }

  Promises promises() {
    var fence =
        seconds("fence_timeout").filter(it -> mode.isSynchronous() && it.compareTo(lease()) < 0);
    return Promises.of(mode, fence.orElseGet(this::lease));
  }

  private Optional<Duration> seconds(String key) {
    return Optional.ofNullable(set.get(key))
        .map(it -> Duration.ofMillis(Math.round(Double.parseDouble(it) * 1000)));
  }

  /** The same with at most this many rounds, from number {@code first}. */
  Settings withRounds(int first, int rounds) {
    return new Settings(seed, mode, members, time, first, rounds, overlap, kinds, set);
  }

  Schedule schedule() {
    return new Schedule(seed, kinds, overlap);
  }

  /** Of the cluster: small servers, as many copies as the members can lose, and what is set. */
  ClusterSettings cluster() {
    var settings = members.settings(mode).with("ttl", Long.toString(lease().toSeconds()));
    if (hasDefaultTiming()) {
      var dynamic = new TreeMap<>(settings.dynamic());
      dynamic.remove("suspicion");
      settings = new ClusterSettings(dynamic, settings.parameters());
    }
    return settings.with(set);
  }

  /** A name for folders and pictures. */
  String name() {
    var witnesses = members.witnesses() == 0 ? "" : "-%d-witnesses".formatted(members.witnesses());
    return "%s-%d-nodes%s-seed-%d".formatted(mode.option(), members.all(), witnesses, seed);
  }

  /**
   * The command that draws the same rounds up to {@code last}. Their number ends it, not the time:
   * it is told more than it took, since they may take longer.
   */
  String replay(int last) {
    var words =
        new StringBuilder(
            "multi-jvm-tests/chaos --minutes %d --seed %d --nodes %d --mode %s --overlap %d"
                .formatted(2 * time.toMinutes() + 5, seed, members.all(), mode.option(), overlap));
    if (members.witnesses() > 0) {
      words.append(" --witnesses %d".formatted(members.witnesses()));
    }
    words.append(" --first %d --rounds %d".formatted(first, last - first + 1));
    // Always: another kind that is added later would deal them all anew.
    words
        .append(" --faults ")
        .append(kinds.stream().map(FaultKind::option).collect(Collectors.joining(",")));
    set.forEach((key, value) -> words.append(" --set %s=%s".formatted(key, value)));
    return words.toString();
  }

  /** The first rounds, a line each. */
  String drawn(int count) {
    var schedule = schedule();
    return IntStream.range(first, first + count)
        .mapToObj(it -> schedule.round(it).toString())
        .collect(Collectors.joining(System.lineSeparator()));
  }
}
