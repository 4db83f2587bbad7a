package dev.matriarch.postgres.fence;

import dev.matriarch.postgres.wal.WalFiles;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.repair.WalEnd;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * The end of the WAL of a server that has no source of WAL. Only what replay has not reached is
 * read from the files.
 *
 * @param isReplayed whether replay is known to have reached that end
 * @param atRecordBoundary whether the server is known to send nothing beyond it to its standbys
 */
record Measurement(WalEnd wal, boolean isReplayed, boolean atRecordBoundary) {
  /** For a server whose replay waits for more WAL in {@code state}. */
  static Measurement whenIdle(FenceSessions sessions, FenceSessions.State state, WalFiles files)
      throws SQLException {
    var sends = sessions.identify();
    var replayed = new Position(sends.timeline(), state.replayed().orElse(sends.lsn()));
    WalEnd wal;
    try {
      wal = files.end(Optional.of(replayed));
    } catch (IOException e) {
      // As with an unknown format. PostgreSQL has read the files to their end itself.
      wal = new WalEnd(replayed, replayed.lsn(), Optional.empty(), List.of());
    }
    return new Measurement(wal, wal.position().equals(replayed), sends.equals(wal.position()));
  }

  static Measurement duringReplay(FenceSessions sessions, WalFiles files)
      throws SQLException, IOException {
    while (true) {
      var timeline = sessions.identify().timeline();
      var replayed = sessions.state().replayed().map(it -> new Position(timeline, it));
      if (sessions.identify().timeline() == timeline) {
        return new Measurement(files.end(replayed), false, false);
      }
    }
  }

  static Measurement withoutSession(WalFiles files) throws IOException {
    return new Measurement(files.end(Optional.empty()), false, false);
  }
}
