package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.SlotSettings;
import dev.matriarch.protocol.slot.SlotSummary.State;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.server.SlotReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Judges the cluster's replication slots by what the members report.
 *
 * @param members those that are reachable
 * @param all the names of all members, reachable or not
 */
public record SlotOverview(
    DynamicSettings settings,
    Optional<NodeId> leader,
    Optional<SyncSet> sync,
    List<MemberStatus> members,
    Set<NodeId> all) {

  private record Verdict(State state, String reason) {}

  /** What is the same for all slots. */
  private record Primary(SlotReport report, UnlistedSlots unlisted, List<String> awaited) {}

  public static SlotOverview of(NodeView view) {
    return new SlotOverview(
        view.settings(),
        view.leader(),
        view.record().flatMap(ClusterRecord::sync),
        view.members().keySet().stream()
            .flatMap(it -> view.statusIfReachable(it).stream())
            .toList(),
        view.allMembers());
  }

  /** The slots that exist on any member, and those of the settings; ordered by name. */
  public List<SlotSummary> slots() {
    var names = new TreeSet<>(settings.slots().physical());
    names.addAll(settings.slots().logical().keySet());
    members.forEach(member ->
        member.slots().ifPresent(report -> report.slots().forEach(it -> names.add(it.name()))));
    return summaries(names.stream());
  }

  /** The names of the lost slots that no member has, which only the settings can name. */
  public List<String> vanished() {
    var absent =
        settings.slots().logical().keySet().stream()
            .filter(name -> members.stream().allMatch(it -> slot(it, name).isEmpty()));
    return summaries(absent.sorted()).stream()
        .filter(it -> it.state() == State.LOST)
        .map(SlotSummary::name)
        .toList();
  }

  private List<SlotSummary> summaries(Stream<String> names) {
    var primary =
        members.stream()
            .filter(it -> leads(it) && it.role() == PgRole.PRIMARY)
            .findFirst()
            .flatMap(MemberStatus::slots)
            .map(it ->
                new Primary(
                    it,
                    UnlistedSlots.of(settings.slots(), members, Set.of()),
                    it.slots().stream()
                        .filter(ReplicationSlot::awaited)
                        .map(ReplicationSlot::name)
                        .toList()));
    return names.map(it -> summary(it, primary)).toList();
  }

  private SlotSummary summary(String name, Optional<Primary> primary) {
    var retained = new TreeMap<NodeId, Long>();
    var readyOn = new TreeSet<NodeId>();
    var found = new ArrayList<ReplicationSlot>();
    for (var member : members) {
      slot(member, name)
          .ifPresent(slot -> {
            found.add(leads(member) ? 0 : found.size(), slot);
            retained.put(member.node(), retainedBytes(slot, member));
            if (!leads(member) && isReadyOn(member, slot)) {
              readyOn.add(member.node());
            }
          });
    }
    var definition =
        found.isEmpty()
            ? Optional.ofNullable(settings.slots().logical().get(name))
            : found
                .getFirst()
                .decoding()
                .map(it -> new SlotSettings.Logical(it.database(), it.plugin(), true));
    var verdict =
        primary
            .map(it -> judge(name, readyOn, it))
            .orElse(new Verdict(State.WAITING, "no primary reports its slots"));
    var active = found.stream().anyMatch(it -> it.sender().isPresent());
    return new SlotSummary(
        name, definition, verdict.state(), verdict.reason(), active, readyOn, retained);
  }

  /** The WAL that a slot retains on the member that has it. */
  public static long retainedBytes(ReplicationSlot slot, MemberStatus member) {
    return member.newest().map(slot::retainedBytes).orElse(0L);
  }

  private Verdict judge(String name, Set<NodeId> readyOn, Primary primary) {
    var configured = Optional.ofNullable(settings.slots().logical().get(name));
    var found = primary.report().find(name);
    if (found.isEmpty()) {
      return primary.report().isComplete()
          ? missing(name, configured, readyOn)
          : new Verdict(State.WAITING, "the primary has too many slots to report them all");
    }
    var slot = found.get();
    if (slot.lost()) {
      return new Verdict(State.LOST, "PostgreSQL has invalidated it");
    }
    if (configured.filter(it -> !it.describes(slot)).isPresent()) {
      return new Verdict(
          State.NOT_KEPT, "its type, database or plugin differs from its definition in slots");
    }
    var unlisted = primary.unlisted();
    var copies = copies(name, slot.isPhysical(), readyOn, awaited(slot, primary.awaited()));
    return whyNotKept(slot, settings, all, unlisted)
        .filter(_ -> !unlisted.mayKeep(slot) || copies.state() != State.READY)
        .map(it -> new Verdict(State.NOT_KEPT, it))
        .or(() -> unfinished(slot))
        .orElse(copies);
  }

  private static Optional<Verdict> unfinished(ReplicationSlot slot) {
    return Optional.of(
            new Verdict(
                State.WAITING,
                "its creation waits for older transactions; see pg_stat_activity and"
                    + " pg_prepared_xacts"))
        .filter(_ -> !slot.isPhysical() && slot.confirmed().isEmpty());
  }

  private Verdict missing(
      String name, Optional<SlotSettings.Logical> configured, Set<NodeId> readyOn) {
    if (configured.filter(SlotSettings.Logical::created).isPresent()) {
      return new Verdict(State.LOST, "it no longer exists on the primary");
    }
    if (leader.map(SlotNames::of).equals(Optional.of(name))) {
      return copies(name, true, readyOn, "");
    }
    return configured.isPresent() || settings.slots().physical().contains(name)
        ? new Verdict(State.WAITING, "the primary has not created it yet")
        : new Verdict(State.NOT_KEPT, "it does not exist on the primary");
  }

  /**
   * Why the standbys have no copy of the primary's slot; empty if they are to have one.
   *
   * @param all the members, whose physical slots are kept
   */
  public static Optional<String> whyNotKept(
      ReplicationSlot slot, DynamicSettings settings, Set<NodeId> all, UnlistedSlots unlisted) {
    var name = slot.name();
    if (slot.temporary()) {
      return Optional.of("it is temporary");
    }
    if (settings.slots().ignores(slot) && !slot.hasFailover()) {
      return Optional.of("it matches ignore_slots");
    }
    if (slot.isPhysical() && settings.slots().physical().contains(name)) {
      return Optional.empty();
    }
    if (slot.isPhysical() && all.stream().map(SlotNames::of).noneMatch(name::equals)) {
      return Optional.of("it is not listed in slots");
    }
    if (unlisted.covers(slot) && !unlisted.wants(slot)) {
      return unlisted.whyNotWanted(slot);
    }
    return Optional.of("postgresql.use_slots is off").filter(_ -> !settings.useSlots());
  }

  private Verdict copies(String name, boolean physical, Set<NodeId> readyOn, String whenReady) {
    var candidates =
        members.stream()
            .filter(it -> !leads(it) && it.postgres().isPresent() && it.tags().mayLead())
            .filter(it -> sync.filter(set -> set.copies() > 1 && !it.isIn(set)).isEmpty())
            .filter(it -> physical || SlotCopies.areKeptWith(it.tags()))
            .map(MemberStatus::node)
            .toList();
    var lacking =
        candidates.stream()
            .filter(it -> !readyOn.contains(it) && !SlotNames.of(it).equals(name))
            .map(NodeId::value)
            .toList();
    if (candidates.isEmpty()) {
      return new Verdict(State.WAITING, "no standby could take it over");
    }
    return lacking.isEmpty()
        ? new Verdict(State.READY, whenReady)
        : new Verdict(State.WAITING, "no usable copy on " + String.join(", ", lacking));
  }

  private String awaited(ReplicationSlot slot, List<String> names) {
    if (slot.isPhysical()) {
      return "";
    }
    if (slot.hasFailover() && !names.isEmpty()) {
      return "its consumer cannot get ahead of " + String.join(", ", names);
    }
    return isGuarded() ? "" : "its consumer can get ahead of the standbys";
  }

  /** The commit guard holds back the consumers of all slots. */
  private boolean isGuarded() {
    return sync.filter(it -> it.copies() > 1).isPresent()
        && members.stream()
            .filter(this::leads)
            .flatMap(it -> it.conditions().orElse(List.of()).stream())
            .noneMatch(it -> it.has(ConditionCode.COMMIT_GUARD_MISSING));
  }

  private boolean leads(MemberStatus member) {
    return leader.equals(Optional.of(member.node()));
  }

  private static Optional<ReplicationSlot> slot(MemberStatus member, String name) {
    return member.slots().flatMap(it -> it.find(name));
  }

  private static boolean isReadyOn(MemberStatus member, ReplicationSlot slot) {
    return slot.isPhysical() ? slot.isUsable() : member.readySlots().contains(slot.name());
  }
}
