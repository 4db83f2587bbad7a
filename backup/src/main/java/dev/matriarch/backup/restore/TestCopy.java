package dev.matriarch.backup.restore;

import dev.matriarch.backup.replay.CopySettings;
import dev.matriarch.backup.replay.ReplayLog;
import dev.matriarch.backup.repository.Meter;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostMemory;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.Priority;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.backup.ExpectedWal;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.restore.RestorePlan;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.StepFile;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Restores a backup beside the data directory, checks it and deletes it. All calls block. */
record TestCopy(PostgresHost host, RestorePlan plan) {
  static final String NEW_TABLESPACE =
      "a tablespace was created after the backup began, so the recovery could overwrite files of"
          + " this member. Run `matriarch backup`, and test again.";

  private static final Pattern PERCENT = Pattern.compile("\\((\\d+)%\\) computed");

  /** A database that an interrupted DROP has left has the limit -2. */
  private static final String DATABASES =
      "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2";

  private static final String MISSING_FILE =
      """
      SELECT path FROM pg_class, pg_relation_filepath(oid) path
      WHERE relpersistence = 'p' AND path IS NOT NULL AND (pg_stat_file(path, true)).size IS NULL LIMIT 1
      """;

  /** Unlike a query, COPY runs no function that a table's owner has written. */
  private static final String NEXT_TABLE =
      """
      SELECT oid, format('COPY %s TO %L', oid::regclass, '/dev/null') FROM pg_class
      WHERE relkind = 'r' AND relpersistence = 'p' AND oid > ?::oid ORDER BY oid LIMIT 1
      """;

  /** Deletes the copy of the last test, also one that a killed agent has left. */
  static void cleanUp(PostgresHost host) throws IOException {
    var plan = file(host).read();
    if (plan.isPresent()) {
      new PrivateServer(host, plan.get()).stop(PgStop.Mode.IMMEDIATE);
      new RestoreDirectory(host, plan.get()).delete();
      file(host).delete();
    }
  }

  /** Not the file of a restore, so that no confirmation can find this copy. */
  private static StepFile<RestorePlan> file(PostgresHost host) {
    return StepFile.of(host, "restore-test", RestorePlan.class);
  }

  /**
   * Fails unless the backup is good. In any case {@link #cleanUp} must follow.
   *
   * @return the time of the last commit, unless none was replayed
   */
  Optional<String> check(DynamicSettings dynamic, ExpectedWal wal, Consumer<String> progress)
      throws IOException, InterruptedException {
    var directory = new RestoreDirectory(host, plan);
    var _ =
        CopySettings.disposableBuffers(HostMemory.OWN); // fails before a copy that may take hours
    file(host).write(plan);
    directory.copy(
        Meter.showing(it -> progress.accept("copying backup %s: %s".formatted(plan.backup(), it))));
    directory.forbidNewTablespaces();
    var server = directory.server();

    try {
      directory.guard(() -> {
        var _ =
            new PrivateServer(host, plan)
                .replay(Optional.of(wal))
                .run(
                    new CopySettings(server, dynamic).recovery(plan.stanza()),
                    it -> progress.accept(it.text()),
                    () ->
                        checkDatabases(
                            directory.path(), !server.control().dataChecksums(), progress));
        if (server.control().dataChecksums()) {
          directory.unlinkDroppedTablespaces();
          checkPages(server.tools(), directory.path(), progress);
        }
      });
    } catch (StepFailure e) {
      throw StepFailure.reason(e).contains("symbolic link \"pg_tblspc/")
          ? new StepFailure(NEW_TABLESPACE)
          : e;
    }
    return ReplayLog.read(server.log()).lastCommit();
  }

  private void checkDatabases(Path directory, boolean readsTables, Consumer<String> progress)
      throws SQLException {
    List<String> names;
    try (var connection = host.local().openBySocket(directory, PostgresHost.LOCAL_WORK)) {
      names = Sql.rows(connection, DATABASES, row -> row.getString(1));
    }
    for (var i = 0; i < names.size(); i++) {
      progress.accept("checking database %d of %d".formatted(i + 1, names.size()));
      try (var connection =
          host.local().in(names.get(i)).openBySocket(directory, PostgresHost.LOCAL_WORK)) {
        var missing = Sql.value(connection, MISSING_FILE);
        if (missing.isPresent()) {
          throw new StepFailure("the restored data lacks the file " + missing.get());
        }
        if (readsTables) {
          readTables(connection);
        }
      }
    }
  }

  private static void readTables(Connection connection) throws SQLException {
    var next = Sql.rows(connection, NEXT_TABLE, Sql::columns, "0");
    while (!next.isEmpty()) {
      // A SQL_ASCII database can hold text that the session's encoding cannot.
      Sql.execute(connection, next.getFirst().getLast() + " (ENCODING 'SQL_ASCII')");
      next = Sql.rows(connection, NEXT_TABLE, Sql::columns, next.getFirst().getFirst());
    }
  }

  private static void checkPages(
      PostgresInstallation.Tools tools, Path directory, Consumer<String> progress) {
    var argv = new ArrayList<>(Priority.EXPENDABLE);
    argv.addAll(
        List.of(
            tools.binaries().program("pg_checksums"),
            "--check",
            "--progress",
            "--pgdata=" + directory));
    var result =
        PgCommand.of(tools.user().switchTo(), argv)
            .runToSuccess(
                PostgresHost.LOCAL_WORK,
                line -> {
                  var percent = PERCENT.matcher(line).results().findFirst();
                  percent.ifPresent(it ->
                      progress.accept(
                          "verifying page checksums: %d%%"
                              .formatted(Integer.parseInt(it.group(1)) / 5 * 5)));
                  return percent.isPresent();
                });
    if (result instanceof Outcome.Failed(var reason)) {
      throw new StepFailure(
          reason.replaceFirst("^sh", "pg_checksums").replace(directory + "/", ""));
    }
  }
}
