package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Which physical slots a node needs for members and for the settings, and at what position. */
public final class SlotNeeds {
  /** Why a node has a slot. */
  enum Need {
    /** Its consumer streams from here, or is expected to. */
    SERVED,
    /**
     * As {@link #SERVED}. Logical consumers take its position for a confirmation by the standby, so
     * only that standby may set it.
     */
    AWAITED,
    /** Its consumer streams from another member, and would continue here. */
    SPARE,
    /** There is no leader, or this standby may yet be rewound. The slot is only advanced. */
    UNDECIDED,
    /** Members no longer use slots, but one may not have reloaded its configuration yet. */
    RETIRED,
    UNUSED
  }

  private SlotNeeds() {}

  /** The slots that a promotion creates, so that consumers can connect at once. */
  public static SortedSet<String> ofPrimary(SlotView view) {
    var names = new TreeSet<>(permanent(view));
    view.peers()
        .forEach((member, peer) -> {
          if (streams(peer) && view.settings().useSlots()) {
            names.add(SlotNames.of(member));
          }
        });
    return names;
  }

  static SortedMap<String, Need> of(SlotView view) {
    var needs = new TreeMap<String, Need>();
    view.peers()
        .forEach((member, peer) -> needs.put(SlotNames.of(member), member(view, member, peer)));
    permanent(view).forEach(name -> needs.put(name, wanted(view, name, false)));
    return needs;
  }

  /** Patroni's users list members under {@code slots}; a member needs no slot for itself. */
  private static List<String> permanent(SlotView view) {
    var own = SlotNames.of(view.self());
    return view.settings().slots().physical().stream().filter(it -> !it.equals(own)).toList();
  }

  private static boolean streams(SlotView.Peer peer) {
    return !peer.witness() && !peer.tags().noStream();
  }

  private static Need member(SlotView view, NodeId member, SlotView.Peer peer) {
    if (!streams(peer)) {
      return Need.UNUSED;
    }
    if (!view.settings().useSlots()) {
      return view.place() == SlotView.Place.STANDBY ? Need.UNUSED : Need.RETIRED;
    }
    var isChild =
        peer.tags().replicateFrom().equals(Optional.of(view.self()))
            || peer.status().flatMap(MemberStatus::upstream).equals(Optional.of(view.self()));
    return wanted(view, SlotNames.of(member), isChild);
  }

  private static Need wanted(SlotView view, String name, boolean isChild) {
    var isElsewhere = isLeaders(view, name) || inUse(view, name).isPresent();
    return switch (view.place()) {
      case PRIMARY ->
          view.awaited().contains(name) || view.find(name).filter(it -> it.awaited()).isPresent()
              ? Need.AWAITED
              : isElsewhere ? Need.SPARE : Need.SERVED;
      case STANDBY_LEADER -> isElsewhere ? Need.SPARE : Need.SERVED;
      case SUCCESSOR -> Need.SERVED;
      case PROMOTED_NOW -> Need.UNDECIDED;
      case STANDBY -> isChild && !isElsewhere ? Need.SERVED : onStandby(view, name, isChild);
    };
  }

  /** A slot that could not be advanced would retain WAL forever. */
  private static Need onStandby(SlotView view, String name, boolean isChild) {
    if (!isChild && !(view.tags().mayLead() && !view.tags().noStream())) {
      return Need.UNUSED;
    }
    if (view.leader().isEmpty()) {
      return Need.UNDECIDED;
    }
    var follows =
        view.leaderSlots().filter(it -> isLeaders(view, name) || it.find(name).isPresent());
    if (!isChild && follows.isEmpty()) {
      return view.find(name).filter(view::awaitsOriginal).isPresent()
          ? Need.UNDECIDED
          : Need.UNUSED;
    }
    return view.streams() ? Need.SPARE : Need.UNDECIDED;
  }

  /** The position up to which the consumer of a slot is known to need no WAL from this node. */
  static Optional<Lsn> position(SlotView view, String name) {
    if (view.place() == SlotView.Place.PRIMARY) {
      return inUse(view, name);
    }
    var known =
        isLeaders(view, name)
            ? view.replayed()
            : inUse(view, name)
                .or(() ->
                    view.leaderSlots()
                        .flatMap(it -> it.find(name))
                        .filter(ReplicationSlot::isPhysical)
                        // A copy of a slot that retains nothing must retain nothing either.
                        .flatMap(it -> it.restartLsn().or(view::replayed)));
    return view.replayed()
        .filter(_ -> view.leader().isPresent() || view.place() == SlotView.Place.STANDBY_LEADER)
        .flatMap(own -> known.map(it -> it.compareTo(own) < 0 ? it : own));
  }

  private static boolean isLeaders(SlotView view, String name) {
    return view.leader().filter(it -> SlotNames.of(it.node()).equals(name)).isPresent();
  }

  /** The slot's position on another member from which its consumer streams. */
  private static Optional<Lsn> inUse(SlotView view, String name) {
    return view.peers().values().stream()
        .flatMap(it -> it.status().flatMap(MemberStatus::slots).stream())
        .flatMap(it -> it.find(name).stream())
        .filter(it -> it.isPhysical() && it.sender().isPresent())
        .flatMap(it -> it.restartLsn().stream())
        .min(Comparator.naturalOrder());
  }
}
