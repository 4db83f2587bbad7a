package dev.matriarch.backup.restore;

import dev.matriarch.backup.replay.CopyServer;
import dev.matriarch.backup.replay.CopySettings;
import dev.matriarch.backup.replay.Replay;
import dev.matriarch.backup.replay.ReplayLog;
import dev.matriarch.backup.replay.ReplayProgress;
import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.StandbyLimits;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.PgStart;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.sql.Roles;
import dev.matriarch.protocol.backup.ExpectedWal;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.restore.RestorePlan;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** The PostgreSQL in the directory of a restore, beside the member's own. All calls block. */
final class PrivateServer {
  static final int PORT = CopySettings.PORT;

  private static final String TABLESPACE_GUARD = "matriarch.restore.guard";
  private static final String NEW_TABLESPACE =
      "a tablespace was created during the restore, and the recovery could have overwritten it."
          + " Drop the tablespace, and begin again";

  private final PostgresHost host;
  private final RestorePlan plan;
  private final CopyServer server;

  PrivateServer(PostgresHost host, RestorePlan plan) throws IOException {
    this.host = host;
    this.plan = plan;
    server = new RestoreDirectory(host, plan).server();
  }

  /**
   * Recovers to the target, sets the configured passwords, and stops, unless that has been done.
   * The WAL that it has written is archived later, by the first primary.
   *
   * @return the position of a replayed DROP, which makes this copy useless
   */
  Optional<Lsn> recover(
      DynamicSettings dynamic, Optional<ExpectedWal> wal, Consumer<ReplayProgress> progress)
      throws IOException, InterruptedException {
    if (Files.exists(server.directory().resolve(PgStart.STANDBY_SIGNAL))) {
      return Optional.empty();
    }
    // A file, because PostgreSQL limits the length of restore_command.
    server.write(TABLESPACE_GUARD, tablespaceGuard());
    var settings = new CopySettings(server, dynamic).recovery(plan.stanza());
    settings.merge(
        PgConf.RESTORE_COMMAND, "; sh %s || exit 126".formatted(TABLESPACE_GUARD), String::concat);
    var drop = new AtomicReference<>(Optional.<Lsn>empty());
    new RestoreDirectory(host, plan)
        .guard(() -> drop.set(replay(wal).run(settings, progress, this::setPasswords).drop()));
    var found = Objects.requireNonNull(drop.get());
    if (found.isEmpty()) {
      requireTimeline();
      server.write(PgStart.STANDBY_SIGNAL, "");
    }
    return found;
  }

  Replay replay(Optional<ExpectedWal> wal) {
    return new Replay(
        server,
        new PgBackRest(host, plan.stanza()),
        plan.timeline(),
        plan.stop(),
        wal,
        RestorePlanner.remedy(plan.onlyTests()));
  }

  private void setPasswords() throws SQLException {
    try (var connection =
        host.local().openBySocket(server.directory(), PgConnection.LONG_STATEMENT_TIMEOUT)) {
      StepFailure.unless(Roles.ensureWithSuperuser(connection, host.settings()));
    }
  }

  /**
   * Starts the recovered data as a standby of no server, which is read-only.
   *
   * @return the time of the last commit, unless none was replayed
   */
  Optional<String> open(DynamicSettings dynamic) throws IOException, InterruptedException {
    var settings = new CopySettings(server, dynamic).plain();
    settings.put("recovery_target_timeline", "current");
    server.start(
        ControlFile.read(server.directory())
            .map(it -> StandbyLimits.raised(settings, it))
            .orElse(settings));
    return ReplayLog.read(server.log()).lastCommit();
  }

  /** Whether the recovered data ends with the archive, which has no record after the target. */
  boolean hasMissedTarget() throws IOException {
    return Files.exists(server.log()) && ReplayLog.read(server.log()).hasMissedTarget();
  }

  /** As {@link #open}, as a primary. Only a disposable copy may be changed. */
  Optional<String> openWritable(DynamicSettings dynamic) throws IOException, InterruptedException {
    Files.deleteIfExists(server.directory().resolve(PgStart.STANDBY_SIGNAL));
    return open(dynamic);
  }

  void stop() throws IOException {
    stop(PgStop.Mode.FAST);
  }

  void stop(PgStop.Mode mode) throws IOException {
    server.stop(mode);
  }

  /** For the stopped server. */
  void requireTimeline() {
    var timeline = server.control().newest().timeline();
    if (timeline != plan.newTimeline()) {
      throw new StepFailure(
          "the restored data is on timeline %d instead of %d. It was promoted manually, or another cluster archives into the stanza."
              .formatted(timeline, plan.newTimeline()));
    }
  }

  /** Removes the files that only this server uses, and puts back those of the backup. */
  void cleanUp() throws IOException {
    Files.deleteIfExists(server.directory().resolve(TABLESPACE_GUARD));
    server.release();
  }

  /** Repeats the plan's check for each segment, because a tablespace can be created at any time. */
  private String tablespaceGuard() {
    var links = host.dataDir().toAbsolutePath().resolve("pg_tblspc").toString();
    var known = new ArrayList<>(plan.tablespaces().keySet());
    known.add("none");
    return "for it in '%s'/*; do case ${it##*/} in %s) ;; *) if [ -L \"$it\" ]; then %s; fi ;; esac; done"
        .formatted(
            links.replace("'", "'\\''"),
            String.join("|", known),
            ReplayLog.stopWith(NEW_TABLESPACE));
  }
}
