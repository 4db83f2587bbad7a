package dev.matriarch.replacement;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.operator.request.SettingsRequest;
import dev.matriarch.protocol.procedure.Action;
import dev.matriarch.protocol.procedure.Steps;
import dev.matriarch.protocol.status.NodeView;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs the actions of a procedure's {@link Steps} on a thread of its own, and stores each step,
 * until the procedure ends or needs the operator. It decides nothing.
 *
 * @param <T> the stored part of the steps
 */
public final class StepRunner<S extends Steps<S, W>, W, T> {
  private static final Logger LOG = LoggerFactory.getLogger(StepRunner.class);
  private static final Duration POLL_EVERY = Duration.ofMillis(20);

  /** A limited wait lasts this much longer than {@code ttl}. */
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** What differs between the procedures. */
  public interface Job<S, W, T> {
    /** Blocks. {@code runner} takes the progress. */
    S perform(W work, StepRunner<?, ?, ?> runner)
        throws IOException, SQLException, InterruptedException;

    T stored(S steps);

    /** Warnings for the log, once the steps have stopped running. */
    List<String> failures(S steps);

    /** The data for a cutover; empty if it is in the data directory. */
    default Optional<Path> newData() throws IOException {
      return Optional.empty();
    }

    /** Called before the new data is inspected, while PostgreSQL is stopped. */
    default void completeNewData(S steps) throws IOException {}
  }

  private final PostgresHost host;
  private final OwnAgent agent;
  private final StepFile<T> file;
  private final Job<S, W, T> job;
  private final BackgroundTask thread;
  private volatile S steps;
  private volatile String activity = "starting";
  private volatile boolean isClosed;

  @GuardedBy("this")
  private Optional<String> aborted = Optional.empty();

  private Duration stepBegan = HostClock.now();

  public StepRunner(
      PostgresHost host, OwnAgent agent, StepFile<T> file, Job<S, W, T> job, S steps) {
    this.host = host;
    this.agent = agent;
    this.file = file;
    this.job = job;
    this.steps = steps;
    thread = new BackgroundTask(String.valueOf(file.path().getFileName()), this::run);
  }

  /**
   * Stores the step, and continues from it.
   *
   * @param isRequested an operator's request is refused while another procedure runs, but the work
   *     of an earlier agent is not
   */
  public void start(boolean isRequested) throws IOException {
    var conflict = steps.procedure().flatMap(agent::begin);
    if (isRequested && conflict.isPresent()) {
      throw new StepFailure(conflict.get());
    }
    try {
      file.write(state());
    } catch (IOException e) {
      steps.procedure().ifPresent(agent::end);
      throw e;
    }
    thread.start();
  }

  public T state() {
    return job.stored(steps);
  }

  public String activity() {
    return activity;
  }

  /** Shows and logs what the procedure is doing. */
  public void report(String what) {
    LOG.info("{}: {}", thread.name(), what);
    show(what);
  }

  public void show(String what) {
    activity = what;
  }

  /** Leaves the stored step as it is. */
  public void close() {
    isClosed = true;
    thread.interrupt();
  }

  /** Makes the current action fail. Returns false if it is too late. */
  public synchronized boolean abort(String why) {
    if (steps.isAbortable() && aborted.isEmpty()) {
      aborted = Optional.of(why);
      thread.interrupt();
    }
    return steps.isAbortable();
  }

  /** Waits until the steps have stopped running, and stores {@code last} in their place. */
  public void endAt(S last) throws IOException, InterruptedException {
    thread.join();
    file.write(job.stored(last));
    steps = last;
  }

  private void run() {
    var reported = "";
    while (steps.isRunning() && !isClosed) {
      var view = agent.views().get().filter(it -> it.record().isPresent());
      if (view.isEmpty()) {
        LockSupport.parkNanos(POLL_EVERY.toNanos());
        continue;
      }
      if (!reported.equals(steps.activity())) {
        reported = steps.activity();
        report(reported);
      }
      S next;
      try {
        next = perform(steps.next(view.get()), view.get());
      } catch (IOException | SQLException | InterruptedException | RuntimeException e) {
        LOG.info("{}: a step has failed: {}", thread.name(), StepFailure.reason(e));
        next = steps.failed(StepFailure.reason(e), view.get());
      }
      advance(next, view.get());
    }
    if (isClosed) {
      steps.procedure().ifPresent(agent::end);
    } else {
      job.failures(steps).forEach(it -> LOG.warn("{}", it));
    }
  }

  /** An abort takes effect before the next step is stored, or is judged by that step. */
  private synchronized void advance(S result, NodeView view) {
    var _ = Thread.interrupted();
    var next = aborted.map(it -> steps.failed(it, view)).orElse(result);
    aborted = Optional.empty();
    if (isClosed || next.equals(steps)) {
      return;
    }
    try {
      if (!job.stored(next).equals(state())) {
        file.write(job.stored(next));
      }
    } catch (IOException e) {
      next =
          steps.failed("could not store the state of the %s: %s".formatted(thread.name(), e), view);
    }
    if (!next.procedure().equals(steps.procedure())) {
      steps.procedure().ifPresent(agent::end);
      var _ = next.procedure().flatMap(agent::begin);
    }
    steps = next;
    stepBegan = HostClock.now();
  }

  private S perform(Action<S, W> action, NodeView view)
      throws IOException, SQLException, InterruptedException {
    return switch (action) {
      case Action.Proceed(var next) -> next;
      case Action.Perform(var work) -> job.perform(work, this);
      case Action.Wait(var obstacle, var isLimited) -> {
        var deadline = stepBegan.plus(PATIENCE).plus(view.settings().ttl());
        if (isLimited && HostClock.now().compareTo(deadline) > 0) {
          throw new StepFailure(obstacle);
        }
        Thread.sleep(POLL_EVERY);
        yield steps;
      }
      case Action.SwitchOver(var request, var next) -> {
        agent.require("switch over to " + view.self().node(), request);
        yield next;
      }
      case Action.SetPause(var isPaused, var next) -> {
        agent.require(
            isPaused ? "pause the cluster" : "resume the cluster",
            new SettingsRequest(false, Mode.pausePatch(isPaused), Optional.empty()));
        yield next;
      }
      case Action.CommitAndArchive(var next) -> {
        new WalSwitch(host).run();
        yield next;
      }
      case Action.AskNode(var request, var next) -> {
        agent.askNode(request);
        yield next;
      }
      case Action.Inspect(var next) -> {
        job.completeNewData(steps);
        yield next.apply(NewData.in(host, job.newData().map(Path::toString)).offer());
      }
      case Action.CheckUnmoved(var unmoved, var moved) -> {
        var data = job.newData();
        yield data.isPresent()
                && NewData.isComplete(data.get())
                && NewData.isComplete(host.dataDir())
            ? unmoved
            : moved;
      }
    };
  }
}
