package dev.matriarch.multijvm.workload;

import dev.matriarch.multijvm.history.Value;
import java.sql.ResultSet;
import java.sql.SQLException;

/** The RETURNING columns with which a write reports its timeline and WAL position. */
final class Stored {
  static final String COLUMNS = Tables.TIMELINE + ", pg_current_wal_insert_lsn() - '0/0'::pg_lsn";

  private Stored() {}

  static Value of(ResultSet row) throws SQLException {
    return new Value.Stored(row.getInt(1), row.getLong(2));
  }
}
