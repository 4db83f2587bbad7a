package dev.matriarch.backup.repository;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.SecretFile;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Has pgBackRest list a new repository, and checks that a directory is writable; recent versions
 * write nothing without a stanza. It blocks.
 */
public record RepositoryTrial(PostgresHost host) {
  private static final int OPTION_MISSING = 37;

  /** Why this host could not archive after the change. */
  public Optional<String> refusal(DynamicSettings before, DynamicSettings after)
      throws IOException {
    var old = before.backup().flatMap(BackupSettings::repository);
    var changed =
        after
            .backup()
            .flatMap(BackupSettings::repository)
            .filter(next ->
                old.filter(it -> it.path().equals(next.path()) && it.bucket().equals(next.bucket()))
                    .isEmpty());
    if (changed.isEmpty()) {
      return Optional.empty();
    }
    var unsupported =
        InstalledPgBackRest.refusal(
            OsUser.of(host.dataDir()).switchTo(), changed.get(), PgVersion.majorOf(host.dataDir()));
    if (unsupported.isPresent()) {
      return unsupported.map("backup.repository: "::concat);
    }
    var path = Path.of(changed.get().path());
    var isS3 = changed.get().bucket().isPresent();
    try (var file =
        SecretFile.of(
            host.agentDir(),
            PgBackRestFile.text(after, host.settings()),
            OsUser.of(host.dataDir()).switchTo())) {
      var options = new ArrayList<>(List.of("--config=" + file.path()));
      if (Files.isDirectory(BackupKey.includePath())) {
        options.add("--config-include-path=" + BackupKey.includePath());
      }
      new PgBackRest(host, after.backup().orElseThrow().stanza()).tryListing(options);
      if (!isS3) {
        requireWritable(existing(path));
      }
      return Optional.empty();
    } catch (PgBackRest.Failure e) {
      var why = String.valueOf(e.getMessage());
      // The keys of a first repository are installed afterward.
      if (isS3 && old.isEmpty() && why.contains("status " + OPTION_MISSING)) {
        return Optional.empty();
      }
      return Optional.of(
          "backup.repository: could not use %s: %s. %s"
              .formatted(
                  changed.get().bucket().map(it -> "s3://" + it.name()).orElse("") + path,
                  why,
                  isS3
                      ? "Check the bucket and its endpoint, and first run `matriarch install"
                          + " --s3-key-file`."
                      : "Mount the shared directory there, and make postgres its owner."));
    }
  }

  private void requireWritable(Path directory) {
    var user = OsUser.of(host.dataDir());
    var test =
        PgCommand.of(
            user.switchTo(),
            List.of("test", "-d", directory.toString(), "-a", "-w", directory.toString()));
    if (test.runToSuccess(PgBackRest.TRIAL_TIMEOUT) instanceof Outcome.Failed) {
      throw new PgBackRest.Failure(
          "user %s cannot write to the directory %s".formatted(user.name(), directory));
    }
  }

  /** pgBackRest creates missing directories. */
  private static Path existing(Path path) {
    var parent = path.getParent();
    return parent == null || Files.exists(path) ? path : existing(parent);
  }
}
