package dev.matriarch.postgres.data;

import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.OwnedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/**
 * The member's configuration files while a backup overwrites its data directory, and after an
 * interruption. Those in the backup are another member's, and may admit clients that are now
 * denied.
 */
public record KeptConfiguration(Path dataDir, Path controlDir) {
  /** A restore turns back the data, but not the settings, the access rules or a certificate. */
  private static final List<String> FILES =
      List.of(
          "postgresql.conf",
          "postgresql.auto.conf",
          "postgresql.base.conf",
          "pg_hba.conf",
          "pg_ident.conf",
          "server.crt",
          "server.key");

  /** Copies those of {@link #FILES} that exist, and links as links. */
  public static void copy(Path from, Path to) throws IOException {
    for (var name : FILES) {
      var file = from.resolve(name);
      if (Files.isSymbolicLink(file)) {
        Files.copy(
            file, to.resolve(name), LinkOption.NOFOLLOW_LINKS, StandardCopyOption.REPLACE_EXISTING);
      } else if (Files.exists(file)) {
        OwnedFile.replacePrivate(to.resolve(name), Files.readAllBytes(file), to);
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
