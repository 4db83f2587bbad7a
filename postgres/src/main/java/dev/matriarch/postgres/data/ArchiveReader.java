package dev.matriarch.postgres.data;

import dev.matriarch.postgres.conf.RestoreCommandSetting;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.backup.RefusalRules.Copy;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Reads files from the WAL archive, without putting them into {@code pg_wal}. As for PostgreSQL, a
 * failure of the command is the same as a missing file.
 */
public record ArchiveReader(Path dataDir, String restoreCommand) {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private interface Use<T> {
    T of(Path fetched) throws IOException;
  }

  public Optional<String> history(int timeline) throws IOException {
    return read(WalName.history(timeline), it -> Files.readString(it, StandardCharsets.ISO_8859_1));
  }

  /**
   * Compares a file of {@code pg_wal} with the archive's copy.
   *
   * @param archived a file that the archive is known to have, to tell a missing file from a failure
   */
  public Copy compare(String name, Optional<String> archived) throws IOException {
    return compare(dataDir.resolve("pg_wal"), name, archived);
  }

  /** As above, for a file of another directory. */
  public Copy compare(Path directory, String name, Optional<String> archived) throws IOException {
    // First, so that the end of an outage between the two reads is not taken for a missing file.
    var works = archived.isPresent() && read(archived.get(), _ -> true).isPresent();
    var own = directory.resolve(name);
    return read(name, it -> Files.mismatch(it, own) < 0 ? Copy.IDENTICAL : Copy.DIFFERENT)
        .orElse(works ? Copy.ABSENT : Copy.UNKNOWN);
  }

  private <T> Optional<T> read(String name, Use<T> use) throws IOException {
    var user = OsUser.of(dataDir);
    // The outer directory stays the agent's, so that the user cannot replace it with a link.
    var outer = Files.createTempDirectory("matriarch-history");
    try {
      Files.setPosixFilePermissions(outer, PosixFilePermissions.fromString("rwx--x--x"));
      var directory = Files.createDirectory(outer.resolve("pg_wal"));
      var owner = user.fileOwner();
      if (owner.isPresent()) {
        owner.get().own(directory);
      }
      var file = directory.resolve(WalName.isHistory(name) ? "RECOVERYHISTORY" : "RECOVERYXLOG");
      var script =
          "cd \"$1\" || exit; shift; " + RestoreCommandSetting.forFile(restoreCommand, name, file);
      var argv = List.of("/bin/sh", "-c", script, "sh", dataDir.toString());
      var outcome = new PgCommand(user.switchTo(), argv, user.environment()).runToSuccess(TIMEOUT);
      return outcome instanceof Outcome.Done && Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
          ? Optional.of(use.of(file))
          : Optional.empty();
    } finally {
      DurableFiles.deleteContent(outer);
      Files.delete(outer);
    }
  }
}
