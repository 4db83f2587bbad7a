package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** When a standby may restart to change the files of its slots: rarely, and one at a time. */
public final class CopyRestarts {
  private static final Duration AT_MOST_EVERY = Duration.ofMinutes(10);

  /** All standbys learn of a new slot together. This is enough to see that another has begun. */
  private static final Duration TURN = Duration.ofSeconds(5);

  private static final Set<PgState> IN_TRANSITION =
      Set.of(PgState.STOPPING, PgState.RESTARTING, PgState.STARTING);

  /** The leader creates slots one by one, and one restart should load them all. */
  private static final Duration SETTLED_AFTER = Duration.ofSeconds(5);

  private static final Duration UNSETTLED_AT_MOST = Duration.ofMinutes(2);

  /**
   * The need for a restart, with times on a monotonic clock.
   *
   * @param fetch the slots that it has been needed for
   * @param grewAt when a slot was last added to these, or was still to come
   */
  public record Need(Set<String> fetch, Duration since, Duration grewAt) {
    /** After a plan; empty if that needs no restart. */
    public static Optional<Need> next(
        Optional<Need> before, LogicalPlan plan, SlotView view, Duration now) {
      if (!plan.needsRestart()) {
        return Optional.empty();
      }
      var need = before.orElse(new Need(Set.of(), now, now));
      var fetch = new TreeSet<>(need.fetch);
      var grows = fetch.addAll(plan.fetch()) || isCreating(view);
      return Optional.of(new Need(fetch, need.since, grows ? now : need.grewAt));
    }

    private static boolean isCreating(SlotView view) {
      var existing = CreatedSlots.seen(view, Set.of());
      return !CreatedSlots.unmarked(view.settings().slots(), it -> !existing.contains(it))
          .isEmpty();
    }

    /** The time since the slots have settled; negative until then. */
    public Duration waited(Duration now) {
      return now.minus(
          Collections.min(List.of(grewAt.plus(SETTLED_AFTER), since.plus(UNSETTLED_AT_MOST))));
    }
  }

  private CopyRestarts() {}

  /**
   * Whether it is this standby's turn.
   *
   * @param members those that are reachable
   * @param waited see {@link Need#waited}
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
        && postponement(sinceLast).isEmpty()
        && standbys.stream().noneMatch(it -> IN_TRANSITION.contains(it.state()));
  }

  /** Why a standby does not restart yet. A failover would lose the slots meanwhile. */
  public static Optional<String> postponement(Optional<Duration> sinceLast) {
    return sinceLast
        .filter(it -> it.compareTo(AT_MOST_EVERY) < 0)
        .map(_ -> "it does so at most every %d minutes".formatted(AT_MOST_EVERY.toMinutes()));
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
