package dev.matriarch.config.file;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.StreamSupport;

/**
 * Keeps the user {@code postgres} from steering root. From the first name in a path that this user
 * can replace, root follows no link: it reads through one with that user's rights, and never writes
 * through one. Each name is opened relative to its open parent, so a swap in between gains nothing.
 *
 * <p>For other users, and for an agent that runs as root, these are the ordinary operations.
 */
public final class RootAccess {
  private static final int LINKS_MAX = 40;
  private static final int BYTES_MAX = 16 << 20;
  private static final int STICKY = 01000;
  private static final int WRITABLE_BY_OTHERS = 022;
  private static final Path TOP = Path.of("/");

  /** A path, split before the first name that {@code postgres} can replace. */
  private record Exposure(Path directory, List<Path> names) {}

  private static final class LinkException extends FileSystemException {
    LinkException(Path link) {
      super(
          link.toString(),
          null,
          "root does not follow a link that user postgres can change. Use the real path.");
    }
  }

  private RootAccess() {}

  public static boolean isRoot() {
    return System.getProperty("user.name").equals("root");
  }

  /** An agent works in PostgreSQL's directories, and must start even if they are behind a link. */
  public static boolean isRootsCommand() {
    return isRoot() && System.getProperty("matriarch.launcher") == null;
  }

  /** Whether this is root's command, and {@code postgres} can change or replace the file. */
  public static boolean isExposed(Path path) {
    try {
      return exposure(path).isPresent()
          || (isRootsCommand() && Files.exists(path) && isWritable(path));
    } catch (IOException _) {
      return true;
    }
  }

  public static byte[] read(Path file) throws IOException {
    try (var in = open(file)) {
      return in.readAllBytes();
    }
  }

  /** As {@link Files#readString}. */
  public static String readString(Path file) throws IOException {
    return UTF_8.newDecoder().decode(ByteBuffer.wrap(read(file))).toString();
  }

  public static InputStream open(Path file) throws IOException {
    var exposure = exposure(file);
    if (exposure.isEmpty()) {
      return Files.newInputStream(file);
    }
    var names = exposure.get().names();
    try (var parent = descend(exposure.get().directory(), names.subList(0, names.size() - 1))) {
      var found = attributes(parent, names.getLast(), file);
      if (!found.isRegularFile() || found.size() > BYTES_MAX) {
        throw new FileSystemException(file.toString(), null, "not a regular file, or too large");
      }
      return Channels.newInputStream(
          parent.newByteChannel(names.getLast(), Set.of(StandardOpenOption.READ, NOFOLLOW_LINKS)));
    } catch (LinkException _) {
      return new ByteArrayInputStream(readAsPostgres(file.toAbsolutePath()));
    }
  }

  /** Opens a directory, for changes to it or in it. */
  public static SecureDirectoryStream<Path> directory(Path path) throws IOException {
    var route = exposure(path).orElseGet(() -> new Exposure(path, List.of()));
    return descend(route.directory(), route.names());
  }

  /**
   * Creates a directory and its missing parents, with a mode such as {@code rwx------}. Java has no
   * mkdirat, so a swap at that instant can misplace an empty directory, which is then not used.
   */
  public static void createDirectory(Path path, String mode) throws IOException {
    if (!Files.isDirectory(path)) {
      var parent = path.toAbsolutePath().resolve("..").normalize();
      createDirectory(parent, mode);
      directory(parent).close();
      var permissions = PosixFilePermissions.fromString(mode);
      try (var created =
          directory(
              Files.createDirectory(path, PosixFilePermissions.asFileAttribute(permissions)))) {
        var view = created.getFileAttributeView(PosixFileAttributeView.class);
        if (!view.readAttributes().permissions().containsAll(permissions)) {
          view.setPermissions(permissions); // despite the umask
        }
      }
    }
  }

  private static byte[] readAsPostgres(Path file) throws IOException {
    var argv = List.of("timeout", "30", "head", "--bytes=" + BYTES_MAX, file.toString());
    return PostgresUser.output(PostgresUser.command(argv))
        .orElseThrow(() ->
            Files.exists(file)
                ? new AccessDeniedException(
                    file.toString(),
                    null,
                    "user postgres can change a link in this path, but cannot read its target")
                : new NoSuchFileException(file.toString()));
  }

  @SuppressWarnings("StreamResourceLeak")
  private static SecureDirectoryStream<Path> descend(Path start, List<Path> names)
      throws IOException {
    if (names.isEmpty()) {
      return (SecureDirectoryStream<Path>) Files.newDirectoryStream(start);
    }
    try (var parent = descend(start, names.subList(0, names.size() - 1))) {
      var _ = attributes(parent, names.getLast(), names.stream().reduce(start, Path::resolve));
      return parent.newDirectoryStream(names.getLast(), NOFOLLOW_LINKS);
    }
  }

  private static BasicFileAttributes attributes(
      SecureDirectoryStream<Path> parent, Path name, Path whole) throws IOException {
    try {
      var found =
          parent
              .getFileAttributeView(name, BasicFileAttributeView.class, NOFOLLOW_LINKS)
              .readAttributes();
      if (found.isSymbolicLink()) {
        throw new LinkException(whole);
      }
      return found;
    } catch (NoSuchFileException _) {
      throw new NoSuchFileException(whole.toString());
    }
  }

  private static Optional<Exposure> exposure(Path path) throws IOException {
    var names = new ArrayList<>(namesOf(path.toAbsolutePath()));
    var at = TOP;
    var links = 0;
    // The links in /proc/self/fd, as for /dev/stdin, are open files and not paths.
    while (isRootsCommand()
        && !names.isEmpty()
        && Files.isDirectory(at)
        && !isOwnDescriptor(at, names)) {
      var entry = at.resolve(names.getFirst());
      if (isReplaceable(at, entry)) {
        return Optional.of(new Exposure(at, names));
      }
      names.removeFirst();
      if (Files.isSymbolicLink(entry) && links++ < LINKS_MAX) {
        var target = Files.readSymbolicLink(entry);
        names.addAll(0, namesOf(target));
        at = target.isAbsolute() ? TOP : at;
      } else {
        at = entry.normalize();
      }
    }
    return Optional.empty();
  }

  private static boolean isOwnDescriptor(Path at, List<Path> names) {
    return names.size() == 1
        && at.startsWith("/proc")
        && at.endsWith(ProcessHandle.current().pid() + "/fd");
  }

  private static List<Path> namesOf(Path path) {
    return StreamSupport.stream(path.spliterator(), false).toList();
  }

  private static boolean isReplaceable(Path directory, Path entry) throws IOException {
    if ((mode(directory) & STICKY) == 0 || isOwned(directory)) {
      return isWritable(directory);
    }
    try {
      return Files.getOwner(entry, NOFOLLOW_LINKS).getName().equals(PostgresUser.NAME);
    } catch (NoSuchFileException _) {
      return true;
    }
  }

  /** An access control list that grants writing also sets the group's bit. */
  private static boolean isWritable(Path path) throws IOException {
    return isOwned(path)
        || ((mode(path) & WRITABLE_BY_OTHERS) != 0 && PostgresUser.passes("-w", path));
  }

  private static boolean isOwned(Path path) throws IOException {
    return Files.getOwner(path).getName().equals(PostgresUser.NAME);
  }

  private static int mode(Path path) throws IOException {
    return (int) Files.getAttribute(path, "unix:mode");
  }
}
