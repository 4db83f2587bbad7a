package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;

/** When a standby may restart to change the files of its slots: rarely, and one at a time. */
public final class CopyRestarts {
  private static final Duration AT_MOST_EVERY = Duration.ofMinutes(10);

  /** All standbys learn of a new slot together. This is enough to see that another has begun. */
  private static final Duration TURN = Duration.ofSeconds(5);

  private static final Set<PgState> IN_TRANSITION =
      Set.of(PgState.STOPPING, PgState.RESTARTING, PgState.STARTING);

  private CopyRestarts() {}

  /**
   * Whether it is this standby's turn.
   *
   * @param members those that are reachable
   * @param waited since the restart became necessary
   * @param sinceLast since the previous such restart, if there was one
   */
  public static boolean isDue(
      NodeId self,
      Collection<MemberStatus> members,
      Duration waited,
      Optional<Duration> sinceLast) {
    var standbys =
        members.stream()
            .filter(it -> !it.node().equals(self) && it.role() == PgRole.REPLICA)
            .toList();
    var earlier = standbys.stream().filter(it -> it.node().compareTo(self) < 0).count();
    return waited.compareTo(TURN.multipliedBy(earlier)) >= 0
        && sinceLast.stream().allMatch(it -> it.compareTo(AT_MOST_EVERY) >= 0)
        && standbys.stream().noneMatch(it -> IN_TRANSITION.contains(it.state()));
  }

  /**
   * Why a standby does not restart for a slot that no operator has listed. It loads the copy at its
   * next restart instead.
   *
   * @param members those that are reachable
   */
  public static Optional<String> objection(
      NodeId self, Collection<MemberStatus> members, Optional<SyncSet> sync) {
    if (sync.filter(it -> it.names(self) && confirming(self, members, it) < it.copies() - 1)
        .isPresent()) {
      return Optional.of("commits would wait for it");
    }
    return Optional.of("that would apply pending parameter changes")
        .filter(
            _ -> members.stream().anyMatch(it -> it.node().equals(self) && it.pendingRestart()));
  }

  private static long confirming(NodeId self, Collection<MemberStatus> members, SyncSet sync) {
    return members.stream()
        .filter(it -> !it.node().equals(self) && it.streams() && it.isIn(sync))
        .count();
  }
}
