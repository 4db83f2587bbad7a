package dev.matriarch.app.setup.folder;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.postgres.file.DurableFiles;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Files with secrets that are written together: all go to temporary files first, so a full disk or
 * a missing permission changes nothing. New files have mode 0600 and new directories 0700, unless
 * they are put as public. A file that is replaced keeps its owner, group and mode.
 */
public final class PrivateFiles {
  private static final String PRIVATE_DIRECTORY = "rwx------";

  private final Map<Path, String> texts = new LinkedHashMap<>();
  private final Set<Path> publicFiles = new HashSet<>();

  public PrivateFiles put(Path file, String text) {
    texts.put(file.toAbsolutePath(), text);
    return this;
  }

  /** A file without secrets: if new, it gets mode 0644, and its own directory 0755. */
  public PrivateFiles putPublic(Path file, String text) {
    publicFiles.add(file.toAbsolutePath());
    return put(file, text);
  }

  public static String read(Path file) {
    try {
      return RootAccess.readString(file);
    } catch (IOException e) {
      throw new CliFailure("could not read %s: %s".formatted(file, FileFailure.reason(e)));
    }
  }

  public void write() {
    write(Optional.empty());
  }

  /**
   * Writes the files.
   *
   * @param readers a group that may read the new files
   */
  public void write(Optional<GroupPrincipal> readers) {
    var created = new ArrayDeque<Path>();
    try {
      var staged = new LinkedHashMap<Path, Path>();
      for (var entry : texts.entrySet()) {
        var directory = entry.getKey().resolve("..").normalize();
        var mode = publicFiles.contains(entry.getKey()) ? "rwxr-xr-x" : PRIVATE_DIRECTORY;
        createDirectory(directory, mode, created);
        var temporary = directory.resolve(".new" + UUID.randomUUID());
        created.push(temporary);
        try (var open = parent(temporary);
            var file = create(open, temporary.getFileName())) {
          Channels.newOutputStream(file).write(entry.getValue().getBytes(StandardCharsets.UTF_8));
          setAccess(open, temporary.getFileName(), entry.getKey(), readers);
          file.force(true);
        }
        staged.put(temporary, entry.getKey());
      }
      for (var entry : staged.entrySet()) {
        try (var open = parent(entry.getKey())) {
          open.move(entry.getKey().getFileName(), open, entry.getValue().getFileName());
        }
      }
      // Only after all renames, so that a key and its certificate reach the disk together.
      for (var directory : created.stream().map(it -> it.resolveSibling(".")).distinct().toList()) {
        DurableFiles.syncDirectory(directory);
      }
    } catch (IOException e) {
      created.forEach(PrivateFiles::delete);
      throw new CliFailure("could not write the files (%s)".formatted(FileFailure.withFile(e)));
    }
  }

  private static SecureDirectoryStream<Path> parent(Path file) throws IOException {
    return RootAccess.directory(file.resolve("..").normalize());
  }

  private static FileChannel create(SecureDirectoryStream<Path> directory, Path name)
      throws IOException {
    var options = Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    var mode = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
    return (FileChannel) directory.newByteChannel(name, options, mode);
  }

  private static void delete(Path path) {
    try (var open = parent(path)) {
      if (Files.isDirectory(path)) {
        open.deleteDirectory(path.getFileName());
      } else {
        open.deleteFile(path.getFileName());
      }
    } catch (IOException _) {
      // The caller reports the first failure.
    }
  }

  private static void createDirectory(Path directory, String mode, Deque<Path> created)
      throws IOException {
    if (!Files.isDirectory(directory)) {
      createDirectory(directory.resolve("..").normalize(), PRIVATE_DIRECTORY, created);
      RootAccess.createDirectory(directory, mode);
      created.push(directory);
    }
  }

  private void setAccess(
      SecureDirectoryStream<Path> directory,
      Path temporary,
      Path file,
      Optional<GroupPrincipal> readers)
      throws IOException {
    var access =
        directory.getFileAttributeView(
            temporary, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
    if (Files.exists(file)) {
      var before = Files.readAttributes(file, PosixFileAttributes.class);
      access.setOwner(before.owner());
      access.setGroup(before.group());
      access.setPermissions(before.permissions());
    } else if (publicFiles.contains(file)) {
      access.setPermissions(PosixFilePermissions.fromString("rw-r--r--"));
    } else if (readers.isPresent()) {
      access.setGroup(readers.get());
      access.setPermissions(PosixFilePermissions.fromString("rw-r-----"));
    }
  }
}
