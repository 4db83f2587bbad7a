package dev.matriarch.app.callback;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.PgCommand;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs scripts one at a time in the background. A new script first terminates the running one and
 * its children, so that a slow script cannot add a virtual IP address after its removal.
 */
final class ScriptLane {
  private static final Logger LOG = LoggerFactory.getLogger(ScriptLane.class);
  private static final Duration NO_LIMIT = Duration.ofDays(1);

  private final Semaphore running = new Semaphore(1);

  @GuardedBy("this")
  private Optional<BackgroundTask> latest = Optional.empty();

  private final Problems problems;

  ScriptLane(Problems problems) {
    this.problems = problems;
  }

  /** Returns at once; the script starts when the previous one has exited. */
  synchronized void run(Optional<String> osUser, List<String> argv) {
    latest.ifPresent(BackgroundTask::interrupt);
    latest = Optional.of(BackgroundTask.start("callback", () -> runAlone(osUser, argv)));
  }

  private void runAlone(Optional<String> osUser, List<String> argv) {
    try {
      running.acquire();
    } catch (InterruptedException e) {
      return; // superseded by a newer script
    }
    try {
      execute(osUser, argv);
    } finally {
      running.release();
    }
  }

  private void execute(Optional<String> osUser, List<String> argv) {
    var name = String.join(" ", argv.subList(argv.size() - 3, argv.size()));
    var task = "callback " + argv.get(argv.size() - 3);
    Consumer<String> failed =
        why -> {
          LOG.warn("callback {}: {}", name, why);
          problems.failed(task, why);
        };
    switch (new PgCommand(osUser, argv, Map.of()).run(NO_LIMIT)) {
      case PgCommand.Result.Exited(var code, _, _) when code == 0 -> {
        LOG.info("callback {}: {} succeeded", name, argv.getFirst());
        problems.succeeded(task);
      }
      case PgCommand.Result.Exited(var code, _, var said) ->
          failed.accept("%s exited with status %d: %s".formatted(argv.getFirst(), code, said));
      case PgCommand.Result.TimedOut(var limit, _) ->
          failed.accept("%s timed out after %s".formatted(argv.getFirst(), limit));
      case PgCommand.Result.NotRun(var reason) when Thread.currentThread().isInterrupted() ->
          LOG.info(
              "callback {}: {} (superseded by a newer callback, or the agent is stopping)",
              name,
              reason);
      case PgCommand.Result.NotRun(var reason) -> failed.accept(reason);
    }
  }

  /** Waits for the latest script, and terminates it on timeout. */
  void finish(Duration patience) {
    Optional<BackgroundTask> last;
    synchronized (this) {
      last = latest;
    }
    try {
      if (last.isPresent() && !last.get().join(patience)) {
        last.get().interrupt();
        last.get().join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
