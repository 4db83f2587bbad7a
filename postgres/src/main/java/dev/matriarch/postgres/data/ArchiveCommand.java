package dev.matriarch.postgres.data;

import dev.matriarch.config.dynamic.Spool;
import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.PgBackRestCall;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Runs {@code archive_command} as PostgreSQL's archiver does: in the data directory, with a
 * relative path, and with the server's user, environment and umask.
 *
 * @param timeout the command is killed after it, and when the thread is interrupted
 */
public record ArchiveCommand(String text, Path dataDir, OsUser user, Duration timeout) {
  /** Backups and rewinds skip this prefix. */
  private static final String LINK = "pg_wal/" + AtomicWriter.UNFINISHED + "unarchived";

  private static final Duration ORPHAN_GRACE = Duration.ofSeconds(10);

  /** Other parts of a command, such as {@code test} and {@code cp}, exit with a lower status. */
  private static final int PGBACKREST_ERROR_MIN = 25;

  /** Archives a file of {@code pg_wal}. */
  PgCommand.Result run(String name) throws IOException {
    return run(text, "pg_wal", name, Map.of());
  }

  /**
   * Archives a file of another directory, which has an {@code archive_status} too. A temporary link
   * leads there, because pgBackRest accepts only paths in the data directory.
   *
   * <p>pgBackRest runs synchronously where that can be arranged. Its background process cannot be
   * canceled, and would share the spool with the server's own archiver.
   */
  public PgCommand.Result run(Path directory, String name) throws IOException {
    var link = dataDir.resolve(LINK);
    var status = directory.resolve("archive_status").resolve(name + ".ready");
    Files.deleteIfExists(link);
    try (var stale = Files.newDirectoryStream(directory.resolve("archive_status"))) {
      for (var file : stale) {
        Files.delete(file);
      }
    }
    try {
      Files.createSymbolicLink(link, directory);
      AtomicWriter.at(status).ownedBy(user.fileOwner()).unsynced().replace("");
      return run(
          text.replace(Spool.PUSH.options(), Spool.PUSH.bypassOptions()),
          LINK,
          name,
          Map.of("PGBACKREST_ARCHIVE_ASYNC", "n"));
    } finally {
      Files.deleteIfExists(link);
      Files.deleteIfExists(status);
    }
  }

  /** Whether this exit status is from pgBackRest, which accepts an identical duplicate. */
  public boolean isPgBackRestError(int status) {
    return status >= PGBACKREST_ERROR_MIN
        && PgBackRestCall.restoreCommand(text, Optional.empty()).isPresent();
  }

  private PgCommand.Result run(
      String command, String directory, String name, Map<String, String> variables)
      throws IOException {
    var line =
        Pattern.compile("%[pf%]")
            .matcher(command)
            .replaceAll(it ->
                switch (it.group()) {
                  case "%p" -> directory + "/" + name;
                  case "%f" -> name;
                  default -> "%";
                });
    var isShared = Files.getPosixFilePermissions(dataDir).contains(PosixFilePermission.GROUP_READ);
    var masked = "umask %s; %s".formatted(isShared ? "027" : "077", line);
    var environment = new HashMap<>(user.environment());
    environment.putAll(variables);
    // For a command that outlives a killed agent.
    var limit = Long.toString(timeout.plus(ORPHAN_GRACE).toSeconds());
    var argv =
        List.of("timeout", "--signal=KILL", limit, "env", "--chdir=" + dataDir, "sh", "-c", masked);
    return new PgCommand(user.switchTo(), argv, environment).run(timeout);
  }
}
