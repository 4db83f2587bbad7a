package dev.matriarch.postgres.prewarm;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Lists what a server has in memory: its shared buffers, then the rest of its page cache. For one
 * task at a time.
 */
public final class HotBlockScan {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Pattern DIRECTORY =
      Pattern.compile("base/\\d+|pg_tblspc/\\d+(/PG_\\w+(/\\d+)?)?");

  private final SharedBuffers buffers = new SharedBuffers();

  public HotBlocks run(PgConnection server, Path dataDir)
      throws IOException, SQLException, InterruptedException {
    int blockBytes;
    try (var connection = server.open(PgConnection.SHORT_JOB, TIMEOUT)) {
      blockBytes = Sql.row(connection, "SHOW block_size", row -> row.getInt(1));
      buffers.refresh(connection);
    }
    var list = new HotBlocks.Builder(blockBytes);
    for (var path : buffers.paths()) {
      list.add(path, buffers.blocksOf(path));
    }
    var breaks = new CpuBreaks();
    var directories = new ArrayDeque<>(List.of("global", "base", "pg_tblspc"));
    while (!directories.isEmpty()) {
      var directory = directories.remove();
      for (var name : namesIn(dataDir.resolve(directory))) {
        var path = directory + "/" + name;
        if (HotBlocks.RELATION_FILE.matcher(path).matches()) {
          try (var file = new CachedFile(dataDir.resolve(path), blockBytes)) {
            var blocks = file.resident();
            blocks.andNot(buffers.blocksOf(path));
            list.add(path, blocks);
          }
          breaks.takeIfDue();
        } else if (DIRECTORY.matcher(path).matches()) {
          directories.add(path);
        }
      }
    }
    return list.build();
  }

  /** Sorted, so that a standby with less memory keeps choosing the same files. */
  private static List<String> namesIn(Path directory) throws IOException {
    try (var entries = Files.list(directory)) {
      return entries.map(it -> it.getFileName().toString()).sorted().toList();
    } catch (NoSuchFileException _) {
      return List.of();
    }
  }
}
