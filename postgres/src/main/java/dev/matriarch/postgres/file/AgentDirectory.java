package dev.matriarch.postgres.file;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/** The agent's own directory, {@code cluster.data_dir}. */
public final class AgentDirectory {
  private AgentDirectory() {}

  /**
   * The directory for the guardian's files and the marker files. It is private to the agent,
   * because a guardian that runs as root writes there.
   */
  public static Path control(Path dataDir) {
    return dataDir.resolve("control");
  }

  /**
   * Creates the directory. PostgreSQL's user must be able to traverse it to reach the password
   * file; the entries have their own permissions.
   *
   * @throws UncheckedIOException if it cannot be created
   */
  public static void prepare(Path dataDir) {
    try {
      make(dataDir, "rwxr-xr-x");
      make(control(dataDir), "rwx------");
    } catch (IOException e) {
      throw new UncheckedIOException(
          "could not create cluster.data_dir %s: %s".formatted(dataDir, e.getMessage()), e);
    }
  }

  private static void make(Path directory, String permissions) throws IOException {
    if (Files.notExists(directory)) {
      Files.createDirectories(directory);
      Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString(permissions));
    }
  }
}
