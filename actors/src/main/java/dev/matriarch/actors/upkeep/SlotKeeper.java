package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.sync.StandbyProvisions;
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
 * Plans the members' replication slots periodically, and keeps the state between plans. One plan is
 * applied at a time.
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

  /** The timeline on which others stream from this server; empty on an ordinary standby. */
  private Optional<Integer> plannedOn = Optional.empty();

  private Optional<Integer> madeOn = Optional.empty();
  private boolean servesAsStandby;

  /**
   * The retention of inherited slots starts now, because it is unknown when they were last needed.
   *
   * @param before {@link #ofMembers} of the previous agent
   * @param log receives each problem once, when it appears
   */
  public SlotKeeper(Set<String> before, Duration now, Problems shown, Consumer<String> log) {
    this.shown = shown;
    this.log = log;
    before.forEach(it -> lastWanted.put(it, now));
  }

  /** The slots that the agent manages and may drop: those of current and former members. */
  public Set<String> ofMembers() {
    return lastWanted.keySet();
  }

  /** The timeline for which the slots have been created, as far as possible. */
  Optional<Integer> madeOn() {
    return madeOn;
  }

  /** Whether this is a standby leader or a named successor, and its slots have been created. */
  boolean areReadyOnStandby() {
    return servesAsStandby && madeOn.isPresent();
  }

  /** The plan to apply now. The caller reports its end with {@link #done}. */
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

  /** A new primary plans at once, because the standbys need their slots to start streaming. */
  private boolean isDue(NodeState node, Optional<Integer> usedOn, Duration now) {
    var isNewTimeline = !madeOn.equals(usedOn);
    var hasReturned = expiry.abandoned().stream().anyMatch(it -> node.members().of(it).isPresent());
    return isNewTimeline || hasReturned || now.minus(plannedAt).compareTo(EVERY) >= 0;
  }

  private Optional<SlotPlan> plan(NodeState node, Optional<Integer> usedOn, Duration now) {
    if (making || !isDue(node, usedOn, now)) {
      return Optional.empty();
    }
    plannedAt = now;
    plannedOn = usedOn;
    var view = StandbyProvisions.slotView(node);
    expiry = expiry.next(view, now);
    shown.report(
        ConditionCode.SLOT_LOST,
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
