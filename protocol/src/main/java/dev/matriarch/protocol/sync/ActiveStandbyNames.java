package dev.matriarch.protocol.sync;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The values of {@code synchronous_standby_names} that PostgreSQL processes may still be using, and
 * the safe sequence of values to a new one.
 *
 * <p>A reload is not atomic. Each WAL sender takes the required count from its own copy of the
 * setting, but counts every WAL sender that finds <em>itself</em> named in its copy ({@code
 * SyncRepGetCandidateStandbys}, {@code syncrep.c}). A mixture of values thus enforces the smallest
 * count over the union of the names. Between {@code ANY 2 (a, b)} and {@code ANY 1 (a)}, a commit
 * that only b has can be acknowledged, which neither value allows.
 *
 * <p>Where the mixture would be weaker than each of its values, the change passes through an
 * intermediate value: the largest count over the names that all values share.
 *
 * @param settled whether the first value was once in effect in every process
 * @param goal the last requested value
 * @param values oldest first; the last one is in the configuration file
 */
public record ActiveStandbyNames(boolean settled, StandbyNames goal, List<StandbyNames> values) {
  private static final int VALUES_MAX = 16;

  public ActiveStandbyNames {
    values = List.copyOf(values);
    if (values.isEmpty()) {
      throw new IllegalArgumentException("some value is always in use");
    }
  }

  /** All processes use {@code value}. */
  public static ActiveStandbyNames only(StandbyNames goal, StandbyNames value) {
    return new ActiveStandbyNames(true, goal, List.of(value));
  }

  /** The earlier values are unknown; {@code shown} is the value that a new session reports. */
  public static ActiveStandbyNames unknown(StandbyNames shown) {
    return new ActiveStandbyNames(false, shown, List.of(StandbyNames.NONE, shown));
  }

  /** The value in the configuration file. */
  public StandbyNames newest() {
    return values.getLast();
  }

  /** Whether every process is known to use {@code value}. */
  public boolean isOnly(StandbyNames value) {
    return settled && values.size() == 1 && newest().sameAs(value);
  }

  /** Adds a value that is about to be written. */
  public ActiveStandbyNames with(StandbyNames newGoal, StandbyNames next) {
    if (newest().sameAs(next)) {
      return new ActiveStandbyNames(settled, newGoal, values);
    }
    var more = new ArrayList<>(values);
    more.add(next);
    return more.size() <= VALUES_MAX
        ? new ActiveStandbyNames(settled, newGoal, more)
        : new ActiveStandbyNames(false, newGoal, more.stream().distinct().toList()).endingIn(next);
  }

  private ActiveStandbyNames endingIn(StandbyNames last) {
    var sorted = new ArrayList<>(values);
    sorted.removeIf(last::equals);
    sorted.add(last);
    return new ActiveStandbyNames(settled, goal, sorted);
  }

  /** Whether the server may still be acknowledging commits without any standby. */
  public boolean mayBeUnset() {
    return values.contains(StandbyNames.NONE);
  }

  /**
   * Whether one waiting commit proves that all later commits wait. It does not if the setting was
   * cleared in between, because the checkpointer may be about to apply the empty value.
   */
  public boolean waitingIsProof() {
    return settled && values.lastIndexOf(StandbyNames.NONE) <= 0;
  }

  /**
   * Whether one commit that does not wait proves that no later commit does. It does if only the
   * newest value is empty.
   */
  public boolean returningIsProof() {
    return settled && values.indexOf(StandbyNames.NONE) == values.size() - 1;
  }

  /** The next value to write: {@code target} itself, or a safe intermediate value. */
  public StandbyNames next(StandbyNames target) {
    if (target.names().isEmpty() || isOnly(target)) {
      return target;
    }
    if (mayBeUnset()) {
      return waitingIsProof() ? StandbyNames.HOLD : target;
    }
    var all = new ArrayList<>(values);
    all.add(target);
    all.removeIf(it -> it.sameAs(StandbyNames.HOLD));
    var count = all.stream().mapToInt(StandbyNames::count).min().orElse(1);
    var union = new HashSet<String>();
    all.forEach(it -> union.addAll(folded(it)));
    var isOneOfThem =
        all.stream().anyMatch(it -> it.count() == count && folded(it).containsAll(union));
    return isOneOfThem ? target : intermediate(target, all);
  }

  /** A value that is at least as strict as each of {@code all}. */
  private static StandbyNames intermediate(StandbyNames target, List<StandbyNames> all) {
    var names =
        target.names().stream()
            .filter(name -> all.stream().allMatch(it -> folded(it).contains(fold(name))))
            .toList();
    var count = all.stream().mapToInt(StandbyNames::count).max().orElse(1);
    return names.isEmpty() ? StandbyNames.HOLD : new StandbyNames(false, count, names);
  }

  private static Set<String> folded(StandbyNames value) {
    return value.names().stream().map(ActiveStandbyNames::fold).collect(Collectors.toSet());
  }

  private static String fold(String name) {
    return name.toLowerCase(Locale.ROOT);
  }
}
