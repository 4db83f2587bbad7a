package dev.matriarch.backup.restore;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.backup.dump.DumpFiles;
import dev.matriarch.backup.dump.DumpRefusal;
import dev.matriarch.backup.restore.DumpState.Step;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.backup.ExpectedWal;
import dev.matriarch.protocol.operator.request.DumpRequest;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.response.DumpReport;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.text.ProgressText;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.StepFile;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One dump, on a thread of its own. However it ends, it deletes its copy. */
final class DumpJob {
  private static final Logger LOG = LoggerFactory.getLogger(DumpJob.class);

  private final Supplier<NodeView> views;
  private final StepFile<DumpState> file;
  private final Duration keepFor;
  private final DumpCopy copy;
  private final DumpFiles files;
  private volatile Optional<BackgroundTask> thread = Optional.empty();
  private volatile DumpState state;
  private volatile String activity = "starting";

  @GuardedBy("this")
  private Optional<String> canceled = Optional.empty();

  @GuardedBy("this")
  private boolean isEnding;

  /** {@code keepFor} is how long the copy waits for a request with other names. */
  DumpJob(
      PostgresHost host,
      Supplier<NodeView> views,
      StepFile<DumpState> file,
      Duration keepFor,
      DumpState state)
      throws IOException {
    this.views = views;
    this.file = file;
    this.keepFor = keepFor;
    this.state = state;
    copy = new DumpCopy(host, state.plan());
    files = new DumpFiles(DumpFiles.directoryFor(host.dataDir()), state.name());
  }

  DumpState state() {
    return state;
  }

  void start(ExpectedWal wal) throws IOException {
    // The name has the local time, which can repeat, and a failure deletes the files.
    if (Files.exists(files.data())) {
      throw new StepFailure("%s exists. Try again.".formatted(files.data()));
    }
    file.write(state);
    thread = Optional.of(BackgroundTask.start("dump", () -> run(wal)));
  }

  /** Only deletes what the dump of an earlier agent has left. */
  void recover() {
    if (!state.hasEnded()) {
      state = state.at(Step.RUNNING, Optional.empty());
      thread =
          Optional.of(
              BackgroundTask.start("dump", () -> end(Optional.of("the agent was restarted"))));
    }
  }

  /** Returns false unless the copy was waiting, and is at the request's target. */
  synchronized boolean reuse(DumpRequest.Begin request) {
    if (state.step() != Step.WAITING || !state.plan().target().equals(request.target().text())) {
      return false;
    }
    state = state.of(request.database(), request.tables());
    notifyAll();
    return true;
  }

  /** The deletion of the copy is never interrupted. */
  synchronized void cancel(String reason) {
    if (!isEnding) {
      canceled = Optional.of(reason);
      thread.ifPresent(BackgroundTask::interrupt);
    }
  }

  void awaitEnd(Duration timeout) throws InterruptedException {
    var current = thread;
    if (current.isPresent()) {
      var _ = current.get().join(timeout);
    }
  }

  /** Repeats the deletion, which may have failed. For a dump that has ended. */
  void deleteLeftovers() throws IOException {
    if (state.result().isEmpty()) {
      files.delete();
    }
    copy.delete();
  }

  private void run(ExpectedWal wal) {
    var failure = Optional.<String>empty();
    try {
      LOG.info(
          "restoring backup {} to {} for a dump", state.plan().backup(), state.plan().target());
      state = state.restored(copy.restore(views.get().settings(), wal, it -> activity = it));
      copy.guard(this::dump);
    } catch (IOException | InterruptedException | RuntimeException e) {
      failure = Optional.of(StepFailure.reason(e));
    }
    end(failure);
  }

  private void dump() throws IOException, SQLException, InterruptedException {
    while (state.result().isEmpty()) {
      activity = "dumping";
      try {
        state = state.dumped(copy.dump(views.get(), state.database(), state.tables(), files));
      } catch (DumpRefusal e) {
        files.delete();
        awaitOtherNames(String.valueOf(e.getMessage()));
      }
    }
    // After a crash from here on, the next agent keeps the files.
    file.write(state);
  }

  private synchronized void awaitOtherNames(String refusal) throws InterruptedException {
    if (!RestoreTarget.parse(state.plan().target()).moves()) {
      LOG.info("keeping the copy for another request: {}", refusal);
      state = state.at(Step.WAITING, Optional.of(refusal));
      var deadline = HostClock.now().plus(keepFor);
      while (state.step() == Step.WAITING && HostClock.now().compareTo(deadline) < 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadline.minus(HostClock.now()).toNanos());
      }
      if (state.step() != Step.WAITING) {
        return;
      }
      state = state.at(Step.RUNNING, Optional.empty());
    }
    throw new StepFailure(refusal);
  }

  private void end(Optional<String> failure) {
    Optional<String> error;
    synchronized (this) {
      isEnding = true;
      var _ = Thread.interrupted();
      error = state.result().isPresent() ? Optional.empty() : canceled.or(() -> failure);
      state = state.at(Step.RUNNING, Optional.empty());
    }
    activity = "deleting the copy";
    try {
      deleteLeftovers();
    } catch (IOException | RuntimeException e) {
      var reason = "could not delete the copy: " + StepFailure.reason(e);
      error = Optional.of(error.map(it -> it + "; " + reason).orElse(reason));
    }
    var last = state.at(state.result().isPresent() ? Step.DONE : Step.FAILED, error);
    last.result().ifPresent(it -> LOG.info("wrote the dump {}", it.file()));
    error.ifPresent(it -> LOG.warn("the dump has stopped: {}", it));
    try {
      file.write(last);
    } catch (IOException e) {
      LOG.warn("could not store the result of the dump: {}", StepFailure.reason(e));
    }
    state = last;
  }

  /** Empty once the operator has deleted the file. */
  Optional<DumpReport> report() throws IOException {
    var now = state;
    if (now.step() == Step.DONE && Files.notExists(files.data())) {
      return Optional.empty();
    }
    return Optional.of(
        new DumpReport(
            now.step().name().toLowerCase(Locale.ROOT),
            now.startedAt(),
            now.plan().target(),
            now.plan().backup(),
            copy.path().toString(),
            now.database(),
            now.tables(),
            now.step() == Step.RUNNING ? Optional.of(activity + written()) : Optional.empty(),
            now.lastCommit(),
            now.error(),
            now.result(),
            now.plan().damage()));
  }

  /** The final size is not known, so this changes whenever the file has doubled. */
  private String written() {
    var bytes = Long.highestOneBit(files.partial().toFile().length());
    return bytes < 1 << 20 ? "" : ": %s written".formatted(ProgressText.size(bytes));
  }
}
