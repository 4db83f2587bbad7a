package dev.matriarch.postgres;

import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.ZoneId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Moves an unusable data directory aside. It is never deleted. */
public record Remains(Path dataDir) {
  private static final Logger LOG = LoggerFactory.getLogger(Remains.class);

  /**
   * Renames the data directory, unless it is empty.
   *
   * @param reason becomes part of the new name
   */
  public Outcome moveAside(String reason) {
    try {
      if (!NonEmpty.is(dataDir)) {
        return new Outcome.Done("nothing to move");
      }
      var moved = new MoveAside(dataDir).run(reason, LocalDateTime.now(ZoneId.systemDefault()));
      if (moved instanceof Outcome.Done(var where)) {
        LOG.warn("keeping the old data directory: {}", where);
      }
      return moved;
    } catch (IOException e) {
      return new Outcome.Failed("could not read %s: %s".formatted(dataDir, e));
    }
  }
}
