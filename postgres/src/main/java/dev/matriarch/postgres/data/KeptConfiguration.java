package dev.matriarch.postgres.data;

import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.OwnedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * The member's configuration files while a backup overwrites its data directory, and after an
 * interruption. Those in the backup are another member's, and may admit clients that are now
 * denied.
 */
public record KeptConfiguration(Path dataDir, Path controlDir) {
  /**
   * Copies the configuration files of the top directory, and links as links. A restore turns back
   * the data, but not the settings, the access rules or a certificate.
   */
  public static void copy(Path from, Path to) throws IOException {
    if (Files.notExists(from)) {
      return;
    }
    try (var files = Files.newDirectoryStream(from, FileClass::isConfiguration)) {
      for (var file : files) {
        var copy = to.resolve(from.relativize(file));
        if (Files.isSymbolicLink(file)) {
          Files.copy(file, copy, LinkOption.NOFOLLOW_LINKS, StandardCopyOption.REPLACE_EXISTING);
        } else if (Files.isRegularFile(file) && Files.isReadable(file)) {
          OwnedFile.replacePrivate(copy, Files.readAllBytes(file), to);
        }
      }
    }
  }

  public void save() throws IOException {
    delete();
    copy(dataDir, Files.createDirectory(directory()));
  }

  public void putBack() throws IOException {
    copy(directory(), dataDir);
  }

  public void delete() throws IOException {
    if (Files.isDirectory(directory(), LinkOption.NOFOLLOW_LINKS)) {
      DurableFiles.deleteContent(directory());
      DurableFiles.delete(directory());
    }
  }

  public boolean exists() {
    return Files.exists(directory());
  }

  private Path directory() {
    return controlDir.resolve("kept-configuration");
  }
}
