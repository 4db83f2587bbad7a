package dev.matriarch.app.setup;

import dev.matriarch.app.cli.client.CliFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Files with secrets that are written together: all go to temporary files first, so a full disk or
 * a missing permission changes nothing. New files have mode 0600 and new directories 0700. A file
 * that is replaced keeps its owner, group and mode.
 */
final class PrivateFiles {
  private final Map<Path, String> texts = new LinkedHashMap<>();

  PrivateFiles put(Path file, String text) {
    texts.put(file.toAbsolutePath(), text);
    return this;
  }

  static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new CliFailure("could not read %s (%s)".formatted(file, e));
    }
  }

  void write() {
    write(Optional.empty());
  }

  /**
   * @param readers a group that may read the new files
   */
  void write(Optional<GroupPrincipal> readers) {
    var created = new ArrayDeque<Path>();
    try {
      var staged = new LinkedHashMap<Path, Path>();
      for (var entry : texts.entrySet()) {
        var directory = entry.getKey().resolve("..").normalize();
        createDirectory(directory, created);
        var temporary = Files.createTempFile(directory, ".new", "");
        created.push(temporary);
        Files.writeString(
            temporary, entry.getValue(), StandardOpenOption.WRITE, StandardOpenOption.SYNC);
        setAccess(temporary, entry.getKey(), readers);
        staged.put(temporary, entry.getKey());
      }
      for (var entry : staged.entrySet()) {
        Files.move(entry.getKey(), entry.getValue(), StandardCopyOption.ATOMIC_MOVE);
      }
    } catch (IOException e) {
      created.forEach(it -> it.toFile().delete());
      throw new CliFailure("could not write the files (%s)".formatted(e));
    }
  }

  private static void createDirectory(Path directory, Deque<Path> created) throws IOException {
    if (!Files.isDirectory(directory)) {
      createDirectory(directory.resolve("..").normalize(), created);
      var mode = PosixFilePermissions.fromString("rwx------");
      created.push(Files.createDirectory(directory, PosixFilePermissions.asFileAttribute(mode)));
    }
  }

  private static void setAccess(Path temporary, Path file, Optional<GroupPrincipal> readers)
      throws IOException {
    var access = Files.getFileAttributeView(temporary, PosixFileAttributeView.class);
    if (Files.exists(file)) {
      var before = Files.readAttributes(file, PosixFileAttributes.class);
      access.setOwner(before.owner());
      access.setGroup(before.group());
      access.setPermissions(before.permissions());
    } else if (readers.isPresent()) {
      access.setGroup(readers.get());
      access.setPermissions(PosixFilePermissions.fromString("rw-r-----"));
    }
  }
}
