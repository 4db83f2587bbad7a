package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.request.ScheduledRestart;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.operator.request.ScheduledTime;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Decides whether a switchover or restart can be scheduled, and when it is due by the local wall
 * clock.
 */
public final class ScheduleRules {
  /**
   * A request that is overdue by more than this is dropped, because it would surprise the operator.
   */
  public static final Duration TOLERANCE = Duration.ofSeconds(30);

  private static final String PAUSED = "the cluster is paused";

  /** What to do with a scheduled request. */
  public sealed interface Verdict {
    /** The request is not due yet. */
    record Wait() implements Verdict {}

    record CarryOut() implements Verdict {}

    /**
     * Discard the request.
     *
     * @param why the reason for the operator
     */
    record Drop(String why) implements Verdict {}
  }

  private ScheduleRules() {}

  /** Checks a scheduled switchover; runs on the current leader. */
  public static Verdict judge(
      ScheduledSwitchover planned, NodeId leader, boolean paused, Instant now) {
    return judge(
        planned.at(),
        Optional.of("the leader is %s, not %s".formatted(leader, planned.from()))
            .filter(_ -> !leader.equals(planned.from()))
            .or(() -> Optional.of(PAUSED).filter(_ -> paused)),
        now);
  }

  /** Checks a scheduled restart; {@link RestartPolicy} checks its conditions. */
  public static Verdict judge(ScheduledRestart planned, boolean paused, Instant now) {
    return judge(planned.at(), Optional.of(PAUSED).filter(_ -> paused), now);
  }

  private static Verdict judge(String at, Optional<String> obstacle, Instant now) {
    var time = ScheduledTime.instant(at);
    if (time.isEmpty()) {
      return new Verdict.Drop("the scheduled time is not valid");
    }
    var late = Duration.between(time.get(), now);
    if (late.isNegative()) {
      return new Verdict.Wait();
    }
    return late.compareTo(TOLERANCE) > 0
        ? new Verdict.Drop(
            "it is %d s overdue, and the limit is %d s"
                .formatted(late.toSeconds(), TOLERANCE.toSeconds()))
        : obstacle.<Verdict>map(Verdict.Drop::new).orElseGet(Verdict.CarryOut::new);
  }

  /** Why the leader refuses to schedule this switchover, or empty if it accepts. */
  public static Optional<OperatorAnswer> obstacle(ScheduledSwitchover wanted, NodeView view) {
    if (!view.holdsLease() || !view.self().node().equals(wanted.from())) {
      return Optional.of(OperatorAnswer.noLeader());
    }
    var refusal = Request.SCHEDULE_SWITCHOVER.refusal(view.mode());
    if (refusal.isPresent()) {
      return Optional.of(new OperatorAnswer(Result.WRONG, refusal.get()));
    }
    return wanted
        .to()
        .filter(it -> !view.allMembers().contains(it))
        .map(_ -> OperatorAnswer.notPossible("candidate does not exists"));
  }
}
