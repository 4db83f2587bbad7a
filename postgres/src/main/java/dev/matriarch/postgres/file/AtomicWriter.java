package dev.matriarch.postgres.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Writes a file so that it is seen only whole, and with its owner and mode. A write that fails
 * leaves no temporary file. Threads that write the same file take turns.
 *
 * @param owner empty for the agent's user
 * @param syncs whether the file is on disk when a call returns; otherwise a power failure may leave
 *     it old or empty
 */
public record AtomicWriter(
    Path path, Optional<FileOwner> owner, Set<PosixFilePermission> mode, boolean syncs) {
  /**
   * The name prefix of a file that is being written. Base backups skip such files ({@code sendDir},
   * {@code basebackup.c}); they would fail on one that root still owns.
   */
  public static final String UNFINISHED = "pgsql_tmp.";

  static final Set<PosixFilePermission> PRIVATE =
      Set.of(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);

  /** The temporary files in use, each with the end of that use. */
  private static final ConcurrentMap<Path, CompletableFuture<Boolean>> IN_USE =
      new ConcurrentHashMap<>();

  /** Synced, with mode 0600. */
  public static AtomicWriter at(Path path) {
    return new AtomicWriter(path, Optional.empty(), PRIVATE, true);
  }

  public AtomicWriter ownedBy(FileOwner other) {
    return new AtomicWriter(path, Optional.of(other), mode, syncs);
  }

  /** An empty {@code osUser} is the agent's user. */
  public AtomicWriter ownedBy(Optional<String> osUser) throws IOException {
    return new AtomicWriter(path, FileOwner.of(osUser), mode, syncs);
  }

  public AtomicWriter unsynced() {
    return new AtomicWriter(path, owner, mode, false);
  }

  /** The temporary name of a file while it is being written. */
  public static Path unfinished(Path file) {
    return file.resolveSibling(UNFINISHED + file.getFileName());
  }

  public void replace(String text) throws IOException {
    replace(text.getBytes(StandardCharsets.UTF_8));
  }

  void replace(byte[] content) throws IOException {
    stage(content, () -> Files.move(unfinished(path), path, StandardCopyOption.ATOMIC_MOVE));
    if (syncs) {
      DurableFiles.syncDirectory(DurableFiles.parentOf(path));
    }
  }

  /** Makes an empty file, and fails if there is one. The caller syncs the directory. */
  void createEmpty() throws IOException {
    // A move would replace a file that has come from elsewhere meanwhile.
    stage(new byte[0], () -> Files.createLink(path, unfinished(path)));
  }

  /** Deletes a temporary file if it exists, but never one that a thread is writing. */
  public static boolean deleteLeftover(Path temporary) throws IOException {
    var existed = new AtomicBoolean();
    exclusively(temporary, () -> existed.set(Files.deleteIfExists(temporary)));
    return existed.get();
  }

  private void stage(byte[] content, DurableFiles.Writing publish) throws IOException {
    var temporary = unfinished(path);
    exclusively(
        temporary,
        () -> {
          Files.deleteIfExists(temporary);
          try {
            writeNew(temporary, content);
            publish.run();
          } finally {
            // It may contain passwords, or take a full disk's last space.
            Files.deleteIfExists(temporary);
          }
        });
  }

  /** Makes a file that no program reads yet; fails if there is one. */
  void writeInPlace(String text) throws IOException {
    writeNew(path, text.getBytes(StandardCharsets.UTF_8));
  }

  private void writeNew(Path file, byte[] content) throws IOException {
    // Must not exist: in a directory of another user a link could lead elsewhere.
    var options = Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    DurableFiles.uninterrupted(() -> {
      try (var channel =
          FileChannel.open(file, options, PosixFilePermissions.asFileAttribute(PRIVATE))) {
        var bytes = ByteBuffer.wrap(content);
        while (bytes.hasRemaining()) {
          channel.write(bytes);
        }
        setAccess(file);
        if (syncs) {
          channel.force(true);
        }
      }
    });
  }

  private void setAccess(Path file) throws IOException {
    var view =
        Files.getFileAttributeView(file, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
    var found = view.readAttributes();
    // Only root may change them, and another agent already is the owner.
    if (owner.isPresent() && !owner.get().user().equals(found.owner())) {
      view.setOwner(owner.get().user());
      view.setGroup(owner.get().group());
    }
    if (!found.permissions().equals(mode)) {
      Files.setPosixFilePermissions(file, mode);
    }
  }

  private static void exclusively(Path temporary, DurableFiles.Writing work) throws IOException {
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
