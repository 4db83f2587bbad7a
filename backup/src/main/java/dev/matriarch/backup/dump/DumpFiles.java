package dev.matriarch.backup.dump;

import dev.matriarch.postgres.data.DataLayout;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.os.OsUser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/**
 * The files of one dump, in a directory beside the data directory that only PostgreSQL's user can
 * read. A file gets its name when it is complete.
 */
public record DumpFiles(Path directory, String name) {
  public static Path directoryFor(Path dataDir) throws IOException {
    var real = DataLayout.place(dataDir);
    return real.resolveSibling(real.getFileName() + ".dumps");
  }

  /** In pg_dump's custom format. */
  public Path data() {
    return directory.resolve(name + ".dump");
  }

  /** The SQL of all objects in the database, under their original names. */
  public Path schema() {
    return directory.resolve(name + ".schema.sql");
  }

  /** The file that pg_dump is writing. */
  public Path partial() {
    return directory.resolve(name + ".partial");
  }

  public void createDirectory(OsUser user) throws IOException {
    if (Files.notExists(directory)) {
      Files.createDirectory(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      var owner = user.fileOwner();
      if (owner.isPresent()) {
        owner.get().own(directory);
      }
    }
  }

  void complete(Path file) throws IOException {
    Files.move(partial(), file, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.syncDirectory(directory);
  }

  public void delete() throws IOException {
    for (var file : List.of(partial(), schema(), data())) {
      Files.deleteIfExists(file);
    }
  }
}
