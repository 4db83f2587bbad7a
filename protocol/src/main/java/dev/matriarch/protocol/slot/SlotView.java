package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.server.SlotReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;

/**
 * What the decisions about a node's replication slots depend on.
 *
 * @param peers the other members, reachable or not
 * @param leader another member whose PostgreSQL is running as primary or standby leader on the
 *     record's timeline
 * @param awaited the slots of the members that commits may wait for
 * @param existing the slots of the local server
 * @param replayed of a standby on the record's timeline
 * @param streams whether this standby streams the record's timeline
 * @param paused the operator manages this server, so slots are dropped only to save its disk
 * @param reachable the members that report a status, on any timeline
 * @param end of the WAL that a primary has flushed, or a standby has replayed
 * @param space on the disk of the local WAL
 * @param used the primary's logical slots that this node has seen in use. Its own report lacks them
 *     after each reload
 */
public record SlotView(
    NodeId self,
    Tags tags,
    Place place,
    DynamicSettings settings,
    SortedMap<NodeId, Peer> peers,
    Optional<MemberStatus> leader,
    Set<String> awaited,
    List<ReplicationSlot> existing,
    Optional<Lsn> replayed,
    boolean streams,
    boolean paused,
    Map<NodeId, MemberStatus> reachable,
    Optional<Lsn> end,
    Optional<WalSpace> space,
    Set<String> used) {

  /** The node's role in replication. */
  public enum Place {
    PRIMARY,
    STANDBY_LEADER,
    STANDBY,
    /** A standby that is about to be the primary: the others stream from it already. */
    SUCCESSOR,
    /** A standby that is being elected or promoted: its promotion creates the slots. */
    PROMOTED_NOW
  }

  /**
   * Another member.
   *
   * @param witness false for a member that was never reachable: it may have PostgreSQL
   * @param tags as last reported
   * @param status absent: it is unreachable, or not on the record's timeline
   */
  public record Peer(boolean witness, Tags tags, Optional<MemberStatus> status) {}

  /** Absent without a leader, and under Patroni or an agent of an earlier version. */
  Optional<SlotReport> leaderSlots() {
    return leader.flatMap(MemberStatus::slots);
  }

  /**
   * Whether this standby keeps its copy although the leader's report, which was cut, lacks the
   * original. The copy cannot be advanced meanwhile, so it goes before the disk is in danger.
   */
  boolean awaitsOriginal(ReplicationSlot copy) {
    return leaderSlots().filter(it -> it.mayHide(copy.name())).isPresent() && !threatensDisk(copy);
  }

  UnlistedSlots unlisted() {
    return UnlistedSlots.of(settings.slots(), reachable.values(), used);
  }

  Optional<ReplicationSlot> find(String name) {
    return existing.stream().filter(it -> it.name().equals(name)).findFirst();
  }

  /** Whether the agent may drop the slot now, provided that the slot is the agent's. */
  boolean mayDrop(ReplicationSlot slot) {
    return !paused && isIdle(slot);
  }

  boolean fillsDisk(ReplicationSlot slot) {
    return end.flatMap(at -> space.filter(it -> it.isExhaustedBy(slot.retainedBytes(at))))
        .isPresent();
  }

  boolean threatensDisk(ReplicationSlot slot) {
    return end.flatMap(at -> space.filter(it -> it.isThreatenedBy(slot.retainedBytes(at))))
        .isPresent();
  }

  boolean isIdle(ReplicationSlot slot) {
    return !slot.active()
        && !slot.temporary()
        && (!settings.slots().ignores(slot) || isSuperseded(slot));
  }

  /**
   * PostgreSQL synchronizes the leader's failover slots whatever {@code ignore_slots} says, so one
   * of the same name on a standby has to make way, unless it has something that the leader's lacks.
   */
  private boolean isSuperseded(ReplicationSlot slot) {
    return slot.hasFailover()
        && leaderSlots()
            .flatMap(it -> it.find(slot.name()))
            .filter(it ->
                it.isUsable()
                    && it.decoding().filter(slot.decoding().orElseThrow()::differsFrom).isEmpty())
            .flatMap(ReplicationSlot::confirmed)
            .filter(it -> it.compareTo(slot.confirmed().orElse(Lsn.ZERO)) >= 0)
            .isPresent();
  }
}
