package dev.matriarch.postgres.wal;

import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.protocol.model.WalName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The leader's first unarchived segment, noted while this standby does not retain it. After a
 * restart without a leader, nothing else shows that a promotion leaves a gap in the archive.
 */
public record BacklogStart(Path dataDir, Path controlDir) {
  /** Empty if nothing is noted for this data. */
  public Optional<String> read() throws IOException {
    if (Files.notExists(file())) {
      return Optional.empty();
    }
    var text = Files.readString(file()).strip();
    return WalOrigin.of(dataDir)
        .map(it -> it.text() + " ")
        .filter(text::startsWith)
        .map(it -> text.substring(it.length()))
        .filter(WalName::isSegment);
  }

  public void write(String segment) throws IOException {
    var origin = WalOrigin.of(dataDir);
    if (origin.isPresent() && !read().equals(Optional.of(segment))) {
      DurableFiles.replace(file(), "%s %s\n".formatted(origin.get().text(), segment));
    }
  }

  public void clear() throws IOException {
    if (Files.exists(file())) {
      DurableFiles.delete(file());
    }
  }

  private Path file() {
    return controlDir.resolve("backlog-start");
  }
}
