package dev.matriarch.backup.restore;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.backup.RecoveryRequest;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.restore.RestorePlan;
import dev.matriarch.protocol.restore.RestoreTestRules;
import dev.matriarch.protocol.restore.TestRepetition;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.backup.RestoreTestReport;
import dev.matriarch.protocol.status.backup.RestoreTestReport.Canceled;
import dev.matriarch.protocol.status.backup.RestoreTestReport.Job;
import dev.matriarch.protocol.status.backup.RestoreTestReport.Result;
import dev.matriarch.protocol.status.backup.RestoreTestReport.State;
import dev.matriarch.protocol.status.text.DisplayText;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.StepFile;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the restore tests of this member, keeps the cluster's newest result, and repeats a canceled
 * test. Used only by the operator actor; one thread at a time does the work on files.
 */
public final class RestoreTests {
  private static final Logger LOG = LoggerFactory.getLogger(RestoreTests.class);
  private static final Duration RETRY_AFTER = Duration.ofMinutes(1);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  private final PostgresHost host;
  private final AtomicReference<RestoreTestReport> report;
  private final StepFile<Result> file;

  /** This member's test without a result. It is written at the start, because an agent can die. */
  private final StepFile<Canceled> unfinished;

  private Optional<Duration> calmSince = Optional.empty();
  private Optional<BackgroundTask> worker = Optional.empty();
  private boolean beganAsLeader;

  /** Completes with the reason when the current test must give way. */
  private CompletableFuture<String> canceled = new CompletableFuture<>();

  private volatile Optional<Result> stored = Optional.empty();
  private volatile boolean isTidy;
  private volatile Duration retryAt = Duration.ZERO;

  public RestoreTests(PostgresHost host) {
    this.host = host;
    report = host.resources().restoreTests();
    file = StepFile.of(host, "restore-test-result", Result.class);
    unfinished = StepFile.of(host, "restore-test-unfinished", Canceled.class);
  }

  /** Called every second. */
  public void look(NodeView view) {
    for (var member : view.members().values()) {
      var other = member.restoreTests();
      report.updateAndGet(it -> it.merged(other.last(), other.canceled()));
    }
    view.record().ifPresent(record -> report.updateAndGet(it -> judged(it, record, view)));
    if (worker.filter(BackgroundTask::isAlive).isPresent()) {
      RestoreTestRules.reasonToCancel(beganAsLeader, view).ifPresent(this::cancel);
    } else if (needsTidying() && HostClock.now().compareTo(retryAt) >= 0) {
      enqueue(this::tidy);
    }
  }

  private static RestoreTestReport judged(
      RestoreTestReport known, ClusterRecord record, NodeView view) {
    var backup = view.settings().backup();
    return known.withOutdated(
        known.last().filter(it -> RestoreTestRules.isOutdated(it, record, backup)).isPresent());
  }

  /** Whether this member should now start a test in place of a canceled one. Called regularly. */
  public boolean repeats(NodeView view, Duration now) {
    if (known().canceled().isEmpty() || known().runs() || !TestRepetition.isOwn(view)) {
      calmSince = Optional.empty();
      return false;
    }
    calmSince = Optional.of(calmSince.orElse(now));
    return now.minus(calmSince.get()).compareTo(TestRepetition.PAUSE) >= 0;
  }

  /** Starts a test, or joins the running one. The text of a successful answer is the job's ID. */
  public OperatorAnswer start(NodeView view) {
    if (!known().runs()) {
      var obstacle = RestoreTestRules.obstacle(view);
      if (obstacle.isPresent()) {
        return OperatorAnswer.notPossible(obstacle.get());
      }
      var id = System.currentTimeMillis();
      var reason = new CompletableFuture<String>();
      canceled = reason;
      calmSince = Optional.empty();
      beganAsLeader = view.holdsLease();
      show(id, "reading the repository");
      enqueue(() -> run(id, view, reason));
    }
    return new OperatorAnswer(
        OperatorAnswer.Result.DONE, Long.toString(known().job().orElseThrow().id()));
  }

  public void cancel(String reason) {
    canceled.complete(reason);
  }

  /** Gives a running test the time to stop its server. The next agent deletes what is left. */
  public void close() {
    cancel("the agent is stopping");
    if (known().runs()) {
      worker.ifPresent(it -> join(it, CLOSE_TIMEOUT));
    }
  }

