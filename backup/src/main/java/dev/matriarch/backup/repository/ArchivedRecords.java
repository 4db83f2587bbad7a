package dev.matriarch.backup.repository;

import dev.matriarch.postgres.file.SecretFile;
import dev.matriarch.postgres.wal.SegmentRecords;
import dev.matriarch.postgres.wal.WalRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reads the records of archived WAL segments. Calls block, and throw {@link PgBackRest.Failure}.
 *
 * @param dataDir has data of the same database cluster, by which pgBackRest finds the archive
 */
public record ArchivedRecords(PgBackRest pgBackRest, Path dataDir) {
  /**
   * Passes on the records that these segments have in full.
   *
   * @param segments oldest first
   */
  public void read(List<String> segments, Consumer<WalRecord> reader) {
    try (var even = SecretFile.of(pgBackRest.scratch(), "", pgBackRest.user());
        var odd = SecretFile.of(pgBackRest.scratch(), "", pgBackRest.user())) {
      var files = List.of(even.path(), odd.path());
      for (var i = 0; i <= segments.size(); i++) {
        if (i < segments.size()) {
          pgBackRest.fetch(segments.get(i), dataDir, files.get(i % 2));
        }
        // After the last segment, the other file has no page that could continue a record.
        if (i > 0) {
          SegmentRecords.read(files.get((i - 1) % 2), files.get(i % 2), reader);
        }
      }
    } catch (IOException e) {
      throw new PgBackRest.Failure("could not read archived WAL: " + e.getMessage());
    }
  }
}
