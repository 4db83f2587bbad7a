package dev.matriarch.postgres.data;

import dev.matriarch.postgres.process.PgVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Finds a tablespace whose volume is not mounted. PostgreSQL starts without it, and a standby then
 * confirms commits whose tables it lacks, or replays them into the bare mount point.
 */
public final class MissingTablespace {
  private MissingTablespace() {}

  /** For the operator. The server must be stopped. */
  public static Optional<String> in(Path dataDir) throws IOException {
    var major = PgVersion.majorOf(dataDir);
    for (var link : MoveAside.linkPlaces(dataDir)) {
      if (major.isPresent()
          && !link.endsWith(WalLocation.LINK)
          && Files.isSymbolicLink(link)
          && !(Files.isDirectory(link) && DirectorySwap.hasTablespace(link, major.get()))) {
        return Optional.of(
            "the tablespace in %s is missing. Mount its volume"
                .formatted(Files.readSymbolicLink(link)));
      }
    }
    return Optional.empty();
  }
}
