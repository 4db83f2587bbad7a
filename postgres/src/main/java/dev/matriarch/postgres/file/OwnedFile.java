package dev.matriarch.postgres.file;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.file.FileAccess;
import dev.matriarch.config.file.FileDisk;
import dev.matriarch.config.file.FileOwner;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/** Chooses the owner and mode of PostgreSQL's files, also when the agent is root. */
public final class OwnedFile {
  private OwnedFile() {}

  /**
   * Replaces a file as a whole and durably, if its text differs. It gets the owner of the data
   * directory, and is readable for the group if that directory is. Outside of the data directory it
   * keeps its mode.
   *
   * @return whether it differed
   */
  public static boolean replace(Path file, byte[] text, Path dataDir) throws IOException {
    return replace(file, text, dataDir, true);
  }

  private static boolean replace(Path file, byte[] text, Path dataDir, boolean syncs)
      throws IOException {
    if (Files.exists(file) && Arrays.equals(Files.readAllBytes(file), text)) {
      return false;
    }
    var like = Files.getFileAttributeView(dataDir, PosixFileAttributeView.class).readAttributes();
    var permissions = EnumSet.copyOf(FileAccess.PRIVATE.mode());
    if (like.permissions().contains(PosixFilePermission.GROUP_READ)) {
      permissions.add(PosixFilePermission.GROUP_READ);
    }
    write(
        file,
        text,
        like,
        file.startsWith(dataDir) ? permissions : outside(file, permissions),
        syncs);
    return true;
  }

  /**
   * As {@link #replace}, but until {@link #sync} a power failure may leave the file old or empty.
   */
  static void replaceUnsynced(Path file, byte[] text, Path dataDir) throws IOException {
    var _ = replace(file, text, dataDir, false);
  }

  public static void sync(Path file) throws IOException {
    FileDisk.fsync(file);
    syncDirectoryOf(file);
  }

  public static void syncDirectoryOf(Path file) throws IOException {
    DurableFiles.syncDirectory(DurableFiles.parentOf(file));
  }

  /**
   * Debian's psql and pg_dump read {@code postgresql.conf} and its includes as the calling user.
   */
  private static Set<PosixFilePermission> outside(Path file, Set<PosixFilePermission> otherwise)
      throws IOException {
    if (Files.exists(file)) {
      return Files.getPosixFilePermissions(file);
    }
    return String.valueOf(file.getFileName()).startsWith("postgresql.")
        ? PosixFilePermissions.fromString("rw-r--r--")
        : otherwise;
  }

  /** As {@link #replace}, but with mode 0600, and also if only the owner or mode differs. */
  public static void replacePrivate(Path file, byte[] text, Path dataDir) throws IOException {
    var like = Files.getFileAttributeView(dataDir, PosixFileAttributeView.class).readAttributes();
    var permissions = FileAccess.PRIVATE.mode();
    var isCurrent =
        Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
            && Files.getOwner(file).equals(like.owner())
            && Files.getPosixFilePermissions(file).equals(permissions)
            && Arrays.equals(Files.readAllBytes(file), text);
    if (!isCurrent) {
      write(file, text, like, permissions, true);
    }
  }

  private static void write(
      Path file,
      byte[] text,
      PosixFileAttributes like,
      Set<PosixFilePermission> permissions,
      boolean syncs)
      throws IOException {
    // A canceled operation must not, for example, still trigger a promotion.
    if (Thread.currentThread().isInterrupted()) {
      throw new ClosedByInterruptException();
    }
    var owner = new FileOwner(like.owner(), like.group());
    var writer =
        AtomicWriter.at(file)
            .with(new FileAccess(Optional.of(owner), Optional.empty(), permissions));
    (syncs ? writer : writer.unsynced()).replace(text);
  }
}
