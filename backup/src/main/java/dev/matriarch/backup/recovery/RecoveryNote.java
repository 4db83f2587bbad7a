package dev.matriarch.backup.recovery;

import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.status.text.DisplayText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Says for a week what a new cluster has recovered. The file is in the data directory, so that
 * every later leader has it. Used only by the supervisor; {@link #look} does not block.
 */
public final class RecoveryNote {
  private static final String FILE = "matriarch.recovered";
  private static final Duration SHOWN_FOR = Duration.ofDays(7);

  private record Note(Instant until, String text) {}

  private final Path dataDir;
  private volatile Optional<Note> note = Optional.empty();
  private long term = -1;

  public RecoveryNote(Path dataDir) {
    this.dataDir = dataDir;
  }

  static void write(Path dataDir, String text) throws IOException {
    var _ =
        OwnedFile.replace(
            dataDir.resolve(FILE),
            "%s\n%s\n".formatted(Instant.now(), text).getBytes(StandardCharsets.UTF_8),
            dataDir);
  }

  /** What the leader publishes. */
  public Optional<String> look(NodeState node) {
    if (node.servesAsLeader() && node.term() != term) {
      term = node.term();
      BackgroundTask.start(FILE, () -> note = read());
    }
    return note.filter(it -> node.holdsLease() && Instant.now().isBefore(it.until()))
        .map(Note::text);
  }

  private Optional<Note> read() {
    try {
      return Optional.of(Files.readAllLines(dataDir.resolve(FILE)))
          .filter(it -> it.size() == 2)
          .map(it ->
              new Note(
                  Instant.parse(it.getFirst()).plus(SHOWN_FOR),
                  DisplayText.shortened(it.getLast())));
    } catch (IOException | DateTimeException _) {
      return Optional.empty();
    }
  }
}
