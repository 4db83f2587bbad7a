package dev.matriarch.postgres.data;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.file.SecretFile;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Cleans up after an agent that was killed during an operation: temporary password files, the
 * programs that use them, and partially written files. It runs before the new agent touches
 * PostgreSQL.
 *
 * @param agentDir the agent's own directory
 * @param controlDir its private subdirectory
 */
public record LeftoverCleanup(Path agentDir, Path controlDir, PostgresSettings settings) {
  private static final Duration END_TIMEOUT = Duration.ofSeconds(5);

  /**
   * Cleans up, and reports what was removed. The guardian keeps running, so its files are left
   * alone.
   */
  public Outcome remove() {
    try {
      var left = new ArrayList<>(files(agentDir, SecretFile.NAMES));
      left.removeIf(SecretFile::isOpen);
      if (!left.isEmpty()) {
        endPrograms(List.copyOf(left));
      }
      for (var directory : List.of(agentDir, controlDir, settings.dataDir())) {
        left.addAll(files(directory, AtomicWriter.UNFINISHED + "*"));
      }
      left.add(AtomicWriter.unfinished(settings.pgpass()));
      var removed = new ArrayList<Path>();
      for (var file : left) {
        if (AtomicWriter.deleteLeftover(file)) {
          removed.add(file);
        }
      }
      return new Outcome.Done(removed.isEmpty() ? "" : "removed " + removed);
    } catch (IOException | IllegalStateException e) {
      return new Outcome.Failed("could not clean up after a killed agent: " + e);
    }
  }

  /**
   * Kills programs that have outlived their agent. One could write into the next copy, which has
   * the same path, or delete it when it fails.
   */
  private static void endPrograms(List<Path> secrets) {
    var names = secrets.stream().map(it -> it.getFileName().toString()).toList();
    var programs =
        ServerProcesses.all().stream()
            .filter(it ->
                it.commandLine()
                    .filter(line -> names.stream().anyMatch(line::contains))
                    .isPresent())
            .toList();
    programs.forEach(ServerProcesses::killAll);
    for (var program : ServerProcesses.awaitEnd(programs, END_TIMEOUT)) {
      if (!program.isStuckInKernel()) {
        throw new IllegalStateException("could not terminate process %d".formatted(program.pid()));
      }
    }
  }

  private static List<Path> files(Path directory, String glob) throws IOException {
    try (var entries = Files.newDirectoryStream(directory, glob)) {
      var files = new ArrayList<Path>();
      for (var entry : entries) {
        if (Files.isRegularFile(entry, LinkOption.NOFOLLOW_LINKS)) {
          files.add(entry);
        }
      }
      return List.copyOf(files);
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }
}
