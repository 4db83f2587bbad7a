package dev.matriarch.postgres.process;

import dev.matriarch.config.dynamic.Spool;
import dev.matriarch.postgres.file.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The processes of a {@link Spool}. pgBackRest detaches them from PostgreSQL, so they would go on
 * archiving beside the next primary, or write into the next copy of the data.
 */
public record WalTransfers(Path dataDir) {
  private static final Logger LOG = LoggerFactory.getLogger(WalTransfers.class);
  private static final Duration END_TIMEOUT = Duration.ofSeconds(1);

  /** Kills them, and removes the WAL that was fetched ahead. */
  public void end(Spool... spools) {
    for (var spool : spools) {
      var directory = dataDir.resolve(spool.path());
      try {
        if (Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
          kill(List.of(directory, dataDir.toRealPath().resolve(spool.path())));
          if (spool == Spool.GET) {
            DurableFiles.deleteContent(directory);
          }
        }
      } catch (IOException | UncheckedIOException e) {
        LOG.debug("could not clear {}", directory, e);
      }
    }
  }

  private static void kill(List<Path> names) {
    var running =
        ServerProcesses.all().stream()
            .filter(it ->
                it.commandLine()
                    .filter(line ->
                        names.stream()
                            .anyMatch(name -> line.contains("\0--spool-path=" + name + "\0")))
                    .isPresent())
            .toList();
    running.forEach(ServerProcesses::killAll);
    var _ = ServerProcesses.awaitEnd(running, END_TIMEOUT);
  }
}
