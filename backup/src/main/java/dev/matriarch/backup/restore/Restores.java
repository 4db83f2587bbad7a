package dev.matriarch.backup.restore;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.postgres.file.GenerationFile;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.protocol.backup.RecoveryRequest;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.request.RestoreRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.response.RestoreReport;
import dev.matriarch.protocol.restore.RestorePlan;
import dev.matriarch.protocol.restore.RestoreRules;
import dev.matriarch.protocol.restore.RestoreState;
import dev.matriarch.protocol.restore.RestoreState.Step;
import dev.matriarch.replacement.OwnAgent;
import dev.matriarch.replacement.ReplacedData;
import dev.matriarch.replacement.ResponseJson;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.StepFile;
import dev.matriarch.replacement.UpgradeLinks;
import dev.matriarch.replacement.WalSwitch;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.ZoneId;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the steps of {@code matriarch restore} on this member, which has one restore at most. */
public final class Restores {
  private static final Logger LOG = LoggerFactory.getLogger(Restores.class);

  private final PostgresHost host;
  private final OwnAgent cluster;
  private final UpgradeLinks links;
  private final StepFile<RestoreState> file;
  private final CopyWatch copy;
  private final ReentrantLock changing = new ReentrantLock();
  private volatile Optional<RestoreJob> job = Optional.empty();
  private volatile boolean isLoaded;
  private boolean hasBegun;

  public Restores(PostgresHost host, OwnAgent cluster, UpgradeLinks links) {
    this.host = host;
    this.links = links;
    this.cluster = cluster;
    file = StepFile.of(host, "restore", RestoreState.class);
    copy = new CopyWatch(host);
  }

  /** The first call continues the restore of an earlier agent. It does not block. */
  public void resume() {
    if (!hasBegun) {
      hasBegun = true;
      BlockingWork.start(
          "restore",
          () -> answer(new RestoreRequest.Status()),
          _ -> {},
          e -> LOG.warn("could not continue the restore: {}", StepFailure.reason(e)));
    }
  }

  /** Called every second. It does not block. */
  public void look() {
    host.resources()
        .restoredCopy()
        .set(job.map(RestoreJob::state).filter(it -> it.step() != Step.DONE).flatMap(copy::look));
  }

  public void close() {
    job.ifPresent(it -> it.runner().close());
  }

  /** Returns at once; {@code reply} is called on another thread. */
  public void take(RestoreRequest request, Consumer<OperatorAnswer> reply) {
    BlockingWork.start(
        "restore",
        () -> new OperatorAnswer(Result.DONE, answer(request)),
        reply,
        e -> reply.accept(StepFailure.answer(e)));
  }

  /** Returns JSON. */
  private String answer(RestoreRequest request)
      throws IOException, SQLException, InterruptedException {
    if (isLoaded && request instanceof RestoreRequest.Status) {
      return status();
    }
    changing.lock();
    try {
      load();
      var replaced = new ReplacedData(host, cluster.view(), Restores::isReplaced);
      switch (request) {
        case RestoreRequest.Status() -> {}
        case RestoreRequest.Archive() -> new WalSwitch(host).run();
        case RestoreRequest.Begin begin -> begin(begin);
        case RestoreRequest.Confirm confirm -> confirm(confirm);
        case RestoreRequest.Abort() -> abort();
        case RestoreRequest.Replaced() -> {
          return replaced.json();
        }
        case RestoreRequest.Finish(var directories) -> {
          replaced.delete(directories);
          if (job.filter(it -> it.state().step() == Step.DONE).isPresent()) {
            file.delete();
            job = Optional.empty();
          }
        }
      }
      return status();
    } finally {
      changing.unlock();
    }
  }

  private static boolean isReplaced(Path directory, ClusterRecord record) throws IOException {
    var control = ControlFile.read(directory);
    return control.isPresent()
        && RestoreRules.isReplaced(
            record, control.get().systemIdentifier(), new GenerationFile(directory).read());
  }

  @GuardedBy("changing")
  private void load() throws IOException {
    if (!isLoaded) {
      var stored = file.read();
      if (stored.isPresent()) {
        start(stored.get().afterRestart(), false);
      }
      isLoaded = true;
    }
  }

  @GuardedBy("changing")
  private void start(RestoreState state, boolean isRequested) throws IOException {
    var next = new RestoreJob(host, cluster, new MembersCheck(host, links), file, state);
    next.runner().start(isRequested);
    job = Optional.of(next);
  }

  @GuardedBy("changing")
  private void begin(RestoreRequest.Begin request) throws IOException {
    if (job.filter(it -> it.state().step() != Step.DONE).isPresent()) {
      throw new StepFailure("a restore exists on this member. Confirm or abort it first.");
    }
    var view = cluster.view();
    StepFailure.ifAny(RestoreRules.obstacle(view).stream().toList());
    var recovery =
        new RecoveryRequest(
            request.target(), Optional.empty(), request.stopsAtHole(), request.allowsDamage());
    var planned = new RestorePlanner(host, view).plan(recovery, RestorePlan.RESTORE);
    var plan = planned.plan();
    RequiredWal.file(host).write(new RequiredWal(plan.suffix(), planned.wal()));
    var consent = new RestoreState.Consent(request.ignoresUnreachable());
    start(RestoreState.begun(plan, Optional.of(consent).filter(_ -> request.isConfirmed())), true);
  }

  @GuardedBy("changing")
  private void confirm(RestoreRequest.Confirm request) throws IOException {
    var current = current();
    var state = current.state();
    if (!current.path().toString().equals(request.directory())) {
      throw new StepFailure("another restore has begun meanwhile. Run the command again.");
    }
    if (state.step() != Step.READY && !state.step().isOutage()) {
      throw new StepFailure("the restore is not waiting for a confirmation");
    }
    if (!state.isRunning()) {
      start(state.confirmed(new RestoreState.Consent(request.ignoresUnreachable())), true);
    }
  }

  @GuardedBy("changing")
  private void abort() throws IOException, InterruptedException {
    var current = current();
    current.discard();
    job = Optional.empty();
    LOG.info("aborted the restore, and deleted {}", current.path());
  }

  private RestoreJob current() {
    return job.filter(it -> it.state().step() != Step.DONE)
        .orElseThrow(() -> new StepFailure("no restore is in progress on this member"));
  }

  private String status() throws IOException {
    var current = job;
    return current.isEmpty() ? "{}" : ResponseJson.write(report(current.get()));
  }

  private RestoreReport report(RestoreJob current) throws IOException {
    var state = current.state();
    var isRestored =
        !state.isRunning() && (state.step() == Step.READY || state.step() == Step.DONE);
    var waits = isRestored && state.step() == Step.READY;
    return new RestoreReport(
        state.step().name().toLowerCase(Locale.ROOT),
        state.isRunning(),
        state.plan().target(),
        state.plan().backup(),
        state.plan().timeline(),
        current.path().toString(),
        PrivateServer.PORT,
        host.settings().superuser().username(),
        state.isRunning() ? Optional.of(current.runner().activity()) : Optional.empty(),
        state.lastCommit(),
        state.error(),
        isRestored ? Optional.of(Subscriptions.of(host, current.path())) : Optional.empty(),
        state.plan().damage(),
        waits ? Optional.of(PsqlCommands.of(host, current.path())) : Optional.empty(),
        Optional.of(
            MoveAside.timeOf(state.plan().suffix()).atZone(ZoneId.systemDefault()).toEpochSecond()),
        waits ? Optional.of(current.hasMissedTarget()) : Optional.empty());
  }
}
