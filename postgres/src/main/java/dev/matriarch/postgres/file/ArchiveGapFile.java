package dev.matriarch.postgres.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records that the WAL archive may have a gap. The operator removes the file, unless the leader
 * watches the backups.
 */
public record ArchiveGapFile(Path controlDir) {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveGapFile.class);

  /** Logs each gap, and keeps the first, because a restore stops there. */
  public void record(String reason) {
    LOG.warn("the WAL archive may have a gap: {}", reason);
    try {
      if (Files.notExists(file())) {
        DurableFiles.replace(file(), reason + "\n");
      }
    } catch (IOException e) {
      LOG.warn("could not write {}: {}", file(), e.toString());
    }
  }

  /** Forgets a gap that was recorded before a good backup began. */
  public void clearIfBefore(Instant backupStart) throws IOException {
    if (Files.exists(file())
        && Files.getLastModifiedTime(file()).toInstant().isBefore(backupStart)) {
      DurableFiles.delete(file());
      LOG.info("removed {}, because a good backup was taken after the gap", file());
    }
  }

  /** What to show to the operator; empty if no gap is recorded. */
  public Optional<String> problem() throws IOException {
    return Files.notExists(file())
        ? Optional.empty()
        : Optional.of(
            "may have left a gap in the WAL archive: %s. Take a new base backup, then remove %s"
                .formatted(Files.readString(file()).strip(), file()));
  }

  private Path file() {
    return controlDir.resolve("archive-gap");
  }
}
