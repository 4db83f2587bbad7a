package dev.matriarch.backup.restore;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.protocol.backup.RecoveryRequest;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.DumpRequest;
import dev.matriarch.protocol.response.DumpReport;
import dev.matriarch.protocol.restore.RestorePlan;
import dev.matriarch.protocol.restore.RestoreRules;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.replacement.ResponseJson;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.StepFile;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the steps of {@code matriarch restore --dump} on this member, one dump at a time. */
public final class Dumps {
  private static final Logger LOG = LoggerFactory.getLogger(Dumps.class);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  private final PostgresHost host;
  private final Supplier<NodeView> views;
  private final Duration keepFor;
  private final StepFile<DumpState> file;
  private final ReentrantLock changing = new ReentrantLock();
  private volatile Optional<DumpJob> job = Optional.empty();
  private volatile boolean isLoaded;
  private boolean hasBegun;

  /** {@code keepFor} is how long a copy that lacks a named table waits for another request. */
  public Dumps(PostgresHost host, Supplier<NodeView> views, Duration keepFor) {
    this.host = host;
    this.views = views;
    this.keepFor = keepFor;
    file = StepFile.of(host, "dump", DumpState.class);
  }

  /** The first call deletes the copy that an earlier agent has left. It does not block. */
  public void resume() {
    if (!hasBegun) {
      hasBegun = true;
      BlockingWork.start(
          "dump",
          () -> answer(new DumpRequest.Status()),
          _ -> {},
          e -> LOG.warn("could not clean up after the last dump: {}", StepFailure.reason(e)));
    }
  }

  public boolean hasCopy() {
    return unfinished().isPresent();
  }

  /** Gives a running dump the time to stop its server. The next agent deletes what is left. */
  public void close() {
    var current = unfinished();
    if (current.isPresent()) {
      current.get().cancel("the agent was stopped");
      try {
        current.get().awaitEnd(CLOSE_TIMEOUT);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Returns at once; {@code reply} is called on another thread. */
  public void take(DumpRequest request, Consumer<OperatorAnswer> reply) {
    BlockingWork.start(
        "dump",
        () ->
            new OperatorAnswer(
                OperatorAnswer.Result.DONE, answer(request).map(ResponseJson::write).orElse("{}")),
        reply,
        e -> reply.accept(StepFailure.answer(e)));
  }

  Optional<DumpReport> answer(DumpRequest request) throws IOException, InterruptedException {
    if (isLoaded && request instanceof DumpRequest.Status) {
      return status();
    }
    changing.lock();
    try {
      load();
      switch (request) {
        case DumpRequest.Status() -> {}
        case DumpRequest.Begin begin -> begin(begin);
        case DumpRequest.Abort() -> abort();
      }
      return status();
    } finally {
      changing.unlock();
    }
  }

  @GuardedBy("changing")
  private void load() throws IOException {
    if (!isLoaded) {
      var stored = file.read();
      if (stored.isPresent()) {
        var earlier = new DumpJob(host, views, file, keepFor, stored.get());
        earlier.recover();
        job = Optional.of(earlier);
      }
      isLoaded = true;
    }
  }

  @GuardedBy("changing")
  private void begin(DumpRequest.Begin request) throws IOException {
    var current = unfinished();
    if (current.isPresent()) {
      if (current.get().reuse(request)) {
        return;
      }
      throw new StepFailure(
          "a dump is in progress on this member. Run `matriarch restore --dump --abort` first.");
    }
    if (job.isPresent()) {
      job.get().deleteLeftovers();
    }
    var view = views.get();
    StepFailure.ifAny(RestoreRules.unconfigured(view).stream().toList());
    var recovery =
        new RecoveryRequest(
            request.target(), Optional.empty(), request.stopsAtHole(), request.allowsDamage());
    var planned = new RestorePlanner(host, view).plan(recovery, RestorePlan.DUMP);
    var state =
        DumpState.begun(
            planned.plan(), System.currentTimeMillis(), request.database(), request.tables());
    var next = new DumpJob(host, views, file, keepFor, state);
    next.start(planned.wal());
    job = Optional.of(next);
  }

  @GuardedBy("changing")
  private void abort() throws IOException, InterruptedException {
    var current = job.orElseThrow(() -> new StepFailure("no dump is in progress on this member"));
    current.cancel("it was aborted");
    current.awaitEnd(PostgresHost.LOCAL_WORK);
    current.deleteLeftovers();
  }

  private Optional<DumpJob> unfinished() {
    return job.filter(it -> !it.state().hasEnded());
  }

  private Optional<DumpReport> status() throws IOException {
    var current = job;
    return current.isEmpty() ? Optional.empty() : current.get().report();
  }
}
