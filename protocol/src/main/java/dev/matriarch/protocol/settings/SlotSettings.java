package dev.matriarch.protocol.settings;

import dev.matriarch.protocol.postgres.ReplicationSlot;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The settings for replication slots other than those of members.
 *
 * @param physical the permanent physical slots
 * @param logical the permanent logical slots, by name
 * @param ignored slots that the agent never changes
 * @param holdsConsumers the agent manages {@code synchronized_standby_slots}
 * @param overridesOperator it does so even if the operator has set that parameter
 * @param copying not configured: the agent derives it from the slots that exist
 */
public record SlotSettings(
    SortedSet<String> physical,
    SortedMap<String, Logical> logical,
    List<Ignored> ignored,
    boolean holdsConsumers,
    boolean overridesOperator,
    Copying copying) {
  public static final SlotSettings DEFAULT =
      new SlotSettings(new TreeSet<>(), new TreeMap<>(), List.of(), true, Copying.NONE);

  /** The sections that define permanent slots; Patroni still reads the last two. */
  public static final List<String> SECTIONS =
      List.of("slots", "permanent_slots", "permanent_replication_slots");

  /** The key in a logical slot's definition by which the leader records that the slot existed. */
  public static final String CREATED = "created";

  public SlotSettings(
      SortedSet<String> physical,
      SortedMap<String, Logical> logical,
      List<Ignored> ignored,
      boolean holdsConsumers,
      Copying copying) {
    this(physical, logical, ignored, holdsConsumers, false, copying);
  }

  /**
   * A permanent logical slot.
   *
   * @param created it has existed, so a new slot of that name would hide a gap in the changes
   */
  public record Logical(String database, String plugin, boolean created) {
    public boolean describes(ReplicationSlot slot) {
      return slot.decoding()
          .filter(it -> it.database().equals(database) && it.plugin().equals(plugin))
          .isPresent();
    }
  }

  /** An entry of {@code ignore_slots}. It matches a slot that has all properties that it names. */
  public record Ignored(
      Optional<String> name,
      Optional<Boolean> physical,
      Optional<String> database,
      Optional<String> plugin) {
    boolean matches(ReplicationSlot slot) {
      return name.stream().allMatch(slot.name()::equals)
          && physical.stream().allMatch(it -> it == slot.isPhysical())
          && (database.isEmpty() || database.equals(slot.decoding().map(it -> it.database())))
          && (plugin.isEmpty() || plugin.equals(slot.decoding().map(it -> it.plugin())));
    }
  }

  /**
   * How logical slots reach the standbys. Both ways need {@code hot_standby_feedback} and a login.
   *
   * @param byServer PostgreSQL synchronizes slots with the {@code failover} option
   * @param byFile the agent copies the files of other permanent logical slots
   */
  public record Copying(boolean byServer, boolean byFile) {
    public static final Copying NONE = new Copying(false, false);
  }

  public boolean ignores(ReplicationSlot slot) {
    return ignored.stream().anyMatch(it -> it.matches(slot));
  }

  public SlotSettings with(Copying next) {
    return new SlotSettings(physical, logical, ignored, holdsConsumers, overridesOperator, next);
  }
}
