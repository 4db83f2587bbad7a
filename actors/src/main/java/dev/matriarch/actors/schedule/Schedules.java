package dev.matriarch.actors.schedule;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.AgentDirectory;
import dev.matriarch.postgres.file.ScheduledRestartFile;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.RestartRequest;
import dev.matriarch.protocol.operator.request.RestartSchedule;
import dev.matriarch.protocol.operator.request.ScheduledRestart;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.operator.request.SwitchoverSchedule;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.NodeView;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Switchovers and restarts that operators have scheduled. Runs in the operator actor. */
public final class Schedules {
  private static final Logger LOG = LoggerFactory.getLogger(Schedules.class);
  private static final InstantSource WALL = InstantSource.system();

  private final SwitchoverClock switchovers;
  private final Optional<RestartClock> restarts;

  /** {@code actor} sends a result to the actor, which passes it to {@link #onFile}. */
  public Schedules(
      Optional<PostgresHost> host,
      Latest<Optional<ScheduledRestart>> scheduled,
      BiConsumer<RecordChange, Consumer<ElectionEffect.Verdict>> propose,
      Consumer<RestartClock.FileResult> actor) {
    switchovers = new SwitchoverClock(propose::accept);
    restarts =
        host.map(it -> new ScheduledRestartFile(AgentDirectory.control(it.agentDir())))
            .map(it -> new RestartClock(it, scheduled, actor));
  }

  public void onFile(RestartClock.FileResult result) {
    restarts.orElseThrow().onFile(result);
  }

  public void change(SwitchoverSchedule request, NodeView view, Consumer<OperatorAnswer> reply) {
    switchovers.change(request, view, reply);
  }

  public void change(RestartSchedule request, Consumer<OperatorAnswer> reply) {
    restarts.ifPresentOrElse(
        it -> it.change(request, reply),
        () ->
            reply.accept(
                new OperatorAnswer(
                    OperatorAnswer.Result.FAILED, "this member is a witness without PostgreSQL")));
  }

  public void beginWhatIsDue(
      NodeView view,
      BiConsumer<SwitchoverRequest, Consumer<OperatorAnswer>> switchover,
      BiConsumer<RestartRequest, Consumer<OperatorAnswer>> restart) {
    if (view.holdsLease()) {
      switchovers.look(
          view,
          WALL,
          due -> switchover.accept(due, it -> LOG.info("scheduled switchover: {}", it.text())));
    }
    restarts.ifPresent(own ->
        own.look(
            view.pause(),
            WALL,
            due -> restart.accept(due, it -> LOG.info("scheduled restart: {}", it.text()))));
  }
}
