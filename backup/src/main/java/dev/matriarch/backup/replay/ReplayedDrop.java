package dev.matriarch.backup.replay;

import dev.matriarch.backup.repository.ArchivedRecords;
import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.postgres.data.SingleUser;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.wal.WalRecord;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.replacement.StepFailure;
import java.util.ArrayList;
import java.util.Optional;

/**
 * Finds a DROP DATABASE or DROP TABLESPACE that a recovery has replayed without its commit.
 * PostgreSQL stops only at the first commit after a target time, and these commands delete files
 * before they commit. The recovery must then be repeated, up to the first record of the command.
 */
record ReplayedDrop(CopyServer server, PgBackRest pgBackRest, ReplayLog log) {
  /** Whether to search at all: the WAL since the last commit can be very long. */
  private static final String IS_SUSPECTED =
      """
      SELECT EXISTS (
        SELECT FROM pg_catalog.pg_database WHERE datconnlimit = -2
          OR dattablespace = 1663 AND (pg_catalog.pg_stat_file('base/' || oid, true)).size IS NULL
        UNION ALL SELECT FROM pg_catalog.pg_tablespace
          WHERE oid >= 16384 AND (pg_catalog.pg_stat_file('pg_tblspc/' || oid, true)).size IS NULL
      )::text AS suspected
      """;

  /**
   * Reads the archive backwards, from the end of the recovery to its last commit. The server must
   * be stopped. It blocks.
   *
   * @return the first record of the command, unless a commit or the backup's end came after it
   */
  Optional<Lsn> find() {
    var consistent = log.consistent();
    var end = log.end();
    if (consistent.isEmpty()
        || end.isEmpty()
        || end.get().compareTo(consistent.get()) <= 0
        || !isSuspected()) {
      return Optional.empty();
    }
    var first = consistent.get().bytes();
    var last = end.get().bytes();
    long size =
        ControlFile.read(server.directory()).map(ControlData::walSegmentBytes).orElseThrow();
    var drop = Optional.<Lsn>empty();
    // Each range has two segments and overlaps the next, because a record can span segments.
    for (var segment = (last & -size) - size; ; segment -= size) {
      var names = new ArrayList<String>();
      for (var at = Math.max(segment, first) & -size;
          at < Math.min(segment + 2 * size, last);
          at += size) {
        names.add(WalName.segment(log.timelineOf(WalName.segment(0, at, size)), at, size));
      }
      var tail = new Tail(first, last, server.tools().binaries().version().major());
      try {
        new ArchivedRecords(pgBackRest, server.directory()).read(names, tail::read);
      } catch (PgBackRest.Failure e) {
        throw new StepFailure(
            "the restored data lacks a database or tablespace, and the search for its DROP in the WAL archive failed: %s. Try again, or choose a time before the last commit"
                .formatted(e.getMessage()));
      }
      drop = tail.drop.isPresent() ? tail.drop : drop;
      if (tail.hasCommit || segment <= first) {
        return drop;
      }
    }
  }

  /** The first drop after the last commit, among the records that begin in a range. */
  private static final class Tail {
    private final long from;
    private final long until;
    private final int major;
    private boolean hasCommit;
    private Optional<Lsn> drop = Optional.empty();

    Tail(long from, long until, int major) {
      this.from = from;
      this.until = until;
      this.major = major;
    }

    void read(WalRecord record) {
      if (record.start().bytes() < from || record.start().bytes() >= until) {
        return;
      }
      if (record.committedAt().isPresent()) {
        hasCommit = true;
        drop = Optional.empty();
      } else if (drop.isEmpty() && record.dropsBeforeCommit(major)) {
        drop = Optional.of(record.start());
      }
    }
  }

  /** Single-user mode needs no role, and the copy's roles may differ from the member's. */
  private boolean isSuspected() {
    var tools = server.tools();
    var sql =
        new SingleUser(
            tools.binaries(), tools.user(), server.directory(), server.host().agentDir());
    return switch (sql.run(IS_SUSPECTED)) {
      case Outcome.Done(var output) -> output.contains("suspected = \"true\"");
      case Outcome.Failed(var reason) ->
          throw new StepFailure("could not check the recovered databases: " + reason);
    };
  }
}
