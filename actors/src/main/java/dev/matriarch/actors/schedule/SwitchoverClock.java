package dev.matriarch.actors.schedule;

import dev.matriarch.protocol.election.state.ElectionEffect.Verdict;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.ScheduleRules;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.operator.request.SwitchoverSchedule;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.NodeView;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The scheduled switchover in the cluster record.
 *
 * <p>It is removed from the record before it begins. Only one removal can succeed, so it runs at
 * most once.
 */
public record SwitchoverClock(Changes changes) {
  /** Proposes a change of the cluster record, and reports the outcome. */
  public interface Changes {
    void propose(RecordChange change, Consumer<Verdict> verdict);
  }

  private static final Logger LOG = LoggerFactory.getLogger(SwitchoverClock.class);

  /** Runs on the leader. While there is none, any member can cancel the schedule. */
  public void change(SwitchoverSchedule request, NodeView view, Consumer<OperatorAnswer> reply) {
    var wanted = request.wanted();
    var record = view.record();
    var obstacle =
        wanted.isPresent()
            ? ScheduleRules.obstacle(wanted.get(), view)
            : Optional.of(OperatorAnswer.notPossible("no switchover is scheduled"))
                .filter(_ -> in(record).isEmpty());
    if (obstacle.isPresent() || record.isEmpty()) {
      reply.accept(obstacle.orElseGet(OperatorAnswer::noLeader));
      return;
    }
    put(
        wanted,
        record.get(),
        verdict -> {
          var answer = answer(wanted, verdict);
          LOG.info("{}{}", answer.text(), wanted.map(it -> ": " + it.json()).orElse(""));
          reply.accept(answer);
        });
  }

  private static Optional<ScheduledSwitchover> in(Optional<ClusterRecord> record) {
    return record.flatMap(it -> ScheduledSwitchover.in(it.config()));
  }

  private static OperatorAnswer answer(Optional<ScheduledSwitchover> wanted, Verdict verdict) {
    return switch (verdict) {
      case Verdict.Chosen _ ->
          new OperatorAnswer(
              Result.DONE,
              wanted.isPresent() ? "Switchover scheduled" : "scheduled switchover deleted");
      case Verdict.Refused(var reason) ->
          new OperatorAnswer(Result.BUSY, "nothing was changed: " + reason);
      case Verdict.Unknown(var reason) ->
          new OperatorAnswer(
              Result.UNKNOWN,
              "could not confirm the change of the schedule. Check it with `matriarch list`."
                  + " Reason: "
                  + reason);
    };
  }

  /** Called periodically on the leader. Calls {@code begin} when the switchover is due. */
  public void look(NodeView view, InstantSource clock, Consumer<SwitchoverRequest> begin) {
    in(view.record())
        .ifPresent(it -> {
          switch (judge(it, view, clock)) {
            case ScheduleRules.Verdict.Wait() -> {}
            case ScheduleRules.Verdict.Drop(var why) -> take(view, () -> doesNotHappen(it, why));
            case ScheduleRules.Verdict.CarryOut() ->
                take(
                    view,
                    () -> {
                      // Check again, because the removal may have taken long.
                      if (judge(it, view, clock) instanceof ScheduleRules.Verdict.Drop(var why)) {
                        doesNotHappen(it, why);
                      } else {
                        begin.accept(
                            new SwitchoverRequest(
                                SwitchoverRequest.Kind.SWITCHOVER,
                                Optional.of(it.from()),
                                it.to()));
                      }
                    });
          }
        });
  }

  private static ScheduleRules.Verdict judge(
      ScheduledSwitchover it, NodeView view, InstantSource clock) {
    return ScheduleRules.judge(it, view.self().node(), view.pause(), clock.instant());
  }

  private static void doesNotHappen(ScheduledSwitchover it, String why) {
    LOG.warn("skipping the switchover scheduled for {}: {}", it.at(), why);
  }

  private void take(NodeView view, Runnable then) {
    put(
        Optional.empty(),
        view.record().orElseThrow(),
        verdict -> {
          switch (verdict) {
            case Verdict.Chosen _ -> then.run();
            case Verdict.Refused(var reason) -> // the view is behind the record
                LOG.debug("could not remove the scheduled switchover yet: {}", reason);
            case Verdict.Unknown(var reason) ->
                LOG.warn(
                    "could not confirm that the scheduled switchover was removed from the cluster"
                        + " record. It will not run unless `matriarch list` still shows it. Reason:"
                        + " {}",
                    reason);
          }
        });
  }

  private void put(
      Optional<ScheduledSwitchover> wanted, ClusterRecord record, Consumer<Verdict> then) {
    var change =
        new RecordChange.Configure(
            ScheduledSwitchover.put(wanted, record.config()),
            record.ttlMs(),
            Optional.of(record.config()));
    changes.propose(change, then);
  }
}