  private void run(long id, NodeView view, CompletableFuture<String> reason) {
    tidy();
    remember("its agent was restarted");
    // Only the check is interrupted, and never the cleanup.
    var task = new FutureTask<>(() -> check(id, view));
    var thread = begin(task);
    var _ = reason.thenRun(thread::interrupt);
    while (thread.isAlive()) {
      join(thread, PostgresHost.LOCAL_WORK);
    }
    var ended = outcome(id, task, reason);
    if (ended.state() == State.CANCELED) {
      remember(ended.text());
    }
    show(id, "deleting the copy");
    tidy();
    var subject = RestoreTestRules.subject(view.record().orElseThrow(), view.settings().backup());
    report.updateAndGet(it -> it.after(ended, name(), Instant.now().getEpochSecond(), subject));
    tidy();
  }

  private void remember(String reason) {
    try {
      unfinished.write(known().cancellation(name(), Instant.now().getEpochSecond(), reason));
    } catch (IOException e) {
      LOG.warn("could not write {}: {}", unfinished.path(), StepFailure.reason(e));
    }
  }

  private String name() {
    return host.agent().name().value();
  }

  private String check(long id, NodeView view) throws IOException, InterruptedException {
    TestCopy.cleanUp(host);
    var began = HostClock.now();
    var planned = new RestorePlanner(host, view).plan(RecoveryRequest.LATEST, RestorePlan.TEST);
    var plan = planned.plan();
    LOG.info("testing the restore of backup {}", plan.backup());
    var lastCommit =
        new TestCopy(host, plan).check(view.settings(), planned.wal(), it -> show(id, it));
    return "backup %s was restored and checked on %s in %d s%s"
        .formatted(
            plan.backup(),
            host.agent().name(),
            HostClock.now().minus(began).toSeconds(),
            lastCommit.map(", up to the commit at "::concat).orElse(""));
  }

  private static Job outcome(long id, Future<String> task, Future<String> canceled) {
    if (task.state() == Future.State.SUCCESS) {
      LOG.info("the restore test passed: {}", task.resultNow());
      return new Job(id, State.PASSED, task.resultNow());
    }
    if (canceled.isDone()) {
      LOG.info("the restore test was canceled: {}", canceled.resultNow());
      return new Job(id, State.CANCELED, canceled.resultNow());
    }
    var reason = StepFailure.reason(task.exceptionNow());
    LOG.warn("the restore test failed: {}", reason);
    return new Job(id, State.FAILED, DisplayText.shortened(reason.replace('\n', ' ')));
  }

  private boolean needsTidying() {
    return !isTidy || !stored.equals(known().last());
  }

  /** Deletes any copy, and brings the stored and the published result up to date. */
  private void tidy() {
    try {
      isTidy = false;
      stored = read(file);
      var open = known().runs() ? Optional.<Canceled>empty() : read(unfinished);
      var merged = report.updateAndGet(it -> it.merged(stored, open));
      var last = merged.last();
      TestCopy.cleanUp(host);
      if (!last.equals(stored)) {
        file.write(last.orElseThrow());
        stored = last;
      }
      if (open.isPresent() && merged.canceled().isEmpty()) {
        unfinished.delete();
      }
      isTidy = true;
    } catch (IOException | RuntimeException e) {
      retryAt = HostClock.now().plus(RETRY_AFTER);
      LOG.warn("could not clean up after the restore test: {}", StepFailure.reason(e));
    }
  }

  private static <T> Optional<T> read(StepFile<T> state) throws IOException {
    try {
      return state.read();
    } catch (StepFailure _) {
      return Optional.empty(); // the other members know it too
    }
  }

  private RestoreTestReport known() {
    return Objects.requireNonNull(report.get());
  }

  private void show(long id, String activity) {
    report.updateAndGet(it -> it.with(new Job(id, State.RUNNING, activity)));
  }

  private void enqueue(Runnable work) {
    var previous = worker.filter(BackgroundTask::isAlive);
    worker =
        Optional.of(
            begin(() -> {
              previous.ifPresent(it -> join(it, PostgresHost.LOCAL_WORK));
              work.run();
            }));
  }

  private static BackgroundTask begin(Runnable work) {
    return BackgroundTask.start("restore-test", work);
  }

  private static void join(BackgroundTask thread, Duration timeout) {
    try {
      var _ = thread.join(timeout);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
