package dev.matriarch.actors.schedule;

import dev.matriarch.postgres.file.ScheduledRestartFile;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.ScheduleRules;
import dev.matriarch.protocol.operator.request.RestartRequest;
import dev.matriarch.protocol.operator.request.RestartSchedule;
import dev.matriarch.protocol.operator.request.ScheduledRestart;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The restart of this member's PostgreSQL that is scheduled. Touched by its actor only.
 *
 * <p>It is forgotten, on disk too, before it begins: so it happens once at most, whatever becomes
 * of the agent.
 */
public final class RestartClock {
  private static final Logger LOG = LoggerFactory.getLogger(RestartClock.class);

  private final ScheduledRestartFile file;
  private final Latest<Optional<ScheduledRestart>> planned;
  private final Executor actor;

  /** The file is being read or written: only one at a time may do that. */
  private boolean busy;

  /**
   * Begins to read the file.
   *
   * @param planned gets what is scheduled, for others to see
   * @param actor runs what has to be done when the disk has answered
   */
  public RestartClock(
      ScheduledRestartFile file, Latest<Optional<ScheduledRestart>> planned, Executor actor) {
    this.file = file;
    this.planned = planned;
    this.actor = actor;
    busy = true;
    BlockingWork.start(
        "scheduled-restart",
        file::read,
        found -> actor.execute(() -> is(found)),
        failure ->
            actor.execute(() -> {
              is(Optional.empty());
              LOG.error(
                  "could not read the scheduled restart. If one was scheduled, schedule it again."
                      + " Reason: {}",
                  failure.getMessage());
            }));
  }

  private void is(Optional<ScheduledRestart> now) {
    planned.set(now);
    busy = false;
  }

  /** Answers when it is on disk. */
  public void change(RestartSchedule request, Consumer<OperatorAnswer> reply) {
    var wanted = request.wanted();
    if (busy) {
      reply.accept(
          new OperatorAnswer(
              Result.BUSY,
              "another change of the schedule is in progress. Try again in a moment."));
    } else if (wanted.isPresent() && planned.get().isPresent()) {
      reply.accept(new OperatorAnswer(Result.BUSY, "Another restart is already scheduled"));
    } else if (wanted.isEmpty() && planned.get().isEmpty()) {
      reply.accept(OperatorAnswer.notPossible("no restarts are scheduled"));
    } else {
      var done = wanted.isPresent() ? "Restart scheduled" : "scheduled restart deleted";
      write(
          wanted,
          () -> {
            LOG.info("{}{}", done, wanted.map(it -> ": " + it.json()).orElse(""));
            reply.accept(new OperatorAnswer(Result.DONE, done));
          },
          why -> reply.accept(new OperatorAnswer(Result.FAILED, "nothing was changed: " + why)));
    }
  }

  /** Again and again; {@code begin} is called when it is due. */
  public void look(boolean paused, InstantSource clock, Consumer<RestartRequest> begin) {
    if (busy || planned.get().isEmpty()) {
      return;
    }
    var it = planned.get().get();
    switch (ScheduleRules.judge(it, paused, clock.instant())) {
      case ScheduleRules.Verdict.Wait() -> {}
      case ScheduleRules.Verdict.Drop(var why) -> forget(it, () -> doesNotHappen(it, why));
      case ScheduleRules.Verdict.CarryOut() ->
          forget(
              it,
              () -> {
                // A sick disk takes its time.
                if (ScheduleRules.judge(it, paused, clock.instant())
                    instanceof ScheduleRules.Verdict.Drop(var why)) {
                  doesNotHappen(it, why);
                } else {
                  begin.accept(it.request());
                }
              });
    }
  }

  private void forget(ScheduledRestart it, Runnable then) {
    write(
        Optional.empty(),
        then,
        why -> {
          planned.set(Optional.empty());
          doesNotHappen(it, "could not remove its file, so it might run twice: " + why);
        });
  }

  private static void doesNotHappen(ScheduledRestart it, String why) {
    LOG.warn("skipping the restart scheduled for {}: {}", it.at(), why);
  }

  private void write(Optional<ScheduledRestart> wanted, Runnable then, Consumer<String> failed) {
    busy = true;
    BlockingWork.start(
        "scheduled-restart",
        () -> {
          file.write(wanted);
          return wanted;
        },
        written ->
            actor.execute(() -> {
              is(written);
              then.run();
            }),
        failure ->
            actor.execute(() -> {
              busy = false;
              failed.accept(failure.toString());
            }));
  }
}
