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
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The scheduled restart of the local PostgreSQL. Used only by its actor.
 *
 * <p>The schedule is deleted from disk before the restart begins, so it runs at most once even if
 * the agent crashes.
 */
public final class RestartClock {
  private static final Logger LOG = LoggerFactory.getLogger(RestartClock.class);

  /** The result of reading or writing the file, which the actor passes to {@link #onFile}. */
  public sealed interface FileResult {}

  private record Stored(Optional<ScheduledRestart> restart) implements FileResult {}

  private record Failed(Throwable cause) implements FileResult {}

  private record Pending(Runnable done, Consumer<Throwable> failed) {}

  private final ScheduledRestartFile file;
  private final Latest<Optional<ScheduledRestart>> planned;
  private final Consumer<FileResult> actor;

  /** What follows the file access in progress. There is one at a time. */
  private Optional<Pending> pending = Optional.empty();

  /**
   * Starts reading the file.
   *
   * @param planned is set to the scheduled restart, for display
   * @param actor sends a result to the actor
   */
  public RestartClock(
      ScheduledRestartFile file,
      Latest<Optional<ScheduledRestart>> planned,
      Consumer<FileResult> actor) {
    this.file = file;
    this.planned = planned;
    this.actor = actor;
    access(
        file::read,
        () -> {},
        failure -> {
          planned.set(Optional.empty());
          LOG.error(
              "could not read the scheduled restart. If one was scheduled, schedule it again."
                  + " Reason: {}",
              failure.getMessage());
        });
  }

  private void access(
      Callable<Optional<ScheduledRestart>> work, Runnable done, Consumer<Throwable> failed) {
    pending = Optional.of(new Pending(done, failed));
    BlockingWork.start(
        "scheduled-restart",
        work,
        it -> actor.accept(new Stored(it)),
        e -> actor.accept(new Failed(e)));
  }

  public void onFile(FileResult result) {
    var next = pending.orElseThrow();
    pending = Optional.empty();
    switch (result) {
      case Stored(var restart) -> {
        planned.set(restart);
        next.done().run();
      }
      case Failed(var cause) -> next.failed().accept(cause);
    }
  }

  /** Answers once the change is on disk. */
  public void change(RestartSchedule request, Consumer<OperatorAnswer> reply) {
    var wanted = request.wanted();
    if (pending.isPresent()) {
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

  /** Called periodically. Calls {@code begin} when the restart is due. */
  public void look(boolean paused, InstantSource clock, Consumer<RestartRequest> begin) {
    if (pending.isPresent() || planned.get().isEmpty()) {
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
                // Check again, because a slow disk may have delayed the restart too much.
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
    access(
        () -> {
          file.write(wanted);
          return wanted;
        },
        then,
        failure -> failed.accept(failure.toString()));
  }
}
