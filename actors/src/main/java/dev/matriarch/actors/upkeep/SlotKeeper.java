package dev.matriarch.actors.upkeep;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.StandbyProvisions;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.slot.SlotExpiry;
import dev.matriarch.protocol.slot.SlotPlan;
import dev.matriarch.protocol.slot.SlotView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Has the members' slots planned again and again, and remembers what the next plan depends on. One
 * plan is carried out at a time.
 */
public final class SlotKeeper {
  private static final Duration EVERY = Duration.ofSeconds(2);

  private final Consumer<String> log;
  private final Problems shown;
  private SlotExpiry expiry = SlotExpiry.NONE;
  private SortedMap<String, Duration> lastWanted = new TreeMap<>();
  private List<String> problems = List.of();
  private Duration plannedAt = Duration.ZERO;
  private boolean making;

  /** The timeline on which others stream from here; empty: nobody does from a standby. */
  private Optional<Integer> plannedOn = Optional.empty();

  private Optional<Integer> madeOn = Optional.empty();
  private boolean servesAsStandby;

  /**
   * Nobody knows when the agent before wanted its members' slots last, so their time to live begins
   * now.
   *
   * @param before {@link #ofMembers} of that agent
   * @param log gets each problem once, when it appears
   */
  public SlotKeeper(Set<String> before, Duration now, Problems shown, Consumer<String> log) {
    this.shown = shown;
    this.log = log;
    before.forEach(it -> lastWanted.put(it, now));
  }

  /** The slots that may be dropped some day: those of members, and what former ones have left. */
  public Set<String> ofMembers() {
    return lastWanted.keySet();
  }

  /** The timeline of the primary whose slots were made as far as they could be. */
  Optional<Integer> madeOn() {
    return madeOn;
  }

  /** Whether this is a standby leader or a named successor, and its slots have been created. */
  boolean areReadyOnStandby() {
    return servesAsStandby && madeOn.isPresent();
  }

  /** What is to be carried out now; {@link #done} has to follow. */
  public Optional<SlotPlan> look(NodeState node, Duration now) {
    servesAsStandby = false;
    if (node.postgres().status().isEmpty()) {
      madeOn = Optional.empty();
      return Optional.empty();
    }
    var status = node.postgres().status().get();
    return switch (status.role()) {
      case InstanceStatus.Primary(var timeline, _, _) ->
          node.lease() instanceof LeaseView.Mine mine && mine.record().timeline() == timeline
              ? plan(node, Optional.of(timeline), now)
              : Optional.empty();
      case InstanceStatus.Standby standby -> {
        var place = StandbyProvisions.place(node);
        servesAsStandby = node.isNamedSuccessor() || place == SlotView.Place.STANDBY_LEADER;
        var usedOn =
            Optional.of(standby.timeline())
                .filter(_ -> servesAsStandby && place != SlotView.Place.PROMOTED_NOW);
        madeOn = madeOn.filter(_ -> usedOn.isPresent());
        yield plan(node, usedOn, now);
      }
    };
  }

  public void done() {
    making = false;
    madeOn = plannedOn;
  }

  /** On a new primary at once: the others stream by them from the first moment on. */
  private Optional<SlotPlan> plan(NodeState node, Optional<Integer> usedOn, Duration now) {
    var hasReturned = expiry.abandoned().stream().anyMatch(it -> node.members().of(it).isPresent());
    if (making
        || (madeOn.equals(usedOn) && !hasReturned && now.minus(plannedAt).compareTo(EVERY) < 0)) {
      return Optional.empty();
    }
    plannedAt = now;
    plannedOn = usedOn;
    var view = StandbyProvisions.slotView(node);
    expiry = expiry.next(view, now);
    shown.report(
        "member slots",
        expiry.abandoned().stream()
            .map(NodeId::value)
            .reduce((some, next) -> some + ", " + next)
            .map(it ->
                "has dropped the replication slot of %s. A member that returns is reinitialized if the WAL that it needs is gone"
                    .formatted(it)));
    var plan = SlotPlan.of(view, expiry, lastWanted, now);
    lastWanted = plan.lastWanted();
    plan.problems().stream().filter(it -> !problems.contains(it)).forEach(log);
    problems = plan.problems();
    if (plan.steps().isEmpty()) {
      madeOn = usedOn;
      return Optional.empty();
    }
    making = true;
    return Optional.of(plan);
  }
}
