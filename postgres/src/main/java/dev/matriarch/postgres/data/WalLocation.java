package dev.matriarch.postgres.data;

import dev.matriarch.postgres.file.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Where a member's WAL is, and where that of its next data goes. An empty result stands for a plain
 * {@code pg_wal} in the data directory.
 *
 * @param configured {@code postgresql.wal_dir}, or Patroni's {@code waldir}
 * @param controlDir the agent's own directory
 */
public record WalLocation(Path dataDir, Optional<Path> configured, Path controlDir) {
  public static final String LINK = "pg_wal";

  /** The directory that {@code pg_wal} links to, also if it is missing. */
  public static Optional<Path> of(Path dataDir) throws IOException {
    return Optional.of(LinkedDirectory.at(dataDir, dataDir.resolve(LINK)))
        .filter(it -> it.place() != LinkedDirectory.Place.INSIDE)
        .map(LinkedDirectory::target);
  }

  /** Whether the data has its WAL in this directory. */
  public static boolean isUsedBy(Path dataDir, Path directory) throws IOException {
    return of(dataDir).equals(Optional.of(real(directory)));
  }

  /** That of the member's data. Without data, the configured one, or that of the replaced data. */
  public Optional<Path> current() throws IOException {
    if (hasWal(dataDir)) {
      return of(dataDir);
    }
    if (configured.isPresent()) {
      return configured;
    }
    for (var earlier : new MoveAside(dataDir).earlier().reversed()) {
      if (earlier.toString().endsWith("." + OwnDirectories.REPLACED) && hasWal(earlier)) {
        return of(earlier).map(it -> MoveAside.origin(it).orElse(it));
      }
    }
    return Optional.empty();
  }

  /** For data that replaces the member's. */
  public Optional<Path> next() throws IOException {
    return configured.isPresent() ? configured : current();
  }

  /** Why the {@link #next} directory cannot be used, even after the data was moved aside. */
  public Optional<String> obstacle() {
    try {
      var next = next();
      return next.isPresent() ? obstacle(next.get()) : Optional.empty();
    } catch (IOException e) {
      return Optional.of("could not check the WAL directory: " + e);
    }
  }

  private Optional<String> obstacle(Path directory) throws IOException {
    var unmounted =
        new Volumes(dataDir, controlDir).unmounted(Volumes.Kind.WAL, real(directory)::equals);
    if (unmounted.isPresent()) {
      return unmounted;
    }
    if (!isUsedBy(dataDir, directory) && !DurableFiles.isEmptyOrAbsent(directory)) {
      return Optional.of(notEmpty(directory));
    }
    var existing = directory;
    while (!Files.exists(existing)) {
      existing = DurableFiles.parentOf(existing);
    }
    return Files.isWritable(existing)
        ? Optional.empty()
        : Optional.of(
            "the agent cannot write to the WAL directory %s. Mount its volume, and make PostgreSQL's user the owner of %s."
                .formatted(directory, DurableFiles.parentOf(directory)));
  }

  /** Data that was moved by hand may still link to the files, so the agent leaves them alone. */
  public static String notEmpty(Path directory) {
    return "the WAL directory %s is not empty. Empty it, or move it into the old data directory that it belongs to, in place of the link pg_wal."
        .formatted(directory);
  }

  /**
   * Returns the {@link #next} directory for a program that is about to fill the empty data
   * directory.
   *
   * @throws IOException if there is an {@link #obstacle}
   */
  public Optional<Path> requireNext() throws IOException {
    var obstacle = obstacle();
    if (obstacle.isPresent()) {
      throw new IOException(obstacle.get());
    }
    return next();
  }

  /**
   * Runs work that fills the {@link #next} directory, unless another agent is doing so. Both would
   * find it empty, because pg_basebackup writes nothing there until its checkpoint has ended.
   *
   * @param refusal gets the reason
   */
  public <T> T exclusively(Supplier<T> work, Function<String, T> refusal) {
    Path directory;
    Path file;
    FileChannel channel;
    try {
      var next = next();
      if (next.isEmpty()) {
        return work.get();
      }
      directory = real(next.get());
      // Beside it, because the directory has to be empty, and may be renamed meanwhile.
      file = Path.of(directory + ".lock");
      channel =
          FileChannel.open(
              file, StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
    } catch (IOException _) {
      // Its parent is missing or read-only. The work reports that if it is an obstacle.
      return work.get();
    }
    var isLocked = false;
    try {
      isLocked = tryLock(channel) && Files.exists(file);
      return isLocked
          ? work.get()
          : refusal.apply(
              "another agent is filling the WAL directory %s. Give each member its own postgresql.wal_dir."
                  .formatted(directory));
    } finally {
      try (channel) {
        if (isLocked) {
          Files.deleteIfExists(file);
        }
      } catch (IOException _) {
        // A file that is not locked keeps no agent out.
      }
    }
  }

  private static boolean tryLock(FileChannel channel) {
    try {
      return channel.tryLock() != null;
    } catch (OverlappingFileLockException _) {
      return false;
    } catch (IOException _) {
      return true; // the file system has no locks
    }
  }

  private static boolean hasWal(Path directory) {
    return Files.exists(directory.resolve(LINK), LinkOption.NOFOLLOW_LINKS);
  }

  private static Path real(Path path) throws IOException {
    return Files.exists(path) ? path.toRealPath() : path.normalize();
  }
}
