package dev.matriarch.postgres.data;

import dev.matriarch.postgres.process.PgVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A link to the WAL directory or a tablespace that does not lead to its files, as when their volume
 * is not mounted.
 *
 * @param target as the link names it
 */
public record BrokenLink(Path link, Path target) {
  /** Those of a data directory, {@code pg_wal} first. */
  public static List<BrokenLink> in(Path dataDir) throws IOException {
    var broken = new ArrayList<BrokenLink>();
    for (var link : MoveAside.linkPlaces(dataDir)) {
      if (Files.isSymbolicLink(link) && !leadsToFiles(link, dataDir)) {
        broken.add(new BrokenLink(link, Files.readSymbolicLink(link)));
      }
    }
    return broken;
  }

  private static boolean leadsToFiles(Path link, Path dataDir) throws IOException {
    var major = PgVersion.majorOf(dataDir);
    if (!Files.isDirectory(link) || link.endsWith(WalLocation.LINK) || major.isEmpty()) {
      return Files.isDirectory(link);
    }
    try (var versions = Files.newDirectoryStream(link, "PG_%d_*".formatted(major.get()))) {
      return versions.iterator().hasNext();
    }
  }

  /** For the operator. */
  String describe() {
    return "the %s %s is missing. Mount its volume."
        .formatted(link.endsWith(WalLocation.LINK) ? "WAL directory" : "tablespace in", target);
  }
}
