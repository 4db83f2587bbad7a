package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What is known about {@code synchronous_standby_names} on the local PostgreSQL.
 *
 * @param possible all values that a process may still be using
 * @param requested the last requested value
 * @param proven the value that all processes use, once all earlier WAL is on as many standbys as it
 *     requires
 * @param observed whether this was observed; an observation may otherwise equal {@link #UNKNOWN}
 */
public record SyncState(
    List<StandbyNames> possible,
    StandbyNames requested,
    Optional<StandbyNames> proven,
    boolean observed) {

  /** Before the first observation, commits are assumed to wait for no standby. */
  public static final SyncState UNKNOWN =
      new SyncState(List.of(StandbyNames.NONE), StandbyNames.NONE, Optional.empty(), false);

  public SyncState {
    possible = List.copyOf(possible);
  }

  /** An observed state. */
  public SyncState(
      List<StandbyNames> possible, StandbyNames requested, Optional<StandbyNames> proven) {
    this(possible, requested, proven, true);
  }

  /** Drops the proof, for a server that can no longer be observed. */
  public SyncState unproven() {
    return new SyncState(possible, requested, Optional.empty(), observed);
  }

  /**
   * For the planner.
   *
   * @param watched see {@link SyncView.Postgres}
   */
  public SyncView.Postgres postgres(Incarnation leader, boolean watched) {
    return new SyncView.Postgres(
        possible.stream().map(it -> it.meaning(leader)).collect(Collectors.toSet()),
        requested.meaning(leader),
        provenSet(leader),
        watched);
  }

  /** For the election: the set that is proven. */
  public Optional<SyncSet> provenSet(Incarnation leader) {
    return proven.flatMap(it -> it.meaning(leader).waitsFor());
  }
}
