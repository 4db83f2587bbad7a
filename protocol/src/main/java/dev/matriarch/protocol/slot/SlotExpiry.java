package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Limits how long a server retains WAL and dead rows for members that do not stream from it. Copies
 * on standbys have no clock: they follow the leader's slot.
 *
 * @param uses by slot name. Slots that the settings name are the user's, and never expire
 * @param at when they were observed, on a monotonic clock
 */
public record SlotExpiry(SortedMap<String, Use> uses, Duration at) {
  public static final SlotExpiry NONE = new SlotExpiry(new TreeMap<>(), Duration.ZERO);

  /** A short {@code member_slots_ttl} must not cost a member its slot while it reconnects. */
  private static final Duration REACHABLE_TTL_MIN = Duration.ofMinutes(5);

  /** A standby confirms WAL after each flush, so even a slow one advances its slot in this time. */
  private static final Duration STUCK_AFTER = Duration.ofSeconds(15);

  /**
   * How a member uses its slot.
   *
   * @param idleFor the time since it last streamed, without the time in which it made progress
   * @param unmovedFor how long this sender has left the slot at {@code position} while it fills the
   *     disk
   * @param expired what the slot retains is to be released
   */
  public record Use(
      NodeId member,
      boolean reachable,
      Optional<Integer> sender,
      Optional<Lsn> replayed,
      Duration idleFor,
      Optional<Lsn> position,
      Duration unmovedFor,
      boolean expired) {
    /** Whether the member has no slot until it returns. */
    boolean isAbandoned() {
      return expired && !reachable;
    }
  }

  /** Before each plan. */
  public SlotExpiry next(SlotView view, Duration now) {
    var needs = SlotNeeds.of(view);
    var next = new TreeMap<String, Use>();
    for (var member : view.peers().keySet()) {
      var name = SlotNames.of(member);
      var need = needs.get(name);
      if ((need == SlotNeeds.Need.SERVED || need == SlotNeeds.Need.AWAITED)
          && !view.settings().slots().physical().contains(name)
          && view.find(name)
              .filter(
                  it -> !it.isPhysical() || it.temporary() || view.settings().slots().ignores(it))
              .isEmpty()) {
        next.put(name, use(view, member, now.minus(at)));
      }
    }
    return new SlotExpiry(next, now);
  }

  private Use use(SlotView view, NodeId member, Duration elapsed) {
    var name = SlotNames.of(member);
    var before = uses.get(name);
    var slot = view.find(name).filter(it -> it.restartLsn().isPresent() || it.holdsRows());
    var status = Optional.ofNullable(view.reachable().get(member));
    var sender = slot.flatMap(ReplicationSlot::sender);
    var replayed = status.flatMap(MemberStatus::replayed);
    var isIdle = slot.filter(view::isIdle).isPresent();
    // A standby that cannot stream also connects, but each time to a new WAL sender.
    var idleFor = Duration.ZERO;
    if (before != null
        && !before.expired()
        && slot.isPresent()
        && (sender.isEmpty() || !sender.equals(before.sender()))) {
      var counts =
          isIdle
              && before.sender().isEmpty()
              && !view.paused()
              && !view.settings().maintenance().contains(member)
              && status.filter(it -> makesProgress(it, before)).isEmpty();
      idleFor = counts ? before.idleFor().plus(elapsed) : before.idleFor();
    }
    var ttlMin = status.isPresent() ? REACHABLE_TTL_MIN : view.settings().ttl();
    var isOverdue =
        idleFor.compareTo(view.settings().memberSlotsTtl()) >= 0 && idleFor.compareTo(ttlMin) >= 0;
    var isStillAway = before != null && before.expired() && status.isEmpty() && sender.isEmpty();
    var expired =
        isStillAway || (isIdle && (isOverdue || slot.filter(view::fillsDisk).isPresent()));
    var position = slot.filter(view::fillsDisk).flatMap(ReplicationSlot::restartLsn);
    var unmovedFor =
        before != null
                && position.isPresent()
                && position.equals(before.position())
                && sender.equals(before.sender())
            ? before.unmovedFor().plus(elapsed)
            : Duration.ZERO;
    return new Use(
        member, status.isPresent(), sender, replayed, idleFor, position, unmovedFor, expired);
  }

  /** This only stops the clock, because a clone or a start may also fail again and again. */
  private static boolean makesProgress(MemberStatus member, Use before) {
    return member.rebuilding().isPresent()
        || member.state() == PgState.STARTING
        || member.replicationState().equals(Optional.of(MemberStatus.WAITING))
        || (member.replayed().isPresent() && !member.replayed().equals(before.replayed()));
  }

  /** The unreachable members for which no WAL is retained any more. */
  public List<NodeId> abandoned() {
    return uses.values().stream().filter(Use::isAbandoned).map(Use::member).toList();
  }

  /** The WAL sender that keeps a slot from being dropped, although it does not advance it. */
  Optional<Integer> stuckSender(String slot) {
    return Optional.ofNullable(uses.get(slot))
        .filter(it -> it.unmovedFor().compareTo(STUCK_AFTER) >= 0)
        .flatMap(Use::sender);
  }

  boolean isExpired(String slot) {
    return Optional.ofNullable(uses.get(slot)).filter(Use::expired).isPresent();
  }

  boolean isAbandoned(String slot) {
    return Optional.ofNullable(uses.get(slot)).filter(Use::isAbandoned).isPresent();
  }
}
