package dev.matriarch.postgres;

import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.postgres.data.OwnDirectories;
import dev.matriarch.postgres.file.MemberSlotsFile;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Moves an unusable data directory aside. It is never deleted. */
public record Remains(Path dataDir) {
  private static final Logger LOG = LoggerFactory.getLogger(Remains.class);

  /** Moves the data aside for a clone, and records it so that {@code --finish} may delete it. */
  public Outcome replace(OwnDirectories own) {
    return moveAside(OwnDirectories.REPLACED, Optional.of(own));
  }

  /**
   * Renames the data directory, unless it is empty.
   *
   * @param reason becomes part of the new name
   */
  public Outcome moveAside(String reason) {
    return moveAside(reason, Optional.empty());
  }

  private Outcome moveAside(String reason, Optional<OwnDirectories> own) {
    try {
      new MoveAside(dataDir).repairInterrupted();
      if (!NonEmpty.is(dataDir)) {
        return new Outcome.Done("nothing to move");
      }
      var now = LocalDateTime.now(ZoneId.systemDefault());
      if (own.isPresent()) {
        own.get().add(MoveAside.suffix(reason, now));
        new MemberSlotsFile(own.get().controlDir()).saveForReplacedData();
      }
      var moved = new MoveAside(dataDir).run(reason, now);
      if (moved instanceof Outcome.Done(var where)) {
        LOG.warn("keeping the old data directory: {}", where);
      }
      return moved;
    } catch (IOException e) {
      return new Outcome.Failed("could not move %s aside: %s".formatted(dataDir, e));
    }
  }
}
