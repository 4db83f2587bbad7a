package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What the local PostgreSQL waits for before it acknowledges commits.
 *
 * @param possible all values that some process may still go by
 * @param asked the value that was asked for last
 * @param proven the value that all go by, if all WAL written before is on as many standbys as it
 *     says
 * @param seen whether PostgreSQL has been looked at at all; it may say the same that is assumed
 *     before
 */
public record SyncState(
    List<StandbyNames> possible, StandbyNames asked, Optional<StandbyNames> proven, boolean seen) {

  /** Nothing is known: it may wait for nobody. */
  public static final SyncState UNKNOWN =
      new SyncState(List.of(StandbyNames.NONE), StandbyNames.NONE, Optional.empty(), false);

  public SyncState {
    possible = List.copyOf(possible);
  }

  /** As seen. */
  public SyncState(List<StandbyNames> possible, StandbyNames asked, Optional<StandbyNames> proven) {
    this(possible, asked, proven, true);
  }

  /** Where it cannot be seen any more, nothing is proven. */
  public SyncState unproven() {
    return new SyncState(possible, asked, Optional.empty(), seen);
  }

  /**
   * For the planner.
   *
   * @param watched see {@link SyncView.Postgres}
   */
  public SyncView.Postgres postgres(Incarnation leader, boolean watched) {
    return new SyncView.Postgres(
        possible.stream().map(it -> it.meaning(leader)).collect(Collectors.toSet()),
        asked.meaning(leader),
        provenSet(leader),
        watched);
  }

  /** For the election: the set that is proven. */
  public Optional<SyncSet> provenSet(Incarnation leader) {
    return proven.flatMap(it -> it.meaning(leader).waitsFor());
  }
}
