package dev.matriarch.upgrade;

import dev.matriarch.config.file.FileOwner;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.data.DataFlush;
import dev.matriarch.postgres.data.DataLayout;
import dev.matriarch.postgres.data.DirectorySwap;
import dev.matriarch.postgres.data.FileClass;
import dev.matriarch.postgres.data.LayoutRules;
import dev.matriarch.postgres.data.LinkedDirectory;
import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.postgres.data.WalLocation;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.GenerationFile;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The directories of one upgrade, beside the data directory. A separate WAL directory and the
 * tablespaces get such a sibling too, and {@link DirectorySwap} gives them their names.
 */
record UpgradeDirectories(Path data, String suffix) {
  static final String REASON = "upgrade";

  private static final String WORK = "-work";
  private static final int SOCKET_PATH_MAX = 107;

  /** Records the suffix, which allows {@link #deleteAll} to delete the directories. */
  static UpgradeDirectories of(PostgresHost host, String suffix) throws IOException {
    // It may come from another agent, and becomes a part of paths.
    if (!suffix.matches("\\.\\d{8}T\\d{6}\\." + REASON)) {
      throw new StepFailure("invalid directory suffix " + suffix);
    }
    host.ownDirectories().add(suffix);
    return new UpgradeDirectories(DataLayout.place(host.dataDir()), suffix);
  }

  /** The new data. */
  Path next() {
    return beside(data);
  }

  /** Has the scratch clusters, their sockets and logs, and the parcel. */
  Path work() {
    return data.resolveSibling(next().getFileName() + WORK);
  }

  Optional<Path> wal() throws IOException {
    return WalLocation.of(data).map(this::beside);
  }

  private Path beside(Path directory) {
    return MoveAside.beside(directory, suffix);
  }

  List<String> problems() throws IOException {
    var problems = new ArrayList<>(LayoutRules.obstaclesToUpgrade(DataLayout.of(data)));
    if (work().resolve(".s.PGSQL.50432").toString().length() > SOCKET_PATH_MAX) {
      problems.add("the path %s is too long to hold a socket".formatted(work()));
    }
    return problems;
  }

  /** Gives {@code cluster} the links to the new tablespace directories. */
  void linkTablespaces(Path cluster) throws IOException {
    var links = createDirectory(cluster.resolve("pg_tblspc"));
    for (var linked : LinkedDirectory.of(data)) {
      if (!linked.isWal()) {
        Files.createSymbolicLink(
            links.resolve(linked.name()), createDirectory(beside(linked.target())));
      }
    }
  }

  /** With the owner and the mode of the data directory. It may exist. */
  Path createDirectory(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      Files.createDirectory(directory);
      Files.setPosixFilePermissions(directory, Files.getPosixFilePermissions(data));
      FileOwner.like(data).own(directory);
    }
    return directory;
  }

  /** With the owner and the mode of PostgreSQL's files. */
  void createFile(Path file, InputStream content) throws IOException {
    Files.copy(content, file, StandardCopyOption.REPLACE_EXISTING);
    Files.setPosixFilePermissions(file, Files.getPosixFilePermissions(data.resolve("PG_VERSION")));
    FileOwner.like(data).own(file);
  }

  /**
   * Gives the new data this member's configuration files and certificates, and flushes it to disk.
   */
  void complete(long generation) throws IOException {
    for (var entry : list(data)) {
      if (FileClass.of(entry).survivesUpgrade()) {
        FileTree.walk(
            entry,
            (each, _) ->
                Files.copy(
                    each,
                    next().resolve(data.relativize(each)),
                    LinkOption.NOFOLLOW_LINKS,
                    StandardCopyOption.COPY_ATTRIBUTES,
                    StandardCopyOption.REPLACE_EXISTING));
      }
    }
    new GenerationFile(next()).write(generation);
    StepFailure.unless(new DataFlush(next()).run(PostgresHost.LOCAL_WORK));
  }

  /**
   * Deletes the directories of all upgrades, and ends the programs that a killed agent has left in
   * them. They hold no data of their own: table files in them are links.
   */
  static void deleteAll(PostgresHost host) throws IOException {
    var data = DataLayout.place(host.dataDir());
    var left = new ArrayList<Path>();
    var linked = LinkedDirectory.of(data).stream().map(LinkedDirectory::target);
    for (var place : Stream.concat(Stream.of(data), linked).toList()) {
      host.ownDirectories().beside(place).stream()
          .filter(it -> it.toString().matches(".*\\.%s(%s)?".formatted(REASON, WORK)))
          .forEach(left::add);
    }
    if (!left.isEmpty()) {
      ScratchCluster.endPrograms(left);
    }
    for (var directory : left) {
      delete(directory);
    }
  }

  static void delete(Path directory) throws IOException {
    DurableFiles.deleteContent(directory);
    DurableFiles.delete(directory);
  }

  static List<Path> list(Path directory) throws IOException {
    try (var entries = Files.list(directory)) {
      return entries.sorted().toList();
    }
  }
}
