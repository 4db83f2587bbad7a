package dev.matriarch.postgres.wal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.file.FileOwner;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.protocol.backup.UnarchivedWalRules.KeptFile;
import dev.matriarch.protocol.model.WalName;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The WAL files that this member has set aside until they are archived. They are outside the data
 * directory and {@code pg_wal}, where pg_rewind and a delta restore delete what they do not know.
 *
 * <p>A segment is a hard link, which takes no time and no space. PostgreSQL would overwrite it
 * under a later name, so {@link #WAL_RECYCLE} is off while there is one. pg_rewind overwrites only
 * a segment that its source has too.
 *
 * @param agentDir has the files if no directory beside the data can
 * @param controlDir has the list of the directories, because a clone may not link {@code pg_wal}
 */
public record UnarchivedWal(Path dataDir, Path agentDir, Path controlDir) {
  public static final String WAL_RECYCLE = "wal_recycle";

  private static final String NAME = "unarchived-wal";

  /** An empty file, which saves looking at each segment whenever the configuration is written. */
  private static final String HAS_LINKS = "has-links";

  /** Keeps a directory from being removed while files are added. */
  private static final Object LOCK = new Object();

  /** The files of one origin on one file system. */
  public record Directory(Path path, WalOrigin origin) {
    /** Oldest first. */
    public List<KeptFile> files() throws IOException {
      var files = new ArrayList<KeptFile>();
      for (var name : names(path)) {
        try {
          var unix =
              Files.readAttributes(
                  path.resolve(name), "unix:size,nlink", LinkOption.NOFOLLOW_LINKS);
          if (unix.get("size") instanceof Long size && unix.get("nlink") instanceof Integer links) {
            files.add(new KeptFile(name, size, links > 1, isPlaceholder(name)));
          }
        } catch (NoSuchFileException _) {
          // The operator has removed it.
        }
      }
      return files;
    }

    /** Whether it is the history file of a timeline ID that was skipped. */
    public boolean isPlaceholder(String name) throws IOException {
      return !WalName.isSegment(name)
          && Files.readAllLines(path.resolve(name), StandardCharsets.ISO_8859_1).stream()
              .allMatch(it -> it.isBlank() || it.startsWith("#"));
    }

    public long freeBytes() throws IOException {
      return Files.getFileStore(path).getUsableSpace();
    }

    /** A crash may bring the file back; it is then judged again. */
    public void remove(String name) throws IOException {
      Files.deleteIfExists(path.resolve(name));
    }
  }

  /** The segments and history files in a directory, oldest first. */
  public static List<String> names(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files
          .map(it -> String.valueOf(it.getFileName()))
          .filter(WalFormat.FILE_NAME.asMatchPredicate())
          .sorted()
          .toList();
    }
  }

  /** The directories that exist. One on a volume that is not mounted stays in the list. */
  public List<Directory> directories() throws IOException {
    return listed().stream()
        .filter(it -> Files.isDirectory(Path.of(it), LinkOption.NOFOLLOW_LINKS))
        .flatMap(it -> WalOrigin.atEndOf(it).map(of -> new Directory(Path.of(it), of)).stream())
        .toList();
  }

  /** Whether PostgreSQL must not recycle segments; also if that is not known. */
  public boolean mayHaveLinks() {
    try {
      return directories().stream().anyMatch(it -> Files.exists(it.path().resolve(HAS_LINKS)));
    } catch (IOException _) {
      return true;
    }
  }

  /** Whether {@link #keep} needs no copies, and so returns at once. */
  public boolean canLink() throws IOException {
    return device(DurableFiles.parentOf(place())).equals(device(wal()));
  }

  /**
   * Sets files of {@code pg_wal} aside, unless they already are. All are on disk when it returns.
   *
   * @param names oldest first
   * @return those for whose copies the disk has no room
   */
  public List<String> keep(List<String> names) throws IOException {
    var directory = directory();
    var uncopied = new ArrayList<String>();
    synchronized (LOCK) {
      create(directory);
      if (canLink()) {
        AtomicWriter.at(directory.resolve(HAS_LINKS)).replace("");
      }
      for (var name : names) {
        if (Files.notExists(directory.resolve(name)) && !link(name, directory)) {
          uncopied.add(name);
        }
      }
    }
    var taken = 0L;
    while (!uncopied.isEmpty() && taken < Files.getFileStore(directory).getUsableSpace()) {
      taken += copy(uncopied.removeFirst(), directory);
    }
    DurableFiles.syncDirectory(directory);
    return uncopied;
  }

  /** Sets aside a copy of one file of a running server, which goes on recycling its segments. */
  public void adopt(String name) throws IOException {
    var directory = directory();
    synchronized (LOCK) {
      create(directory);
      copy(name, directory);
      DurableFiles.syncDirectory(directory);
    }
  }

  /** A history file is always copied, because a WAL receiver or pg_rewind may rewrite it. */
  private boolean link(String name, Path directory) throws IOException {
    if (!WalName.isSegment(name)) {
      copy(name, directory);
      return true;
    }
    try {
      Files.createLink(directory.resolve(name), wal().resolve(name));
      return true;
    } catch (NoSuchFileException _) {
      return true; // a restartpoint has just removed it
    } catch (FileSystemException _) {
      return false; // another file system, or one without hard links
    }
  }

  private long copy(String name, Path directory) throws IOException {
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("canceled");
    }
    var copy = directory.resolve(name);
    try {
      AtomicWriter.at(copy).copy(wal().resolve(name));
      return Files.size(copy);
    } catch (NoSuchFileException _) {
      return 0; // as above
    }
  }

  /** The list comes first, so that a crash leaves no directory that is not in it. */
  @GuardedBy("LOCK")
  private void create(Path directory) throws IOException {
    var listed = new ArrayList<>(listed());
    if (!listed.contains(directory.toString())) {
      listed.add(directory.toString());
      write(listed);
    }
    var isNew = Files.notExists(directory, LinkOption.NOFOLLOW_LINKS);
    // pgBackRest and WAL-G look for this beside the file that they archive.
    for (var each : List.of(directory, directory.resolve("archive_status"))) {
      if (!Files.isDirectory(each, LinkOption.NOFOLLOW_LINKS)) {
        Files.createDirectory(
            each, PosixFilePermissions.asFileAttribute(Files.getPosixFilePermissions(wal())));
      }
      FileOwner.like(wal()).own(each);
    }
    if (isNew) {
      DurableFiles.syncDirectory(DurableFiles.parentOf(directory));
    }
  }

  /** Removes the directory if it has no WAL file, and returns whether it did. */
  public boolean removeIfEmpty(Directory directory) throws IOException {
    synchronized (LOCK) {
      if (!names(directory.path()).isEmpty()) {
        return false;
      }
      DurableFiles.deleteContent(directory.path());
      DurableFiles.delete(directory.path());
      write(listed().stream().filter(it -> !it.equals(directory.path().toString())).toList());
      return true;
    }
  }

  private Path directory() throws IOException {
    var origin =
        WalOrigin.of(dataDir).orElseThrow(() -> new IOException("could not read the control file"));
    return Path.of(place() + "." + origin.text());
  }

  /** The first place on the file system of {@code pg_wal}, or else the one with the most room. */
  private Path place() throws IOException {
    var data = dataDir.toRealPath();
    var wal = wal().toRealPath();
    var places =
        Stream.concat(
                (wal.startsWith(data) ? Stream.of(data) : Stream.of(wal, data))
                    .map(it -> Path.of(it + "." + NAME)),
                Stream.of(agentDir.toAbsolutePath().resolve(NAME)))
            .filter(it -> Files.isWritable(DurableFiles.parentOf(it)))
            .toList();
    for (var place : places) {
      if (device(DurableFiles.parentOf(place)).equals(device(wal))) {
        return place;
      }
    }
    return places.stream()
        .max(Comparator.comparingLong(it -> DurableFiles.parentOf(it).toFile().getUsableSpace()))
        .orElseThrow(() -> new IOException("could not write to " + agentDir));
  }

  private static Object device(Path path) throws IOException {
    return Files.getAttribute(path, "unix:dev");
  }

  private List<String> listed() throws IOException {
    try {
      return Files.readAllLines(list());
    } catch (NoSuchFileException _) {
      return List.of();
    }
  }

  @GuardedBy("LOCK")
  private void write(List<String> directories) throws IOException {
    if (directories.isEmpty()) {
      DurableFiles.delete(list());
    } else {
      DurableFiles.replace(list(), String.join("\n", directories) + "\n");
    }
  }

  private Path list() {
    return controlDir.resolve(NAME);
  }

  private Path wal() {
    return dataDir.resolve("pg_wal");
  }
}
