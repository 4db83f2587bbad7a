package dev.matriarch.postgres.data;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.process.PgVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The WAL directory or a tablespace location of a data directory. PostgreSQL tolerates other files
 * in both, and those belong to the operator.
 *
 * @param own matches the names of the entries that belong to the data directory
 */
public record LinkedDirectory(Path target, boolean isWal, Pattern own) {
  private static final int FOREIGN_MAX = 20;

  /** Includes the temporary files of the agent and of restore commands. */
  private static final Pattern WAL =
      Pattern.compile(
          "([0-9A-F]{24}(\\.partial|\\.[0-9A-F]{8}\\.backup)?|[0-9A-F]{8}\\.history)"
              + "(\\.set-aside)?"
              + "|archive_status|summaries|xlogtemp\\.\\d+|RECOVERY(XLOG|HISTORY).*"
              + "|\\.wal-g|walg_data"
              + "|"
              + Pattern.quote(AtomicWriter.UNFINISHED)
              + ".*");

  public static List<LinkedDirectory> of(Path dataDir) throws IOException {
    var tablespace =
        Pattern.compile(
            "PG_%d_%s"
                .formatted(
                    PgVersion.majorOf(dataDir).orElse(0),
                    DataIdentity.of(dataDir).map(DataIdentity::catalogVersion).orElse("\\d+")));
    var all = new ArrayList<LinkedDirectory>();
    for (var link : MoveAside.linksIn(dataDir).entrySet()) {
      var isWal = link.getKey().endsWith("pg_wal");
      all.add(new LinkedDirectory(link.getValue(), isWal, isWal ? WAL : tablespace));
    }
    return all;
  }

  /** Up to 20 of the entries that do not belong to the data directory. */
  public List<Path> foreign() throws IOException {
    try (var entries = Files.list(target)) {
      return entries.filter(it -> !isOwn(it)).limit(FOREIGN_MAX).sorted().toList();
    }
  }

  /** The directories that have the files of the data directory. */
  public List<Path> ownDirectories() throws IOException {
    if (isWal) {
      return List.of(target);
    }
    try (var entries = Files.list(target)) {
      return entries.filter(this::isOwn).sorted().toList();
    }
  }

  /** Removes the directory too, unless it has other files. */
  void deleteOwn() throws IOException {
    try (var entries = Files.newDirectoryStream(target, this::isOwn)) {
      for (var entry : entries) {
        if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
          DurableFiles.deleteContent(entry);
        }
        Files.delete(entry);
      }
    }
    DurableFiles.syncDirectory(target);
    if (DurableFiles.isEmptyOrAbsent(target)) {
      DurableFiles.delete(target);
    }
  }

  private boolean isOwn(Path entry) {
    return own.matcher(entry.getFileName().toString()).matches();
  }
}
