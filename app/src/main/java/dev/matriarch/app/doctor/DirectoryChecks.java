package dev.matriarch.app.doctor;

import static dev.matriarch.app.doctor.Check.DIRECTORIES;

import dev.matriarch.backup.dump.DumpFiles;
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.NonEmpty;
import dev.matriarch.postgres.data.DataDirectoryMode;
import dev.matriarch.postgres.data.DataLayout;
import dev.matriarch.postgres.data.InaccessibleFiles;
import dev.matriarch.postgres.data.LayoutRules;
import dev.matriarch.postgres.data.LinkedDirectory;
import dev.matriarch.postgres.data.Mounts;
import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.postgres.data.WalLocation;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.process.RunningPostmaster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Whether the agent's user can read its files and write to its directories. */
record DirectoryChecks(AgentSettings settings, AgentUser account) {
  /** StateDirectory and LogsDirectory of the systemd unit. */
  private static final List<Path> MADE_BY_SYSTEMD =
      List.of(Path.of("/var/lib/matriarch"), Path.of("/var/log/matriarch"));

  private static final Set<String> IN_MEMORY = Set.of("tmpfs", "ramfs");

  private static final int INACCESSIBLE_MAX = 10;

  List<Finding> run(Optional<Path> configuration) {
    var findings = new ArrayList<Finding>();
    var files = new LinkedHashMap<String, Path>();
    configuration.ifPresent(it -> files.put("the configuration file", it));
    settings
        .cluster()
        .tls()
        .ifPresent(it -> {
          files.put("cluster.tls.certfile", it.certFile());
          files.put("cluster.tls.keyfile", it.keyFile());
          files.put("cluster.tls.cafile", it.caFile());
        });
    settings
        .restApi()
        .tls()
        .ifPresent(it -> {
          files.put("restapi.certfile", it.certFile());
          files.put("restapi.keyfile", it.keyFile());
          it.caFile().ifPresent(ca -> files.put("restapi.cafile", ca));
        });
    files.forEach((key, file) -> findings.add(readable(key, file)));
    findings.add(writable("cluster.data_dir", settings.cluster().dataDir()));
    durable("cluster.data_dir", settings.cluster().dataDir()).ifPresent(findings::add);
    settings.log().dir().ifPresent(it -> findings.add(writable("log.dir", it)));
    settings
        .postgresql()
        .ifPresent(it -> {
          findings.add(data(it.dataDir()));
          findings.addAll(inaccessible(it.dataDir(), account));
          findings.addAll(layout(it.dataDir(), account));
          it.walDir().ifPresent(wal -> findings.addAll(wal(wal, it.dataDir())));
          findings.addAll(movedAside(it.dataDir()));
          findings.addAll(dumps(it.dataDir()));
          durable("postgresql.data_dir", it.dataDir()).ifPresent(findings::add);
          if (!it.pgpass().startsWith(settings.cluster().dataDir())) {
            findings.add(writable("the directory of postgresql.pgpass", parent(it.pgpass())));
          }
        });
    return findings;
  }

  private Finding readable(String key, Path file) {
    return account.canRead(file)
        ? DIRECTORIES.ok("%s %s is readable".formatted(key, file))
        : DIRECTORIES.error(
            "user %s cannot read %s %s".formatted(account.name(), key, file),
            "Give that user read access to the file, and search access to the directories above.");
  }

  private Finding writable(String key, Path directory) {
    var existing = nearestExisting(directory);
    if (!Files.isDirectory(existing)) {
      return DIRECTORIES.error(
          "%s: %s is not a directory".formatted(key, existing), "Choose another path.");
    }
    if (account.canWrite(existing)) {
      return DIRECTORIES.ok("%s %s is writable".formatted(key, directory));
    }
    if (MADE_BY_SYSTEMD.stream().anyMatch(it -> directory.startsWith(it) && Files.notExists(it))) {
      return DIRECTORIES.note(
          "%s %s does not exist yet".formatted(key, directory),
          "The systemd unit creates it. Without systemd, run " + create(directory));
    }
    return DIRECTORIES.error(
        "user %s cannot write to %s %s".formatted(account.name(), key, directory),
        "Run " + create(directory));
  }

