package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.check.evidence.Guarantees;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import dev.matriarch.multijvm.fault.schedule.Schedule;
import io.soabase.recordbuilder.core.RecordBuilder;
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
 * The parameters of a chaos run. Equal settings give the same schedule.
 *
 * @param time no round begins after this time
 * @param rounds the maximum number of rounds, starting at {@code first}
 * @param overlap the maximum number of faults in a round
 * @param set overrides of the dynamic configuration, with {@code postgresql.parameters.NAME} for
 *     PostgreSQL
 */
@RecordBuilder
public record Settings(
    long seed,
    Mode mode,
    Members members,
    Duration time,
    int first,
    int rounds,
    int overlap,
    List<FaultKind> kinds,
    SortedMap<String, String> set)
    implements SettingsBuilder.With {
  private static final String STRICT = "synchronous_mode_strict";

  public Settings {
    kinds = kinds.stream().distinct().sorted().toList();
    set = Collections.unmodifiableSortedMap(new TreeMap<>((Map<String, String>) set));
  }

  /** All fault kinds, up to three per round, for as many rounds as fit into the time. */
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
    return withKinds(kinds);
  }

  /** The same, as strict as a new cluster is by default, unless {@link #set} says otherwise. */
  Settings withDefaultStrictness() {
    var changed = new TreeMap<>(set);
    // The shipped example has three members with PostgreSQL.
    if (members.data() >= 3) {
      changed.putIfAbsent(STRICT, ClusterSettings.shipped(STRICT));
    }
    return withSet(changed);
  }

  /** Whether a leader that loses its standbys continues without them. */
  boolean commitsAlone() {
    return cluster().dynamic().getOrDefault(STRICT, "false").equals("false");
  }

  /** The cluster's {@code ttl}. */
  Duration lease() {
    return seconds("ttl").orElse(hasDefaultTiming() ? Bounds.SHIPPED_LEASE : Bounds.LEASE);
  }

  /** Short disturbances are short by the default timeouts, not by the faster ones of the tests. */
  private boolean hasDefaultTiming() {
    return kinds.stream().anyMatch(FaultKind::isShort);
  }

  Guarantees promises() {
    var fence =
        seconds("fence_timeout").filter(it -> mode.isSynchronous() && it.compareTo(lease()) < 0);
    return Guarantees.of(mode, fence.orElseGet(this::lease));
  }

  private Optional<Duration> seconds(String key) {
    return Optional.ofNullable(set.get(key))
        .map(it -> Duration.ofMillis(Math.round(Double.parseDouble(it) * 1000)));
  }

  /** The same with at most this many rounds, from number {@code first}. */
  Settings withRounds(int first, int rounds) {
    return with().first(first).rounds(rounds).build();
  }

  Schedule schedule() {
    return new Schedule(seed, kinds, overlap);
  }

  /**
   * The cluster's settings: those of {@link Members#settings}, with the timing and overrides of
   * this run.
   */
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
   * The command that repeats the rounds up to {@code last}. Its time limit is generous, so that a
   * slower replay still reaches that round.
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
    // Always list the kinds: adding a new kind would otherwise change the schedule.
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
