package dev.matriarch.app.setup.folder;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.file.FileAccess;
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.file.FileOwner;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.file.RootDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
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
import java.util.stream.Stream;

/**
 * Files with secrets that are written together: all go to temporary files first, so a full disk or
 * a missing permission changes nothing. New files have mode 0600 and new directories 0700, unless
 * they are put as public. A file that is replaced keeps its owner, group and mode.
 */
public final class PrivateFiles {
  private static final String PRIVATE_DIRECTORY = "rwx------";
  private static final RootDisk DISK = new RootDisk();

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

  /** Writes a single file, which must not exist. Its new directories are public. */
  public static void create(Path file, String text) {
    var path = file.toAbsolutePath();
    try {
      RootAccess.createDirectory(path.resolveSibling(""), "rwxr-xr-x");
      AtomicWriter.at(path).on(DISK).writeInPlace(text);
    } catch (FileAlreadyExistsException e) {
      throw new CliFailure(path + " already exists. Specify another file, or move it away.");
    } catch (IOException e) {
      throw new CliFailure("could not write %s: %s".formatted(path, FileFailure.reason(e)));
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
      var files = new LinkedHashMap<AtomicWriter, byte[]>();
      for (var entry : texts.entrySet()) {
        var directory = parentOf(entry.getKey());
        var mode = publicFiles.contains(entry.getKey()) ? "rwxr-xr-x" : PRIVATE_DIRECTORY;
        createDirectory(directory, mode, created);
        // Hidden from programs that read all files of a directory, and unique among commands.
        files.put(
            AtomicWriter.at(directory.resolve(entry.getKey().getFileName()))
                .on(DISK)
                .through(".new" + UUID.randomUUID())
                .with(access(entry.getKey(), readers)),
            entry.getValue().getBytes(StandardCharsets.UTF_8));
      }
      AtomicWriter.replaceTogether(files);
      // Only after all renames, so that a key and its certificate reach the disk together.
      var names = Stream.concat(texts.keySet().stream(), created.stream());
      for (var directory : names.map(PrivateFiles::parentOf).distinct().toList()) {
        DISK.fsyncDirectory(directory);
      }
    } catch (IOException e) {
      created.forEach(PrivateFiles::deleteDirectory);
      throw new CliFailure("could not write the files (%s)".formatted(FileFailure.withFile(e)));
    }
  }

  private static Path parentOf(Path path) {
    return path.resolve("..").normalize();
  }

  private static void deleteDirectory(Path path) {
    try (var open = RootAccess.directory(parentOf(path))) {
      open.deleteDirectory(path.getFileName());
    } catch (IOException _) {
      // The caller reports the first failure.
    }
  }

  private static void createDirectory(Path directory, String mode, Deque<Path> created)
      throws IOException {
    if (!Files.isDirectory(directory)) {
      createDirectory(parentOf(directory), PRIVATE_DIRECTORY, created);
      RootAccess.createDirectory(directory, mode);
      created.push(directory);
    }
  }

  private FileAccess access(Path file, Optional<GroupPrincipal> readers) throws IOException {
    if (Files.exists(file)) {
      var before = Files.readAttributes(file, PosixFileAttributes.class);
      var owner = new FileOwner(before.owner(), before.group());
      return new FileAccess(Optional.of(owner), Optional.of(before.group()), before.permissions());
    }
    if (publicFiles.contains(file)) {
      return FileAccess.of("rw-r--r--");
    }
    return readers.isEmpty()
        ? FileAccess.PRIVATE
        : new FileAccess(Optional.empty(), readers, PosixFilePermissions.fromString("rw-r-----"));
  }
}
