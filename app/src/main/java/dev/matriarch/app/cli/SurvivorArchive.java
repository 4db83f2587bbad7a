package dev.matriarch.app.cli;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.backup.repository.ListedArchive;
import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.wal.WalFiles;
import dev.matriarch.protocol.backup.ArchivedCommits;
import dev.matriarch.protocol.backup.BackupRules;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Compares the data of a member whose agent is stopped with the WAL archive. */
record SurvivorArchive(String member, Path dataDir, String stanza) {
  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(1);

  /** Gives up after {@link ArchivedCommits#TIMEOUT}. */
  Optional<String> warning() {
    var result = new FutureTask<>(this::compare);
    var task = BackgroundTask.start("check-archive", result);
    try {
      if (task.join(ArchivedCommits.TIMEOUT)) {
        return result.get();
      }
      task.interrupt();
      var _ = task.join(KILL_TIMEOUT);
      return doubt("timed out after %d s".formatted(ArchivedCommits.TIMEOUT.toSeconds()));
    } catch (ExecutionException _) {
      return doubt(String.valueOf(result.exceptionNow().getMessage()));
    } catch (InterruptedException _) {
      throw CliFailure.interrupted();
    }
  }

  private Optional<String> compare() throws IOException {
    var control =
        ControlFile.read(dataDir)
            .orElseThrow(() -> new IOException("could not read the control file of " + dataDir));
    var pgBackRest = new PgBackRest(Optional.empty(), stanza, Map.of());
    var info = pgBackRest.infoWithFormerData();
    var unavailable = BackupRules.unavailable(info);
    if (unavailable.isPresent()) {
      return doubt(unavailable.get());
    }
    var own =
        info.databases().stream()
            .filter(it -> it.systemIdentifier().equals(control.systemIdentifier()))
            .toList();
    var archived = new ListedArchive(pgBackRest, own, control.walSegmentBytes()).end();
    var local = new WalFiles(dataDir).end(control.minimumRecoveryEnd()).position();
    return archived.flatMap(it -> ArchivedCommits.warning(member, Optional.of(local), it));
  }

  private Optional<String> doubt(String reason) {
    return Optional.of(ArchivedCommits.doubt(member, reason));
  }
}
