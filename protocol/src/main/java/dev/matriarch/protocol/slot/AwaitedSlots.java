package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.StandbyNames;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Derives {@code synchronized_standby_slots} from {@code synchronous_standby_names}.
 *
 * <p>Logical consumers wait for every standby that is named, also where commits wait for only some.
 * WAL that all of them hold could have been acknowledged, so no failover loses it.
 */
public final class AwaitedSlots {
  /** No slot has this name, so consumers wait until the parameter changes. */
  public static final String PLACEHOLDER = "matriarch_holds_logical_consumers";

  private AwaitedSlots() {}

  public static SortedSet<String> of(StandbyNames names) {
    if (names.count() > names.names().size()) {
      return new TreeSet<>(Set.of(PLACEHOLDER)); // an intermediate value that holds all commits
    }
    return names.names().stream()
        .map(it ->
            IncarnationName.parse(it).map(data -> SlotNames.of(data.node())).orElse(PLACEHOLDER))
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
