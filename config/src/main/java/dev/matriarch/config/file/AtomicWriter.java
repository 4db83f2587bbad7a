package dev.matriarch.config.file;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Writes a file so that it is seen only whole, and with its owner and mode. After a crash at any
 * moment it has the old or the new content: the content is durable under a temporary name before it
 * gets the name, and the name is durable before {@link #replace} returns.
 *
 * <p>A write that fails leaves no temporary file, and may be tried again, because each attempt
 * writes a new file: a second fsync of the same file could succeed without having written anything.
 * Threads that write the same file take turns.
 *
 * @param syncs false if a power failure may leave the file old or empty
 */
public record AtomicWriter(Disk disk, Path path, Path temporary, FileAccess access, boolean syncs) {
  /**
   * The name prefix of a file that is being written. Base backups skip such files ({@code sendDir},
   * {@code basebackup.c}); they would fail on one that root still owns.
   */
  public static final String UNFINISHED = "pgsql_tmp.";

  /** The temporary files in use, each with the end of that use. */
  private static final ConcurrentMap<Path, CompletableFuture<Boolean>> IN_USE =
      new ConcurrentHashMap<>();

  /** Synced, with mode 0600. */
  public static AtomicWriter at(Path path) {
    return new AtomicWriter(new FileDisk(), path, unfinished(path), FileAccess.PRIVATE, true);
  }

  public AtomicWriter on(Disk other) {
    return new AtomicWriter(other, path, temporary, access, syncs);
  }

  /** With another temporary name, in the file's directory. */
  public AtomicWriter through(String name) {
    return new AtomicWriter(disk, path, path.resolveSibling(name), access, syncs);
  }

  public AtomicWriter with(FileAccess other) {
    return new AtomicWriter(disk, path, temporary, other, syncs);
  }

  public AtomicWriter ownedBy(FileOwner owner) {
    return ownedBy(Optional.of(owner));
  }

  /** An empty owner is the agent's user. */
  public AtomicWriter ownedBy(Optional<FileOwner> owner) {
    return with(new FileAccess(owner, access.group(), access.mode()));
  }

  public AtomicWriter unsynced() {
    return new AtomicWriter(disk, path, temporary, access, false);
  }

  /** The usual temporary name of a file while it is being written. */
  public static Path unfinished(Path file) {
    return file.resolveSibling(UNFINISHED + file.getFileName());
  }

  public void replace(String text) throws IOException {
    replace(text.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Replaces or creates the file.
   *
   * @throws IOException if any step failed; the file then has the old or the new content, and which
   *     of them is durable is unknown
   */
  public void replace(byte[] content) throws IOException {
    exclusively(temporary, () -> replaceTogether(Map.of(this, content)));
    if (syncs) {
      disk.fsyncDirectory(FileDisk.parentOf(path));
    }
  }

  /**
   * Renames no file before all are written, so a full disk or a missing permission changes nothing.
   * No other thread may use their temporary names. The caller syncs the directories.
   */
  public static void replaceTogether(Map<AtomicWriter, byte[]> files) throws IOException {
    discardingOnFailure(
        files.keySet(),
        () -> {
          for (var file : files.entrySet()) {
            file.getKey().stage(file.getValue());
          }
          for (var file : files.keySet()) {
            file.disk.rename(file.temporary, file.path);
          }
        });
  }

  /** Makes an empty file, and fails if there is one. The caller syncs the directory. */
  public void createEmpty() throws IOException {
    usingTemporary(() -> {
      stage(new byte[0]);
      // A rename would replace a file that has come from elsewhere meanwhile.
      Files.createLink(path, temporary);
      disk.deleteIfExists(temporary);
    });
  }

  /** Replaces the file by a copy with the source's attributes. The caller syncs the directory. */
  public void copy(Path source) throws IOException {
    usingTemporary(() -> {
      disk.deleteIfExists(temporary);
      Files.copy(source, temporary, StandardCopyOption.COPY_ATTRIBUTES, LinkOption.NOFOLLOW_LINKS);
      if (syncs) {
        FileDisk.fsync(temporary);
      }
      disk.rename(temporary, path);
    });
  }

  /** Makes a file that no program reads yet; fails if there is one. */
  public void writeInPlace(String text) throws IOException {
    writeNew(path, text.getBytes(StandardCharsets.UTF_8));
  }

  /** Deletes a temporary file if it exists, but never one that a thread is writing. */
  public static boolean deleteLeftover(Path temporary) throws IOException {
    var existed = new AtomicBoolean();
    exclusively(temporary, () -> existed.set(Files.deleteIfExists(temporary)));
    return existed.get();
  }

  private void stage(byte[] content) throws IOException {
    // Never reused: in a directory of another user it could be a link that leads elsewhere.
    disk.deleteIfExists(temporary);
    writeNew(temporary, content);
  }

  private void writeNew(Path file, byte[] content) throws IOException {
    FileDisk.uninterrupted(() -> {
      try (var output = disk.create(file)) {
        output.write(content);
        if (!access.equals(FileAccess.PRIVATE)) {
          disk.setAccess(file, access);
        }
        if (syncs) {
          output.fsync();
        }
      }
    });
  }

  private void usingTemporary(FileDisk.Writing work) throws IOException {
    exclusively(temporary, () -> discardingOnFailure(List.of(this), work));
  }

  /** A temporary file may contain passwords, or take a full disk's last space. */
  private static void discardingOnFailure(Iterable<AtomicWriter> files, FileDisk.Writing work)
      throws IOException {
    try {
      work.run();
    } catch (IOException | RuntimeException | Error failure) {
      for (var file : files) {
        try {
          file.disk.deleteIfExists(file.temporary);
        } catch (IOException e) {
          failure.addSuppressed(e);
        }
      }
      throw failure;
    }
  }

  private static void exclusively(Path temporary, FileDisk.Writing work) throws IOException {
    var key = temporary.toAbsolutePath().normalize();
    var end = new CompletableFuture<Boolean>();
    for (var other = IN_USE.putIfAbsent(key, end);
        other != null;
        other = IN_USE.putIfAbsent(key, end)) {
      other.join();
    }
    try {
      work.run();
    } finally {
      IN_USE.remove(key);
      end.complete(true);
    }
  }
}