  private String create(Path directory) {
    return "`install -d -o %s %s` as root.".formatted(account.name(), directory);
  }

  private Finding data(Path directory) {
    var parent = parent(directory);
    try {
      if (Files.notExists(parent)) {
        return DIRECTORIES.error(
            "%s, the parent of postgresql.data_dir, does not exist".formatted(parent),
            "Run " + create(parent));
      }
      if (Files.isDirectory(directory) && NonEmpty.is(directory)) {
        if (Files.notExists(directory.resolve("PG_VERSION"))) {
          return DIRECTORIES.error(
              "postgresql.data_dir %s is not empty and is not a data directory"
                  .formatted(directory),
              "Correct the path, or move its contents away.");
        }
        var mode = new DataDirectoryMode(directory).excessive();
        if (mode.isPresent()) {
          return DIRECTORIES.error(
              "postgresql.data_dir %s has the permissions %s, but PostgreSQL allows at most rwxr-x---"
                  .formatted(directory, mode.get()),
              "Run `chmod 700 %s`, or the agent restricts them before the next start."
                  .formatted(directory));
        }
      }
      return writable("postgresql.data_dir", directory);
    } catch (IOException e) {
      return DIRECTORIES.unknown(
          "could not read postgresql.data_dir: " + FileFailure.withFile(e),
          "Run the command as root or as the agent's user.");
    }
  }

  /** What a clone, a restore and an upgrade would refuse, and what makes a backup fail. */
  static List<Finding> layout(Path dataDir, AgentUser account) {
    if (!Files.isDirectory(dataDir.resolve(LinkedDirectory.TABLESPACES))) {
      return List.of(); // there is no data yet
    }
    DataLayout layout;
    try {
      layout = DataLayout.of(dataDir, account::canWrite);
    } catch (IOException _) {
      return List.of(); // the check of the data directory reports the cause
    }
    var findings = new ArrayList<Finding>();
    layout.links().stream()
        .map(DataLayout.Link::directory)
        .filter(it -> it.place() == LinkedDirectory.Place.INSIDE)
        .filter(it -> !it.isWal() && !it.target().equals(it.link()))
        .forEach(it ->
            findings.add(
                DIRECTORIES.warning(
                    "the tablespace %s is inside the data directory, which makes backups and clones fail"
                        .formatted(it.target()),
                    "Move its tables to a tablespace outside, and drop it.")));
    var ofMove = LayoutRules.obstaclesToMove(layout);
    var ofRestore = LayoutRules.obstaclesToRestore(layout);
    if (!ofMove.isEmpty()) {
      findings.add(
          DIRECTORIES.warning("this member cannot be reinitialized", String.join(" ", ofMove)));
    }
    for (var obstacle : LayoutRules.obstaclesToUpgrade(layout)) {
      if (!ofMove.contains(obstacle)) {
        var refused = ofRestore.contains(obstacle) ? "a restore or upgrade" : "an upgrade";
        findings.add(
            DIRECTORIES.note(
                "%s would be refused: %s".formatted(refused, obstacle),
                "See operation/moving-data.md in the manual."));
      }
    }
    return List.copyOf(findings);
  }

  static List<Finding> inaccessible(Path dataDir, AgentUser account) {
    if (!Files.exists(dataDir.resolve("PG_VERSION")) || !account.canWrite(dataDir)) {
      return List.of(); // the check of the data directory reports it
    }
    Optional<String> user;
    try {
      user = OsUser.of(dataDir).switchTo();
    } catch (IllegalStateException _) {
      return List.of(); // this user cannot act as its owner
    }
    var files = new InaccessibleFiles(dataDir, user);
    return files.find().stream()
        .limit(INACCESSIBLE_MAX)
        .map(it ->
            DIRECTORIES.warning("%s, %s".formatted(files.describe(it), it.effect()), it.remedy()))
        .toList();
  }

