package dev.matriarch.postgres.data;

import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.RunningPostmaster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What an interrupted clone or restore has left in the data directory. The next attempt deletes,
 * overwrites or renames the directories that it links to, so it must keep only the links to those
 * that it has {@linkplain FillPeriod filled itself}.
 *
 * @param agentDir the agent's own directory
 */
public record UnfinishedCopy(Path dataDir, Path agentDir, RebuildMark mark) {
  private static final Logger LOG = LoggerFactory.getLogger(UnfinishedCopy.class);

  /** Removes the other links. Any data that is not such a copy keeps all of its own. */
  public void unlinkForeign() throws IOException {
    if (!Files.isDirectory(dataDir) || RunningPostmaster.in(dataDir).isPresent()) {
      return;
    }
    if (mark.isOf(RebuildMark.Work.DELTA_FROM_EMPTY)
        && (ControlFile.read(dataDir).isEmpty() || ControlFile.awaitsBackupEnd(dataDir))) {
      unlinkOutside(FillPeriod.ofRestore(mark.controlDir()));
    } else if (mark.isOf(RebuildMark.Work.CLONE) && hasOnlyWalLink()) {
      unlinkOutside(FillPeriod.ofClone(agentDir));
    }
  }

  /** pg_basebackup creates the link first, and leaves its target empty during the checkpoint. */
  private boolean hasOnlyWalLink() throws IOException {
    try (var entries = Files.list(dataDir)) {
      return entries.allMatch(it -> it.endsWith(WalLocation.LINK));
    }
  }

  private void unlinkOutside(FillPeriod period) throws IOException {
    for (var link : LinkedDirectory.of(dataDir)) {
      if (!period.covers(link.target())) {
        LOG.warn(
            "{} has files that the unfinished copy in {} may not have written; leaving them alone",
            link.target(),
            dataDir);
        DurableFiles.delete(link.link());
      }
    }
  }
}
