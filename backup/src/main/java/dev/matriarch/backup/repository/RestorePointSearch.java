package dev.matriarch.backup.repository;

import dev.matriarch.postgres.file.SecretFile;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.wal.SegmentRecords;
import dev.matriarch.protocol.model.Lsn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds a restore point in archived WAL, also on a host without data or PostgreSQL's programs. It
 * blocks, and throws {@link PgBackRest.Failure}.
 *
 * @param systemIdentifier that of the archive's data
 */
record RestorePointSearch(PgBackRest pgBackRest, ListedArchive archive, String systemIdentifier) {
  /** Less than a command waits for a plan. */
  private static final Duration TIMEOUT = Duration.ofMinutes(8);

  /** Where the last point of this name begins. The segments are given newest first. */
  Optional<Lsn> last(String name, Stream<String> segments) {
    var deadline = HostClock.now().plus(TIMEOUT);
    var isLocal = hasLocalData();
    var writer = isLocal ? pgBackRest.user() : Optional.<String>empty();
    try (var even = SecretFile.of(pgBackRest.scratch(), "", writer);
        var odd = SecretFile.of(pgBackRest.scratch(), "", writer)) {
      // The second file has the following segment, in which a record can end.
      var files = List.of(even.path(), odd.path());
      for (var each = segments.iterator(); each.hasNext(); files = files.reversed()) {
        var segment = each.next();
        if (isLocal) {
          pgBackRest.fetch(segment, pgBackRest.host().dataDir(), files.getFirst());
        } else {
          copy(segment, files.getFirst());
        }
        var found = new ArrayList<Lsn>();
        SegmentRecords.read(
            files.getFirst(),
            files.getLast(),
            it -> {
              if (it.isRestorePoint(name)) {
                found.add(it.start());
              }
            });
        if (!found.isEmpty()) {
          return Optional.of(found.getLast());
        }
        if (HostClock.now().compareTo(deadline) > 0) {
          throw new PgBackRest.Failure(
              "could not find restore point \"%s\" within %d minutes; the WAL archived since %s does not have it. Check the name, or choose a time or an LSN."
                  .formatted(name, TIMEOUT.toMinutes(), archive.archivedAt(segment).orElseThrow()));
        }
      }
      return Optional.empty();
    } catch (IOException e) {
      throw new PgBackRest.Failure("could not read archived WAL: " + e.getMessage());
    }
  }

  /** pgBackRest decompresses a segment only for a data directory that has the same data. */
  private boolean hasLocalData() {
    return pgBackRest
        .member()
        .flatMap(it -> ControlFile.read(it.dataDir()))
        .map(ControlData::systemIdentifier)
        .equals(Optional.of(systemIdentifier));
  }

  private void copy(String segment, Path file) {
    var _ =
        archive.readSegment(
            segment,
            it -> {
              try (var out = Files.newOutputStream(file)) {
                return Files.copy(it, out);
              }
            });
  }
}
