package dev.matriarch.config.file;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The real POSIX file system. */
public sealed class FileDisk implements Disk permits RootDisk {
  /**
   * The locks of this process. A POSIX lock is lost when the process closes any descriptor of the
   * file, so a second attempt in this process must not even open it.
   */
  private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

  private static final int PID_BYTES_MAX = 20;

  @Override
  public void createDirectories(Path directory) throws IOException {
    if (Files.isDirectory(directory)) {
      return;
    }
    var parent = parentOf(directory);
    createDirectories(parent);
    Files.createDirectory(directory, only("rwx------"));
    fsyncDirectory(parent);
  }

  @Override
  public Closeable lock(Path file) throws IOException {
    var path = file.resolveSibling(file.getFileName() + ".lock");
    var key = parentOf(path).toRealPath().resolve(path.getFileName());
    if (!HELD.add(key)) {
      throw new FileInUseException(file, path, "this process");
    }
    try {
      var channel = lockedChannel(file, path);
      return () -> {
        try {
          channel.close();
        } finally {
          HELD.remove(key);
        }
      };
    } catch (IOException | RuntimeException e) {
      HELD.remove(key);
      throw e;
    }
  }

  private static FileChannel lockedChannel(Path file, Path path) throws IOException {
    // Root's commands also get here, in a directory of the agent's user.
    var disk = RootAccess.isExposed(path) ? new RootDisk() : new FileDisk();
    var channel =
        disk.open(
            path, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
    try {
      if (channel.tryLock() == null) {
        throw new FileInUseException(file, path, "process " + holder(channel));
      }
      // The process ID is only for error messages.
      channel.truncate(0);
      var pid = Long.toString(ProcessHandle.current().pid());
      channel.write(ByteBuffer.wrap(pid.getBytes(StandardCharsets.US_ASCII)), 0);
      return channel;
    } catch (OverlappingFileLockException e) {
      channel.close();
      throw new FileInUseException(file, path, "this process");
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  FileChannel open(Path file, OpenOption... options) throws IOException {
    return FileChannel.open(file, Set.of(options), only("rw-------"));
  }

  private static String holder(FileChannel channel) throws IOException {
    var pid = ByteBuffer.allocate(PID_BYTES_MAX);
    channel.read(pid, 0);
    return new String(pid.array(), 0, pid.position(), StandardCharsets.US_ASCII);
  }

  @Override
  public Optional<byte[]> read(Path file) throws IOException {
    try {
      return Optional.of(RootAccess.read(file));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  @Override
  public Output create(Path file) throws IOException {
    return new Open(open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE));
  }

  @Override
  public void setAccess(Path file, FileAccess access) throws IOException {
    access.applyTo(
        Files.getFileAttributeView(file, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS));
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
  }

  @Override
  public void deleteIfExists(Path file) throws IOException {
    Files.deleteIfExists(file);
  }

  @Override
  public void fsyncDirectory(Path directory) throws IOException {
    uninterrupted(() -> force(directory, StandardOpenOption.READ));
  }

  /** Makes the content of a file durable, but not its name. Follows no link. */
  public static void fsync(Path file) throws IOException {
    force(file, StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS);
  }

  private static void force(Path path, OpenOption... options) throws IOException {
    try (var channel = FileChannel.open(path, options)) {
      channel.force(true);
    }
  }

  interface Writing {
    void run() throws IOException;
  }

  /** A channel fails in an interrupted thread, but a canceled operation has to clean up. */
  static void uninterrupted(Writing writing) throws IOException {
    var interrupted = Thread.interrupted();
    try {
      writing.run();
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** The top directory is its own parent. */
  public static Path parentOf(Path path) {
    return Optional.ofNullable(path.toAbsolutePath().getParent()).orElse(path.toAbsolutePath());
  }

  static FileAttribute<Set<PosixFilePermission>> only(String permissions) {
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions));
  }

  private record Open(FileChannel channel) implements Output {
    @Override
    public void write(byte[] content) throws IOException {
      var rest = ByteBuffer.wrap(content);
      while (rest.hasRemaining()) {
        channel.write(rest);
      }
    }

    @Override
    public void fsync() throws IOException {
      channel.force(true);
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
