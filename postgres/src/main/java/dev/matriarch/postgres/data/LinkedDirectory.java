package dev.matriarch.postgres.data;

import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.process.PgVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * The WAL directory or a tablespace location of a data directory. PostgreSQL tolerates other files
 * in both, and those belong to the operator.
 *
 * @param link {@code pg_wal} or an entry of {@code pg_tblspc}; it may be a plain directory
 * @param target the real path, or the one that the link names if there is no directory
 */
public record LinkedDirectory(Path dataDir, Path link, Path target, Place place) {
  public static final String TABLESPACES = "pg_tblspc";

  private static final int FOREIGN_MAX = 20;

  /** Where the target is. */
  public enum Place {
    INSIDE,
    OUTSIDE,
    /** It would be outside, but the link leads to no directory. */
    MISSING
  }

  /** The entries of {@code pg_tblspc}, in order. No link is followed. */
  public static List<Path> tablespaces(Path dataDir) throws IOException {
    var directory = dataDir.resolve(TABLESPACES);
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (var entries = Files.list(directory)) {
      return entries.sorted().toList();
    }
  }

  /** {@code pg_wal} first. It takes a few system calls for each. */
  public static List<LinkedDirectory> all(Path dataDir) throws IOException {
    var all = new ArrayList<LinkedDirectory>();
    if (Files.exists(dataDir.resolve(WalLocation.LINK), LinkOption.NOFOLLOW_LINKS)) {
      all.add(at(dataDir, dataDir.resolve(WalLocation.LINK)));
    }
    for (var link : tablespaces(dataDir)) {
      all.add(at(dataDir, link));
    }
    return all;
  }

  /** Those that are {@link Place#OUTSIDE}. */
  public static List<LinkedDirectory> of(Path dataDir) throws IOException {
    return all(dataDir).stream().filter(LinkedDirectory::isOutside).toList();
  }

  static LinkedDirectory at(Path dataDir, Path link) throws IOException {
    if (!Files.isSymbolicLink(link)) {
      return new LinkedDirectory(dataDir, link, link, Place.INSIDE);
    }
    var exists = Files.isDirectory(link);
    var target =
        exists
            ? link.toRealPath()
            : DurableFiles.parentOf(link)
                .toRealPath()
                .resolve(Files.readSymbolicLink(link))
                .normalize();
    if (target.startsWith(dataDir.toRealPath())) {
      return new LinkedDirectory(dataDir, link, target, Place.INSIDE);
    }
    return new LinkedDirectory(dataDir, link, target, exists ? Place.OUTSIDE : Place.MISSING);
  }

  /** {@code pg_wal}, or the OID of the tablespace. */
  public String name() {
    return String.valueOf(link.getFileName());
  }

  public boolean isWal() {
    return link.endsWith(WalLocation.LINK);
  }

  public boolean isOutside() {
    return place == Place.OUTSIDE;
  }

  /** Whether the link does not lead to its files, as when their volume is not mounted. */
  public boolean isBroken() throws IOException {
    if (!Files.isSymbolicLink(link)) {
      return false;
    }
    var major = PgVersion.majorOf(dataDir);
    if (!Files.isDirectory(link) || isWal() || major.isEmpty()) {
      return !Files.isDirectory(link);
    }
    try (var versions = Files.newDirectoryStream(link, "PG_%d_*".formatted(major.get()))) {
      return !versions.iterator().hasNext();
    }
  }

  /** Up to 20 of the entries that do not belong to the data directory. */
  public List<Path> foreign() throws IOException {
    try (var entries = Files.list(target)) {
      return entries.filter(own().negate()).limit(FOREIGN_MAX).sorted().toList();
    }
  }

  /** The directories that have the files of the data directory. */
  public List<Path> ownDirectories() throws IOException {
    if (isWal()) {
      return List.of(target);
    }
    try (var entries = Files.list(target)) {
      return entries.filter(own()).sorted().toList();
    }
  }

  /** Removes the directory too, unless it has other files. The data directory must still exist. */
  void deleteOwn() throws IOException {
    try (var entries = Files.newDirectoryStream(target, own()::test)) {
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

  private Predicate<Path> own() throws IOException {
    var names =
        isWal()
            ? FileClass.OF_WAL
            : FileClass.ofTablespace(
                PgVersion.majorOf(dataDir).orElse(0),
                DataIdentity.of(dataDir).map(DataIdentity::catalogVersion));
    return it -> names.matcher(String.valueOf(it.getFileName())).matches();
  }
}
