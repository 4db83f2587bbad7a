package dev.matriarch.backup.restore;

import dev.matriarch.backup.repository.Meter;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.restore.RestoreState;
import dev.matriarch.protocol.restore.RestoreSteps;
import dev.matriarch.protocol.restore.RestoreSteps.Work;
import dev.matriarch.replacement.OwnAgent;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.StepFile;
import dev.matriarch.replacement.StepRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Does the work of {@link RestoreSteps}. */
final class RestoreJob implements StepRunner.Job<RestoreSteps, Work, RestoreState> {
  private static final String ABORTED = "the restore was aborted";

  private final PostgresHost host;
  private final OwnAgent cluster;
  private final StepFile<RestoreState> file;
  private final RestoreDirectory directory;
  private final MembersCheck members;
  private final StepRunner<RestoreSteps, Work, RestoreState> runner;

  RestoreJob(
      PostgresHost host,
      OwnAgent cluster,
      MembersCheck members,
      StepFile<RestoreState> file,
      RestoreState state)
      throws IOException {
    this.host = host;
    this.cluster = cluster;
    this.members = members;
    this.file = file;
    directory = new RestoreDirectory(host, state.plan());
    runner = new StepRunner<>(host, cluster, file, this, RestoreSteps.of(state));
  }

  StepRunner<?, ?, RestoreState> runner() {
    return runner;
  }

  RestoreState state() {
    return runner.state();
  }

  Path path() throws IOException {
    return directory.path();
  }

  private PrivateServer server() throws IOException {
    return new PrivateServer(host, state().plan());
  }

  boolean hasMissedTarget() throws IOException {
    return server().hasMissedTarget();
  }

  /** Deletes all that the restore has made. */
  void discard() throws IOException, InterruptedException {
    if (!runner.abort(ABORTED)) {
      throw new StepFailure(
          "the data is already being replaced. Complete that with `matriarch restore"
              + " --replace-data`; `matriarch accept-data` can then return to the former data.");
    }
    // If this is interrupted, the next agent must not recover what is left.
    runner.endAt(RestoreSteps.of(state().halted(RestoreState.Step.FAILED, ABORTED)));
    server().stop();
    directory.delete();
    RequiredWal.file(host).delete();
    file.delete();
  }

  @Override
  public RestoreSteps perform(Work work, StepRunner<?, ?, ?> progress)
      throws IOException, SQLException, InterruptedException {
    return switch (work) {
      case Work.Copy(var next) -> {
        var activity = RestoreSteps.of(state()).activity();
        directory.copy(Meter.showing(it -> progress.show(activity + ": " + it)));
        yield next;
      }
      case Work.Recover(var next, var again) -> {
        // A cutover that failed has left the member's file there, which the next one copies again.
        Files.deleteIfExists(path().resolve("postgresql.auto.conf"));
        var settings = cluster.view().settings();
        var drop =
            server()
                .recover(
                    settings, RequiredWal.of(host, state().plan()), it -> progress.show(it.text()));
        if (drop.isPresent()) {
          yield again.apply(drop.get());
        }
        var ready = next.apply(server().open(settings));
        yield hasMissedTarget() ? ready.shortOfTarget() : ready;
      }
      case Work.Prepare(var next) -> {
        members.run(path());
        // A server that was killed has to be shut down cleanly.
        var server = server();
        var _ = server.open(cluster.view().settings());
        server.stop();
        server.requireTimeline();
        yield next;
      }
      case Work.StartBackup(var next) -> {
        // A full backup would expire older ones.
        cluster.require("start a backup", new BackupRequest(Optional.of("diff"), false));
        yield next;
      }
    };
  }

  @Override
  public Optional<Path> newData() throws IOException {
    return Optional.of(path());
  }

  @Override
  public void completeNewData(RestoreSteps steps) throws IOException {
    if (Files.exists(path())) {
      server().cleanUp();
      RequiredWal.file(host).delete();
      directory.adoptConfiguration();
    }
  }

  @Override
  public RestoreState stored(RestoreSteps steps) {
    return steps.state();
  }

  @Override
  public List<String> failures(RestoreSteps steps) {
    return steps.state().error().map(it -> "the restore has stopped: " + it).stream().toList();
  }
}
