package dev.matriarch.backup.restore;

import dev.matriarch.backup.dump.CopyDump;
import dev.matriarch.backup.dump.DumpFiles;
import dev.matriarch.backup.dump.DumpRefusal;
import dev.matriarch.backup.repository.Meter;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.protocol.backup.ExpectedWal;
import dev.matriarch.protocol.response.DumpReport;
import dev.matriarch.protocol.restore.RestorePlan;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.replacement.DiskReserve;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The restored copy from which a dump is made. All calls block. */
record DumpCopy(PostgresHost host, RestorePlan plan) {
  Path path() throws IOException {
    return new RestoreDirectory(host, plan).path();
  }

  /**
   * Restores it, and leaves its server running and writable.
   *
   * @return the time of the last commit, unless none was replayed
   */
  Optional<String> restore(DynamicSettings dynamic, ExpectedWal wal, Consumer<String> progress)
      throws IOException, InterruptedException {
    var activity = plan.copying();
    progress.accept(activity);
    new RestoreDirectory(host, plan)
        .copy(Meter.showing(it -> progress.accept(activity + ": " + it)));
    progress.accept("starting PostgreSQL on the restored data");
    var server = new PrivateServer(host, plan);
    var drop = server.recover(dynamic, Optional.of(wal), it -> progress.accept(it.text()));
    if (drop.isPresent()) {
      return new DumpCopy(host, plan.stoppingBefore(drop.get())).restore(dynamic, wal, progress);
    }
    return server.openWritable(dynamic);
  }

  /** Ends the work and deletes the copy if a disk runs short. The files are on one of its disks. */
  void guard(DiskReserve.Work work) throws IOException, InterruptedException {
    new RestoreDirectory(host, plan).guard(work);
  }

  DumpReport.Result dump(NodeView view, String database, List<String> tables, DumpFiles files)
      throws SQLException, DumpRefusal {
    try {
      var tools = new RestoreDirectory(host, plan).server().tools();
      files.createDirectory(tools.user());
      var primary = LivePrimary.find(host, view, database);
      var dumped =
          new CopyDump(host.local(), tools, path(), files, PostgresHost.LOCAL_WORK)
              .run(database, tables, primary.catalog());
      var notes = new ArrayList<>(dumped.notes());
      plan.damage().map("The dump may have damaged rows: %s."::formatted).ifPresent(notes::add);
      primary.warning().ifPresent(notes::add);
      return new DumpReport.Result(
          files.data().toString(),
          Files.size(files.data()),
          Optional.of(files.schema()).filter(Files::exists).map(Path::toString),
          dumped.load().lines(tools, primary.uri(), files.data()),
          dumped.load().database(),
          new TreeMap<>(dumped.tables()),
          notes);
    } catch (IOException e) {
      throw new StepFailure("could not write %s: %s".formatted(files.data(), e.getMessage()));
    }
  }

  void delete() throws IOException {
    new PrivateServer(host, plan).stop(PgStop.Mode.IMMEDIATE);
    new RestoreDirectory(host, plan).delete();
  }
}
