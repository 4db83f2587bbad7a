package dev.matriarch.postgres.data;

import dev.matriarch.postgres.conf.RestoreCommand;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.FileOwner;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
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

/** Reads timeline history files from the WAL archive, without putting them into {@code pg_wal}. */
public record ArchivedHistory(Path dataDir, String restoreCommand) {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Empty if the command fails: as for PostgreSQL, an error is the same as a missing file. */
  public Optional<String> read(int timeline) throws IOException {
    var user = OsUser.of(dataDir);
    // The outer directory stays the agent's, so that the user cannot replace it with a link.
    var outer = Files.createTempDirectory("matriarch-history");
    try {
      Files.setPosixFilePermissions(outer, PosixFilePermissions.fromString("rwx--x--x"));
      var directory = Files.createDirectory(outer.resolve("pg_wal"));
      var owner = FileOwner.of(user.switchTo());
      if (owner.isPresent()) {
        owner.get().own(directory);
      }
      var file = directory.resolve("RECOVERYHISTORY");
      var script =
          "cd \"$1\" || exit; shift; " + RestoreCommand.forHistory(restoreCommand, timeline, file);
      var argv = List.of("/bin/sh", "-c", script, "sh", dataDir.toString());
      var outcome = new PgCommand(user.switchTo(), argv, user.environment()).runToSuccess(TIMEOUT);
      return outcome instanceof Outcome.Done && Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
          ? Optional.of(Files.readString(file, StandardCharsets.ISO_8859_1))
          : Optional.empty();
    } finally {
      DurableFiles.deleteContent(outer);
      Files.delete(outer);
    }
  }
}
