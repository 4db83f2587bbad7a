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
 * The restart of this member's PostgreSQL that is scheduled. Touched by its actor only.
 *
 * <p>It is forgotten, on disk too, before it begins: so it happens once at most, whatever becomes
 * of the agent.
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
   * Begins to read the file.
   *
   * @param planned gets what is scheduled, for others to see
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

  /** Answers when it is on disk. */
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

  /** Again and again; {@code begin} is called when it is due. */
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
    access(
        () -> {
          file.write(wanted);
          return wanted;
        },
        then,
        failure -> failed.accept(failure.toString()));
  }
}