  private List<Finding> wal(Path directory, Path dataDir) {
    var findings = new ArrayList<Finding>();
    findings.add(writable("postgresql.wal_dir", directory));
    durable("postgresql.wal_dir", directory).ifPresent(findings::add);
    try {
      if (Files.exists(dataDir.resolve("PG_VERSION"))
          && !WalLocation.isUsedBy(dataDir, directory)) {
        findings.add(
            DIRECTORIES.warning(
                "the WAL is in %s, and not in postgresql.wal_dir %s"
                    .formatted(
                        WalLocation.of(dataDir).orElse(dataDir.resolve(WalLocation.LINK)),
                        directory),
                "Move it as in operation/moving-data.md in the manual, or correct the key."));
      }
    } catch (IOException _) {
      // The check of the data directory reports it.
    }
    return findings;
  }

  /** The agent keeps a state for the directory of a procedure, so its command must delete it. */
  private static Finding beside(Path directory) {
    var command = directory.toString().replaceFirst("(?s).*\\.", "");
    if (Set.of("restore", "upgrade").contains(command)) {
      return DIRECTORIES.note(
          "%s was created by `matriarch %s`".formatted(directory, command),
          "`matriarch %1$s` shows its state, and `matriarch %1$s --abort` deletes it. Delete it yourself only if no %1$s is in progress."
              .formatted(command));
    }
    if (RunningPostmaster.find(directory).isPresent()) {
      return DIRECTORIES.note(
          "PostgreSQL is running in the old data directory " + directory,
          "Stop it when you no longer need that data.");
    }
    return DIRECTORIES.note(
        "%s is an old data directory that was moved aside".formatted(directory),
        "Delete it%s when you no longer need it.".formatted(linked(directory)));
  }

  private static String linked(Path directory) {
    try {
      return MoveAside.movedWith(directory).stream()
          .map(it -> " and " + it.target())
          .collect(Collectors.joining());
    } catch (IOException _) {
      return ""; // this user may not enter it
    }
  }

  static List<Finding> movedAside(Path dataDir) {
    try {
      return new MoveAside(dataDir).earlier().stream().map(DirectoryChecks::beside).toList();
    } catch (IOException _) {
      return List.of(); // the check of the data directory reports it
    }
  }

  private static List<Finding> dumps(Path dataDir) {
    try (var files = Files.list(DumpFiles.directoryFor(dataDir))) {
      return files
          .sorted()
          .map(it ->
              DIRECTORIES.note(
                  "%s was written by `matriarch restore --dump`".formatted(it),
                  "Delete it when you no longer need it."))
          .toList();
    } catch (IOException _) {
      return List.of(); // there has been no dump, or this user may not see it
    }
  }

  private static Optional<Finding> durable(String key, Path directory) {
    try {
      return Mounts.read()
          .typeOf(nearestExisting(directory).toRealPath())
          .filter(IN_MEMORY::contains)
          .map(type ->
              DIRECTORIES.warning(
                  "%s %s is on %s, and is lost at a reboot".formatted(key, directory, type),
                  "Move it to a disk."));
    } catch (IOException e) {
      return Optional.of(
          DIRECTORIES.unknown(
              "could not determine the file system of %s: %s".formatted(key, e.getMessage()),
              "Make sure that %s survives a reboot.".formatted(directory)));
    }
  }

  private static Path parent(Path path) {
    return Optional.ofNullable(path.toAbsolutePath().getParent()).orElse(path);
  }

  private static Path nearestExisting(Path path) {
    return Files.exists(path) ? path : nearestExisting(parent(path));
  }
}
