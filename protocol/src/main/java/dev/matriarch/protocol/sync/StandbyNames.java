package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A value of {@code synchronous_standby_names}.
 *
 * @param inOrder {@code FIRST} instead of {@code ANY}
 * @param count the number of standbys that a commit waits for; 0 only without names
 * @param names application names, unquoted
 */
public record StandbyNames(boolean inOrder, int count, List<String> names) {
  /** The task that puts a value into effect, as its condition names it. */
  public static final String TASK = "apply synchronous_standby_names";

  /** A name that no standby has. */
  public static final String PLACEHOLDER = "matriarch holds commits";

  /** The empty value: commits wait for no standby. */
  public static final StandbyNames NONE = new StandbyNames(false, 0, List.of());

  /** Blocks all commits, by waiting for a standby that does not exist. */
  public static final StandbyNames HOLD = new StandbyNames(false, 1, List.of(PLACEHOLDER));

  public StandbyNames {
    names = List.copyOf(names);
    if (names.isEmpty() ? count != 0 : count < 1) {
      throw new IllegalArgumentException("%d of the names %s".formatted(count, names));
    }
  }

  /**
   * The value for a setting of the primary {@code leader}.
   *
   * @throws IllegalArgumentException if a member's name fails {@link IncarnationName#canName}
   */
  public static StandbyNames of(SyncSetting setting, NodeId leader) {
    return switch (setting) {
      case SyncSetting.Unset _ -> NONE;
      case SyncSetting.Held _ -> HOLD;
      case SyncSetting.Members(var set, var inOrder) -> {
        var names =
            set.members().stream()
                .filter(it -> !it.node().equals(leader))
                .map(IncarnationName::format)
                .sorted()
                .toList();
        // A standby prepares its promotion from a set that may also name its earlier data.
        var count = set.copies() - 1;
        yield names.size() < count ? HOLD : new StandbyNames(inOrder, count, names);
      }
    };
  }

  /** Parses a value; empty if PostgreSQL would reject it, or the count has more than 31 bits. */
  public static Optional<StandbyNames> parse(String text) {
    return text.isEmpty() ? Optional.of(NONE) : new StandbyNamesReader(text).read();
  }

  /** The setting with this value; empty if no {@link SyncSetting} has it. */
  public Optional<SyncSetting> setting(Incarnation leader) {
    if (names.isEmpty()) {
      return Optional.of(new SyncSetting.Unset());
    }
    if (sameAs(HOLD)) {
      return Optional.of(new SyncSetting.Held());
    }
    var members = new HashSet<Incarnation>();
    members.add(leader);
    names.forEach(it -> IncarnationName.parse(it).ifPresent(members::add));
    if (members.size() != names.size() + 1
        || count > names.size()
        || (inOrder && count < names.size())) {
      return Optional.empty();
    }
    return Optional.of(new SyncSetting.Members(new SyncSet(members, count + 1), inOrder));
  }

  /**
   * What this value guarantees. A count above the number of names, as in some intermediate values,
   * blocks all commits. Any other value that is not the agent's guarantees nothing.
   */
  public SyncSetting meaning(Incarnation leader) {
    return !names.contains("*") && count > names.size()
        ? new SyncSetting.Held()
        : setting(leader).orElseGet(SyncSetting.Unset::new);
  }

  /** Every name quoted, so that none is a keyword, a number or two names. */
  public String format() {
    return names.isEmpty()
        ? ""
        : names.stream()
            .map(it -> '"' + it.replace("\"", "\"\"") + '"')
            .collect(
                Collectors.joining(
                    ", ", "%s %d (".formatted(inOrder ? "FIRST" : "ANY", count), ")"));
  }

  /** Whether this value matches the application name. */
  public boolean names(String applicationName) {
    return names.stream()
        .anyMatch(it -> it.equals("*") || folded(it).equals(folded(applicationName)));
  }

  /** Whether PostgreSQL treats both values alike. */
  public boolean sameAs(StandbyNames other) {
    return inOrder == other.inOrder
        && count == other.count
        && comparable().equals(other.comparable());
  }

  private List<String> comparable() {
    var folded = names.stream().map(StandbyNames::folded);
    return (inOrder ? folded : folded.sorted()).toList();
  }

  /** PostgreSQL compares standby names case-insensitively. */
  private static String folded(String name) {
    return name.toLowerCase(Locale.ROOT);
  }
}
