package dev.matriarch.actors.restore;

import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.replacement.ClusterControl;
import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.actors.replacement.StepFile;
import dev.matriarch.actors.upgrade.UpgradeLinks;
import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.restore.RestoreState;
import dev.matriarch.protocol.restore.RestoreState.Step;
import dev.matriarch.protocol.restore.RestoreSteps;
import dev.matriarch.protocol.restore.RestoreSteps.Action;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes a restore from step to step, on a thread of its own, until it needs the operator. */
final class RestoreJob {
  private static final Logger LOG = LoggerFactory.getLogger(RestoreJob.class);

  private final PostgresHost host;
  private final ClusterControl cluster;
  private final StepFile<RestoreState> file;
  private final RestoreDirectory directory;
  private final PrivateServer server;
  private final MembersCheck members;
  private final Thread thread = Thread.ofPlatform().daemon().name("restore").unstarted(this::run);
  private volatile RestoreState state;
  private volatile String activity = "starting";
  private volatile boolean isCanceled;

  /** Stores the state, and continues from it. */
  static RestoreJob start(
      PostgresHost host, UpgradeLinks links, StepFile<RestoreState> file, RestoreState state)
      throws IOException {
    var job = new RestoreJob(host, links, file, state);
    file.write(state);
    job.thread.start();
    return job;
  }

  private RestoreJob(
      PostgresHost host, UpgradeLinks links, StepFile<RestoreState> file, RestoreState state)
      throws IOException {
    this.host = host;
    cluster = links.cluster();
    members = new MembersCheck(host, links);
    this.file = file;
    this.state = state;
    directory = new RestoreDirectory(host, state.plan());
    server = new PrivateServer(host, state.plan());
  }

  RestoreState state() {
    return state;
  }

  String activity() {
    return activity;
  }

  Path path() throws IOException {
    return directory.path();
  }

  /** Leaves the stored state as it is. */
  void cancel() {
    isCanceled = true;
    thread.interrupt();
  }

  /** Deletes all that the restore has made. */
  void discard() throws IOException, InterruptedException {
    synchronized (this) {
      if (state.step().isOutage() || (state.step() == Step.READY && state.isRunning())) {
        throw new StepFailure(
            "the data is already being replaced. Complete that with `matriarch restore --confirm`;"
                + " `matriarch accept-data` can then return to the former data.");
      }
      cancel();
    }
    thread.join();
    // If this is interrupted, the next agent must not recover what is left.
    save(state.halted(Step.FAILED, "the restore was aborted"));
    server.stop();
    directory.delete();
    file.delete();
  }

  private void run() {
    try {
      while (state.isRunning() && !isCanceled) {
        var next = attempt();
        synchronized (this) {
          if (!isCanceled) {
            save(next);
          }
        }
      }
    } catch (IOException e) {
      state = state.halted(state.step(), "could not store the state of the restore: " + e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    state.error().ifPresent(it -> LOG.warn("the restore has stopped: {}", it));
  }

  private RestoreState attempt() throws InterruptedException {
    try {
      return switch (state.step()) {
        case COPYING -> copy();
        case RECOVERING -> recover();
        case READY -> prepare();
        case STOPPING, REPLACING -> advance();
        case DONE, FAILED -> state;
      };
    } catch (IOException | SQLException | RuntimeException e) {
      return isCanceled ? state : failed(StepFailure.reason(e));
    }
  }

  private RestoreState failed(String reason) throws InterruptedException {
    return RestoreSteps.failed(state, state.step() == Step.STOPPING ? reason + resume() : reason);
  }

  private String resume() throws InterruptedException {
    try {
      if (RestoreSteps.resumesOnFailure(state, cluster.record())) {
        cluster.setPause(false);
      }
      return "\nThe cluster keeps its data.";
    } catch (StepFailure e) {
      return "\nThe cluster keeps its data, but is paused. Run `matriarch resume`.";
    }
  }

  private RestoreState copy() throws IOException {
    var backup = state.plan().backup();
    LOG.info("restoring backup {} into {}", backup, path());
    directory.copy(it -> activity = "copying backup %s: %d%%".formatted(backup, it / 5 * 5));

    return state.at(Step.RECOVERING);
  }

  private RestoreState recover() throws IOException, SQLException, InterruptedException {
    activity = "starting PostgreSQL on the restored data";
    return state.ready(
        server.recover(cluster.view().settings(), it -> activity = "replaying WAL segment " + it));
  }

  /** All that can fail without an outage comes first. */
  private RestoreState prepare() throws IOException, SQLException, InterruptedException {
    activity = "preparing to replace the data";

    members.run(path());
    // A server that was killed has to be shut down cleanly.
    var _ = server.recover(cluster.view().settings(), _ -> {});
    server.stop();
    server.requireTimeline();
    return advance();
  }

  private RestoreState advance() throws IOException, InterruptedException {
    return switch (RestoreSteps.next(state, cluster.view())) {
      case Action.TakePrimary() -> {
        cluster.takePrimary();
        yield advance();
      }
      case Action.Pause(var next) -> {
        save(next);
        activity = "stopping the primary";
        cluster.setPause(true);
        yield state;
      }
      case Action.AwaitPause() -> {
        cluster.awaitPause(ignoresUnreachable());
        yield state;
      }
      case Action.Stop() -> {
        LOG.warn("stopping PostgreSQL to restore the data of {}", state.plan().target());
        StepFailure.unless(host.stop(false));
        yield state.at(Step.REPLACING);
      }
      case Action.Accept() -> {
        accept();
        yield finish();
      }
      case Action.Finish() -> finish();
      case Action.Fail(var reason) -> failed(reason);
      case Action.GiveUp(var reason) -> state.halted(Step.FAILED, reason);
    };
  }

  private void accept() throws IOException, InterruptedException {
    activity = "replacing the data directory";
    if (Files.exists(path())) {
      server.cleanUp();
      directory.adoptConfiguration();
      directory.releaseTimelines(state.pause().orElseThrow().timeline());
    }
    cluster.accept(Optional.of(path()), ignoresUnreachable());
  }

  private RestoreState finish() throws InterruptedException {
    activity = "waiting for the new primary";
    try {
      cluster.awaitPrimary();
      // A full backup would expire older ones.
      cluster.startBackup(new BackupRequest(Optional.of("diff"), false));
      return state.at(Step.DONE);
    } catch (StepFailure e) {
      return state.halted(Step.DONE, StepFailure.reason(e));
    }
  }

  private boolean ignoresUnreachable() {
    return state.consent().orElseThrow().ignoresUnreachable();
  }

  private void save(RestoreState next) throws IOException {
    file.write(next);
    state = next;
  }
}
