package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.slot.SlotPlan.Step;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Decides how a standby retains the WAL that the leader has not archived, so that it can archive
 * that WAL after a promotion. It has a slot without a consumer, which follows the leader's {@link
 * ArchiveBacklog}. A slot cannot move back, so it stays where it is while the backlog is unknown.
 *
 * @param steps the changes of the slot, in order
 * @param exposed the first segment of the leader's backlog, if the slot does not retain it
 * @param cause why the slot does not retain all unarchived WAL, if it does not
 * @param unreportedSince since when a running leader has reported no backlog, on a monotonic clock
 */
public record ArchiveRetention(
    List<Step> steps,
    Optional<String> exposed,
    Optional<Cause> cause,
    Optional<Duration> unreportedSince) {
  public static final String SLOT = "matriarch_unarchived_wal";

  public static final ArchiveRetention NONE =
      new ArchiveRetention(List.of(), Optional.empty(), Optional.empty(), Optional.empty());

  /** A leader that archives reports its backlog seconds after its agent has started. */
  private static final Duration REPORTED_WITHIN = Duration.ofMinutes(2);

  private static final String RAISE_SLOTS_MAX = "Raise max_replication_slots";

  /** Why unarchived WAL is not retained. */
  public enum Cause {
    /** The slot is younger than the backlog, as after a clone or a rewind. */
    CREATED_LATER,
    DISK_LIMIT,
    /** By PostgreSQL, as for {@code max_slot_wal_keep_size}. */
    INVALIDATED,
    NO_FREE_SLOT
  }

  /**
   * What the decision depends on.
   *
   * @param promotable by the member's own tags. Maintenance mode ends, and so does not count
   * @param timeline that a standby is on
   * @param slotsMax {@code max_replication_slots}
   * @param isHeld see {@link GapRescue#holdsSlot}; the disk limit still applies
   */
  public record View(
      SlotView slots, boolean promotable, int timeline, int slotsMax, boolean isHeld) {}

  /** Without the slot. It has no consumer, so what is reported about slots does not apply to it. */
  public static List<ReplicationSlot> otherSlots(List<ReplicationSlot> slots) {
    return slots.stream().filter(it -> !it.name().equals(SLOT)).toList();
  }

  /** False in a cluster that does not archive, where {@link #next} has nothing to decide. */
  public static boolean applies(SlotView view) {
    return view.find(SLOT).isPresent() || firstUnarchived(view).isPresent();
  }

  /** The decision after an observation of the local server. */
  public ArchiveRetention next(View input, Duration now) {
    var view = input.slots();
    if (!isDecidable(view)) {
      return new ArchiveRetention(List.of(), exposed, cause, Optional.empty());
    }
    var slot = view.find(SLOT);
    var drop = slot.isPresent() ? List.<Step>of(new Step.Drop(SLOT)) : List.<Step>of();
    var first = firstUnarchived(view);
    var since =
        first.isEmpty() && view.leader().isPresent()
            ? Optional.of(unreportedSince.orElse(now))
            : Optional.<Duration>empty();
    var isArchiving = since.isEmpty() || now.minus(since.get()).compareTo(REPORTED_WITHIN) < 0;
    // The promotion has marked the inherited segments, and a primary keeps what is marked.
    var isStandby =
        view.place() == SlotView.Place.STANDBY || view.place() == SlotView.Place.SUCCESSOR;
    if (!isStandby || !input.promotable() || !isArchiving || !applies(view)) {
      return new ArchiveRetention(drop, Optional.empty(), Optional.empty(), since);
    }
    // One slot stays free, so that this one is never in the way of a slot with a consumer.
    if (otherSlots(view.existing()).size() + 1 >= input.slotsMax()) {
      return new ArchiveRetention(drop, first, Optional.of(Cause.NO_FREE_SLOT), since);
    }
    var create = new Step.Create(SLOT, false);
    if (slot.isEmpty()) {
      // An observation can fall between the two steps that replace an invalidated slot.
      var why = cause.filter(Cause.INVALIDATED::equals).orElse(Cause.CREATED_LATER);
      return new ArchiveRetention(List.of(create), first, Optional.of(why), since);
    }
    if (!slot.get().isUsable()) {
      return new ArchiveRetention(
          List.of(new Step.Drop(SLOT), create), first, Optional.of(Cause.INVALIDATED), since);
    }
    return advance(input, slot.get(), since);
  }

  /**
   * The slot retains no more than is free, which is half of the space that the WAL could take. So a
   * broken archive fills only the primary's disk, and leaves its successor room to work.
   */
  private ArchiveRetention advance(View input, ReplicationSlot slot, Optional<Duration> since) {
    var first = firstUnarchived(input.slots());
    var space = input.slots().space().orElseThrow();
    var size = space.segmentBytes();
    var replayed = input.slots().end().orElseThrow().bytes();
    var at = slot.restartLsn().orElseThrow().bytes() / size * size;
    var needed = first.map(it -> WalName.start(it, size)).orElse(at);
    var affordable = (replayed - space.retainableBytes()) / size * size;
    // The archive of another timeline can have passed WAL that this standby has in its place.
    var isOwnTimeline = first.map(WalName::timeline).equals(Optional.of(input.timeline()));
    var archived = isOwnTimeline && !input.isHeld() ? needed : at;
    var to = Math.min(Math.max(archived, affordable), replayed / size * size);
    var moves =
        to > at || slot.expiring()
            ? List.<Step>of(new Step.Advance(SLOT, new Lsn(Math.max(to, at)), true))
            : List.<Step>of();
    if (affordable > Math.max(needed, at)) {
      return new ArchiveRetention(moves, first, Optional.of(Cause.DISK_LIMIT), since);
    }
    if (first.isEmpty()) {
      return new ArchiveRetention(moves, exposed, cause, since);
    }
    return at > needed
        ? new ArchiveRetention(moves, first, Optional.of(cause.orElse(Cause.CREATED_LATER)), since)
        : new ArchiveRetention(moves, Optional.empty(), Optional.empty(), since);
  }

  private static Optional<String> firstUnarchived(SlotView view) {
    return view.leader().flatMap(MemberStatus::archiveBacklog).map(ArchiveBacklog::firstSegment);
  }

  /** The {@link #exposed} segment, unless this standby has not got that far yet. */
  public Optional<String> exposedAndReplayed(SlotView view) {
    if (view.end().isEmpty() || view.space().isEmpty()) {
      return exposed;
    }
    var size = view.space().get().segmentBytes();
    return exposed.filter(it -> WalName.start(it, size) < view.end().get().bytes());
  }

  /** Whether nothing is exposed, and that is not merely because the view says too little. */
  public boolean isKnownToRetainAll(SlotView view) {
    return exposed.isEmpty() && isDecidable(view) && firstUnarchived(view).isPresent();
  }

  private static boolean isDecidable(SlotView view) {
    return view.place() != SlotView.Place.PROMOTED_NOW
        && view.end().isPresent()
        && view.space().isPresent();
  }

  /**
   * What to show to the operator.
   *
   * @param isRemoved whether {@code pg_wal} lacks {@link #exposedAndReplayed}. A new slot usually
   *     begins after it, but the archive passes the slot before PostgreSQL removes anything
   */
  public Optional<Condition> condition(boolean isRemoved) {
    if (cause.isEmpty()) {
      return Optional.empty();
    }
    if (isRemoved || cause.get() == Cause.DISK_LIMIT) {
      return Optional.of(missing(cause.get()));
    }
    return cause.get() == Cause.NO_FREE_SLOT
        ? Optional.of(
            ConditionCode.SLOT_FAILING
                .of("has too few free replication slots to retain unarchived WAL")
                .advise(RAISE_SLOTS_MAX))
        : Optional.empty();
  }

  private static Condition missing(Cause cause) {
    return switch (cause) {
      // Only the archive needs attention, and it has a condition of its own.
      case CREATED_LATER -> missing("that WAL is older than its slot " + SLOT).with(Severity.NOTE);
      case DISK_LIMIT ->
          missing("that would take more than half of its free disk space")
              .advise("Repair or speed up WAL archiving");
      case INVALIDATED ->
          missing("PostgreSQL has invalidated its slot " + SLOT)
              .advise("Repair or speed up WAL archiving, and check max_slot_wal_keep_size");
      case NO_FREE_SLOT -> missing("it has too few free replication slots").advise(RAISE_SLOTS_MAX);
    };
  }

  private static Condition missing(String because) {
    return ConditionCode.UNARCHIVED_WAL_MISSING.of(
        "does not keep all WAL that the leader has not archived, because %s. Its promotion can leave a gap in the WAL archive"
            .formatted(because));
  }
}
