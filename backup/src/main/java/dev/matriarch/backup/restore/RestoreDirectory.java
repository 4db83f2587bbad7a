package dev.matriarch.backup.restore;

import dev.matriarch.backup.replay.CopyServer;
import dev.matriarch.backup.replay.CopySettings;
import dev.matriarch.backup.repository.BackupManifest;
import dev.matriarch.backup.repository.BackupRestore;
import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.data.DataLayout;
import dev.matriarch.postgres.data.DirectorySwap;
import dev.matriarch.postgres.data.KeptConfiguration;
import dev.matriarch.postgres.data.LayoutRules;
import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.GenerationFile;
import dev.matriarch.postgres.file.TimelineNumbers;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.protocol.restore.RestorePlan;
import dev.matriarch.replacement.DiskReserve;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntConsumer;

/**
 * The directory that a backup is restored into, beside the data directory. A separate WAL directory
 * and the tablespaces get such a sibling too, and {@link DirectorySwap} gives them their names.
 */
record RestoreDirectory(PostgresHost host, RestorePlan plan) {
  private static final int SOCKET_PATH_MAX = 107;

  Path path() throws IOException {
    return beside(DataLayout.place(host.dataDir()));
  }

  CopyServer server() throws IOException {
    return new CopyServer(host, path(), plan.major(), plan.isDisposable());
  }

  /** Why a backup of this size cannot be restored here. */
  List<String> problems(long bytes) throws IOException {
    var problems =
        new ArrayList<String>(
            plan.isDisposable()
                ? List.of()
                : LayoutRules.obstaclesToRestore(DataLayout.of(host.dataDir())));
    all().stream()
        .map(DurableFiles::parentOf)
        .filter(it -> !Files.isDirectory(it) || !Files.isWritable(it))
        .map(it -> "the agent cannot create a directory in " + it)
        .filter(it -> !problems.contains(it))
        .forEach(problems::add);
    if (problems.isEmpty()) {
      DiskReserve.shortages("the restore", needed(bytes))
          .forEach(it -> problems.add(it + " Or use --on with another member."));
    }
    if (path().resolve(".s.PGSQL.5432").toString().length() > SOCKET_PATH_MAX) {
      problems.add("the path %s is too long to hold a socket".formatted(path()));
    }
    return problems;
  }

  private Map<Path, Long> needed(long bytes) throws IOException {
    var needed = new HashMap<Path, Long>();
    if (!plan.tablespaces().isEmpty()) {
      var manifest =
          BackupManifest.read(
              new PgBackRest(host, plan.stanza()), plan.repository(), plan.backup());
      plan.tablespaces()
          .forEach((oid, it) -> needed.put(Path.of(it), manifest.tablespaceBytes(oid)));
    }
    needed.put(path(), bytes - needed.values().stream().mapToLong(it -> it).sum());
    needed.merge(walDirectory().orElse(path()), CopySettings.WAL_BYTES, Long::sum);
    return needed;
  }

  /** Ends the work and deletes the copy if a disk runs short. */
  void guard(DiskReserve.Work work) throws IOException, InterruptedException {
    new DiskReserve(all())
        .during(
            work,
            () -> {
              server().stop(PgStop.Mode.IMMEDIATE);
              delete();
            });
  }

  /** Replaces what an interrupted copy has left. */
  void copy(IntConsumer progress) throws IOException {
    delete();
    try {
      guard(() -> fill(progress));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new StepFailure("the copy was canceled");
    }
  }

  private void fill(IntConsumer progress) throws IOException {
    var owner = OsUser.of(host.dataDir()).fileOwner();
    for (var directory : all()) {
      Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(mode()));
      if (owner.isPresent()) {
        owner.get().own(directory);
      }
    }
    var tablespaces = new TreeMap<String, Path>();
    plan.tablespaces().forEach((oid, it) -> tablespaces.put(oid, beside(Path.of(it))));
    new BackupRestore(
            new PgBackRest(host, plan.stanza()), plan.repository(), plan.backup(), progress)
        .into(path(), tablespaces);
    var wal = walDirectory();
    if (wal.isPresent()) {
      var link = path().resolve("pg_wal");
      DurableFiles.deleteContent(link);
      Files.delete(link);
      Files.createSymbolicLink(link, wal.get());
    }
    new GenerationFile(path()).delete();
    var numbers = new TimelineNumbers(path(), path());
    StepFailure.unless(numbers.reserve(plan.timeline(), plan.newTimeline()));
    numbers.keep();
    server().prepare();
  }

  /** Gives the stopped data the configuration files with which this member runs it. */
  void adoptConfiguration() throws IOException {
    KeptConfiguration.copy(host.dataDir(), path());
  }

  /**
   * Makes the replay of CREATE TABLESPACE fail. It would link to the directory that the command
   * named, which the running server may be using, and write there.
   */
  void forbidNewTablespaces() throws IOException {
    Files.setPosixFilePermissions(
        path().resolve("pg_tblspc"), PosixFilePermissions.fromString("r-x------"));
  }

  /** Ends {@link #forbidNewTablespaces}, which has also kept the links of dropped tablespaces. */
  void unlinkDroppedTablespaces() throws IOException {
    Files.setPosixFilePermissions(path().resolve("pg_tblspc"), mode());
    for (var oid : plan.tablespaces().keySet()) {
      var link = path().resolve("pg_tblspc").resolve(oid);
      if (DurableFiles.isEmptyOrAbsent(link.toRealPath())) {
        Files.delete(link);
      }
    }
  }

  /** PostgreSQL must not be running in it. */
  void delete() throws IOException {
    endOrphans();
    if (Files.isDirectory(path().resolve("pg_tblspc"), LinkOption.NOFOLLOW_LINKS)) {
      Files.setPosixFilePermissions(path().resolve("pg_tblspc"), mode());
    }
    if (Files.exists(path())) {
      new ReplayedTablespaces(host.dataDir(), path(), plan.suffix()).delete();
      // The agent has created them, but an interrupted copy may not have linked them yet.
      for (var directory : all()) {
        if (!directory.equals(path()) && Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
          DurableFiles.deleteContent(directory);
          DurableFiles.delete(directory);
        }
      }
      MoveAside.delete(path());
    }
  }

  /** A pgBackRest that has outlived a killed agent would keep writing into the directory. */
  private void endOrphans() throws IOException {
    var option = "--pg1-path=" + path();
    var orphans =
        ServerProcesses.all().stream()
            .filter(it -> it.commandLine().orElse("").contains(option))
            .toList();
    orphans.forEach(ServerProcesses::killAll);
    var _ = ServerProcesses.awaitEnd(orphans, PostgresHost.LOCAL_WORK);
  }

  private List<Path> all() throws IOException {
    var all = new ArrayList<>(List.of(path()));
    walDirectory().ifPresent(all::add);
    plan.tablespaces().values().forEach(it -> all.add(beside(Path.of(it))));
    return all;
  }

  private Optional<Path> walDirectory() throws IOException {
    return host.walLocation().current().map(this::beside);
  }

  private Path beside(Path directory) {
    return MoveAside.beside(directory, plan.suffix());
  }

  private static Set<PosixFilePermission> mode() {
    return PosixFilePermissions.fromString("rwx------");
  }
}
