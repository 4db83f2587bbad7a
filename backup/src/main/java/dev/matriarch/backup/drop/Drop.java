package dev.matriarch.backup.drop;

import dev.matriarch.protocol.model.Lsn;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** A commit that has deleted the files of tables, or a database. OIDs are unsigned. */
public sealed interface Drop {
  /** The last position to which a recovery still has the data. */
  Lsn before();

  Instant at();

  record Table(int schema, String name) {}

  /**
   * Tables of one database.
   *
   * @param hasUnnamed some files belonged to relations that the WAL does not name, perhaps indexes
   */
  record Tables(
      Lsn before,
      Instant at,
      int database,
      List<Table> dropped,
      List<Table> truncated,
      boolean hasUnnamed)
      implements Drop {}

  record Database(Lsn before, Instant at, Optional<String> name) implements Drop {}
}
