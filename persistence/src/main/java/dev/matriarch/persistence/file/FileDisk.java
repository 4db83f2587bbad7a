package dev.matriarch.persistence.file;

import dev.matriarch.config.file.RootAccess;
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
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The real POSIX file system. */
public final class FileDisk implements Disk {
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
    var channel =
        open(path, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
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

  /** Root's commands also get here, in a directory of the agent's user. */
  private static FileChannel open(Path file, OpenOption... options) throws IOException {
    var all = new HashSet<>(List.of(options));
    if (!RootAccess.isExposed(file)) {
      return FileChannel.open(file, all, only("rw-------"));
    }
    all.add(LinkOption.NOFOLLOW_LINKS);
    try (var directory = RootAccess.directory(file.toAbsolutePath().resolveSibling(""))) {
      return (FileChannel) directory.newByteChannel(file.getFileName(), all, only("rw-------"));
    }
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
    var options = Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    return new Open(FileChannel.open(file, options, only("rw-------")));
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
    try (var channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  static Path parentOf(Path path) {
    return Optional.ofNullable(path.toAbsolutePath().getParent()).orElse(path.toAbsolutePath());
  }

  private static FileAttribute<Set<PosixFilePermission>> only(String permissions) {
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
