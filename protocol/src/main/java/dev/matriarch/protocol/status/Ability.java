package dev.matriarch.protocol.status;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.StoreId;
import java.util.Optional;
import java.util.Set;

/**
 * A member's own report on whether it could become the leader.
 *
 * @param hindrances reasons against it, other than its tags, data and position
 * @param fencedFor the ballot, {@code term/candidate}, for which it neither receives nor writes WAL
 * @param roomForWal its WAL disk has ample free space; false if unknown
 * @param obstacle describes a problem of its host, such as a required watchdog that cannot be used.
 *     Without one, it repeats the duties' {@code collationFault} or the {@code outage}, for agents
 *     of 0.6.0
 * @param duties empty if there is nothing to report
 * @param store the ID of its voter state file
 * @param configVersion which keys of the dynamic configuration its agent understands
 * @param outage why clients cannot use its server
 * @param confirmed the WAL that a new leader needs because synchronous standbys have confirmed it.
 *     Empty on a follower, and on a leader to which a connected standby confirms it
 */
public record Ability(
    Set<Hindrance> hindrances,
    Optional<String> fencedFor,
    boolean roomForWal,
    Optional<String> obstacle,
    Optional<PrimaryDuties> duties,
    Optional<StoreId> store,
    Optional<Integer> configVersion,
    Optional<Access> access,
    Optional<String> outage,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Position> confirmed) {
  public static final Ability FREE = new Ability(Set.of(), Optional.empty(), true);

  public Ability {
    hindrances = OrderedCopy.set(hindrances);
  }

  /** A report without test connections. */
  public Ability(
      Set<Hindrance> hindrances,
      Optional<String> fencedFor,
      boolean roomForWal,
      Optional<String> obstacle,
      Optional<PrimaryDuties> duties,
      Optional<StoreId> store,
      Optional<Integer> configVersion) {
    this(
        hindrances,
        fencedFor,
        roomForWal,
        obstacle,
        duties,
        store,
        configVersion,
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /** A report without duties, IDs and versions. */
  public Ability(
      Set<Hindrance> hindrances,
      Optional<String> fencedFor,
      boolean roomForWal,
      Optional<String> obstacle) {
    this(
        hindrances,
        fencedFor,
        roomForWal,
        obstacle,
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /** A report without a host problem. */
  public Ability(Set<Hindrance> hindrances, Optional<String> fencedFor, boolean roomForWal) {
    this(hindrances, fencedFor, roomForWal, Optional.empty());
  }
}
