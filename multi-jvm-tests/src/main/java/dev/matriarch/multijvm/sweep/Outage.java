package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.cluster.Mode;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * A cluster without a primary while a host is dead.
 *
 * @param survivors the running members with PostgreSQL
 * @param sets the recorded synchronous sets, including the leader
 * @param limitation the one that the case states
 */
record Outage(
    List<Survivor> survivors, Set<Set<String>> sets, Mode mode, Optional<Limitation> limitation) {
  /**
   * A running member.
   *
   * @param mayLead it has no {@code nofailover} tag
   * @param awaitsRepair it is waiting for a rewind or clone, or in the middle of one
   * @param hasAll it has every acknowledged commit
   */
  record Survivor(String name, boolean mayLead, boolean awaitsRepair, boolean hasAll) {
    boolean isCandidate() {
      return mayLead && !awaitsRepair;
    }
  }

  /** Why the guarantees allow the outage; empty if they do not. */
  Optional<String> excuse() {
    if (limitation.isPresent()) {
      return limitation.map(Limitation::text);
    }
    if (survivors.stream().noneMatch(Survivor::isCandidate) && hasSetWithout(Survivor::mayLead)) {
      return Optional.of("each running member has nofailover, or is waiting for a rewind or clone");
    }
    if (mode != Mode.STRICT
        && hasSetWithout(_ -> true)
        && survivors.stream().noneMatch(Survivor::hasAll)) {
      return Optional.of(
          "only the dead host has the commits that it acknowledged without a standby");
    }
    return Optional.empty();
  }

  private boolean hasSetWithout(Predicate<Survivor> wanted) {
    return sets.stream()
        .anyMatch(set -> !set.isEmpty() && names(wanted).stream().noneMatch(set::contains));
  }

  @Override
  public String toString() {
    return "the synchronous set is %s, the candidates are %s, and %s have every acknowledged commit"
        .formatted(sets, names(Survivor::isCandidate), names(Survivor::hasAll));
  }

  private List<String> names(Predicate<Survivor> wanted) {
    return survivors.stream().filter(wanted).map(Survivor::name).toList();
  }
}
