package dev.matriarch.postgres.file;

import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.timeline.Divergence;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Reads the timeline history files in {@code pg_wal}. */
public final class TimelineFiles {
  private TimelineFiles() {}

  /** Empty if the file is missing or damaged. */
  public static Optional<TimelineHistory> history(Path dataDir, int timeline) {
    var file = dataDir.resolve("pg_wal").resolve(WalName.history(timeline));
    try {
      return Optional.of(TimelineHistory.parse(Files.readString(file)));
    } catch (IOException | IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /** The highest timeline that has a readable file. */
  public static Optional<Divergence.LeaderWal> newest(Path dataDir) {
    try (var files = Files.list(dataDir.resolve("pg_wal"))) {
      return files
          .map(it -> it.getFileName().toString())
          .filter(it -> it.matches("[0-7][0-9A-F]{7}\\.history"))
          .map(WalName::timeline)
          .max(Integer::compare)
          .flatMap(timeline ->
              history(dataDir, timeline).map(it -> new Divergence.LeaderWal(timeline, it)));
    } catch (IOException _) {
      return Optional.empty();
    }
  }
}
