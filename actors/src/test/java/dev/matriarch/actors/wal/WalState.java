package dev.matriarch.actors.wal;

import static dev.matriarch.actors.wal.SegmentFiles.PAGE;
import static dev.matriarch.actors.wal.SegmentFiles.SEGMENT;
import static dev.matriarch.actors.wal.SegmentFiles.next;

import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.protocol.model.Position;
import java.sql.SQLException;

/** The ways in which a server's WAL can end. */
enum WalState {
  AFTER_COMMIT,
  AFTER_RECORD_AT_PAGE_END,
  AFTER_RECORD_AT_SEGMENT_END,
  IN_HEADER,
  IN_HEADER_AT_PAGE_END,
  IN_HEADER_AT_SEGMENT_END,
  IN_RECORD,
  IN_RECORD_AT_PAGE_END,
  IN_RECORD_AT_SEGMENT_END,
  IN_RECORD_OF_SEVERAL_SEGMENTS,
  IN_COMMIT_AT_SEGMENT_END,
  /** The unused rest of the segment has not arrived. */
  AFTER_SEGMENT_SWITCH,
  /** An earlier crash of the primary has left an aborted record in the middle of the WAL. */
  AFTER_OVERWRITTEN_RECORD,
  /** A power loss has dropped one page, and kept later ones. */
  BEFORE_LOST_PAGE,
  OPEN_TRANSACTION,
  PREPARED_TRANSACTION,
  /** A standby that starts from the last checkpoint accepts no connection. */
  OVERFLOWED_TRANSACTION,
  HISTORY_FILE_BEFORE_FORK,
  HISTORY_FILE_AT_FORK,
  /** The server has the history file of a timeline that it has diverged from. */
  HISTORY_FILE_PAST_FORK,
  FIRST_SEGMENT_UNFINISHED,
  FIRST_SEGMENT_UP_TO_FORK,
  /** The third timeline's file is unfinished, and the second began in the same segment. */
  FIRST_SEGMENT_OF_SEVERAL_TIMELINES,
  FORK_AT_SEGMENT_END,
  /** The checkpoint in the control file is still that of the parent timeline. */
  AFTER_FORK;

  /**
   * Where the WAL is cut.
   *
   * @param received the end of the bytes that the server has
   * @param complete the end of the workload's last complete record
   */
  record Cut(Position received, Position complete) {}

  /** Whether the state arises only once a standby has replayed up to a fork, or asked for it. */
  boolean isDuringTimelineSwitch() {
    return compareTo(HISTORY_FILE_BEFORE_FORK) >= 0 && this != AFTER_FORK;
  }

  /** Whether a primary can have flushed exactly this much of a record. */
  boolean endsWithPartlyFlushedRecord() {
    return name().startsWith("IN_") && this != IN_HEADER && this != IN_RECORD;
  }

  Cut write(Workload wal) throws Exception {
    return switch (this) {
      case AFTER_COMMIT -> after(wal, wal.commits());
      case AFTER_RECORD_AT_PAGE_END -> after(wal, wal.fill(PAGE, 0));
      case AFTER_RECORD_AT_SEGMENT_END -> after(wal, wal.fill(SEGMENT, 0));
      case IN_HEADER -> inside(wal, wal.fill(PAGE, 1024), wal.between(1, 24));
      case IN_HEADER_AT_PAGE_END -> atEndOf(PAGE, wal, wal.between(1, 3));
      case IN_HEADER_AT_SEGMENT_END -> atEndOf(SEGMENT, wal, wal.between(1, 3));
      case IN_RECORD -> inside(wal, wal.commits(), wal.between(64, 3 * PAGE));
      case IN_RECORD_AT_PAGE_END -> {
        var end = wal.commits();
        yield inside(wal, end, next(PAGE, end) - end + PAGE * wal.between(0, 50));
      }
      case BEFORE_LOST_PAGE -> atEndOf(PAGE, wal, wal.between(3, 900));
      case IN_RECORD_AT_SEGMENT_END -> {
        var end = wal.commits();
        yield inside(wal, end, next(SEGMENT, end) - end);
      }
      case IN_RECORD_OF_SEVERAL_SEGMENTS -> {
        var end = wal.commits();
        yield inside(wal, end, next(SEGMENT, end) - end + SEGMENT + PAGE * wal.between(1, 100));
      }
      case IN_COMMIT_AT_SEGMENT_END -> {
        wal.execute("BEGIN; INSERT INTO t VALUES (1)");
        var end = wal.fill(SEGMENT, 24);
        wal.commit("COMMIT");
        yield new Cut(wal.at(end + 24), wal.at(end));
      }
      case AFTER_SEGMENT_SWITCH -> {
        var end = wal.lsn("pg_switch_wal()");
        yield new Cut(wal.at(next(PAGE, end)), wal.at(next(SEGMENT, end)));
      }
      case AFTER_OVERWRITTEN_RECORD -> {
        wal.crashAt(IN_RECORD_AT_SEGMENT_END.write(wal).received().lsn().bytes());
        yield after(wal, wal.commits());
      }
      case OPEN_TRANSACTION, OVERFLOWED_TRANSACTION -> {
        wal.begin(this == OPEN_TRANSACTION ? 10 : 100);
        wal.checkpoint();
        yield after(wal, wal.commits());
      }
      case PREPARED_TRANSACTION -> {
        wal.execute("BEGIN; INSERT INTO t VALUES (1); PREPARE TRANSACTION 'committed'");
        wal.execute("BEGIN; INSERT INTO t VALUES (0); PREPARE TRANSACTION 'undecided'");
        wal.checkpoint();
        yield after(wal, wal.commit("COMMIT PREPARED 'committed'"));
      }
      case HISTORY_FILE_BEFORE_FORK -> {
        var cut = after(wal, wal.commits());
        wal.commits();
        fork(wal);
        yield cut;
      }
      case HISTORY_FILE_AT_FORK -> {
        var fork = fork(wal);
        yield new Cut(wal.at(segmentOf(fork)), fork);
      }
      case HISTORY_FILE_PAST_FORK -> after(wal, wal.commits());
      case FIRST_SEGMENT_UNFINISHED -> {
        var fork = fork(wal);
        var pages = fork.lsn().bytes() % SEGMENT / PAGE;
        yield new Cut(wal.at(segmentOf(fork) + PAGE * wal.between(1, pages)), fork);
      }
      case FIRST_SEGMENT_UP_TO_FORK -> {
        var fork = fork(wal);
        yield new Cut(wal.at(fork.lsn().bytes()), fork);
      }
      case FIRST_SEGMENT_OF_SEVERAL_TIMELINES -> {
        fork(wal);
        wal.commits();
        yield FIRST_SEGMENT_UNFINISHED.write(wal);
      }
      case FORK_AT_SEGMENT_END -> {
        wal.lsn("pg_switch_wal()");
        var fork = wal.promote(PgStop.Mode.IMMEDIATE);
        // The page header, and a part of the first record's header.
        yield new Cut(wal.at(segmentOf(fork) + 48), fork);
      }
      case AFTER_FORK -> {
        fork(wal);
        yield after(wal, wal.commits());
      }
    };
  }

  private static Cut after(Workload wal, long end) {
    return new Cut(wal.at(end), wal.at(end));
  }

  private static Cut inside(Workload wal, long start, long bytes) throws SQLException {
    wal.message(bytes + PAGE);
    return new Cut(wal.at(start + bytes), wal.at(start));
  }

  /** Records are aligned to words of eight bytes. */
  private static Cut atEndOf(int unit, Workload wal, long words) throws SQLException {
    var bytes = (int) words * Long.BYTES;
    return inside(wal, wal.fill(unit, bytes), bytes);
  }

  /** As in a switchover or in a failover. */
  private static Position fork(Workload wal) throws Exception {
    return wal.promote(wal.between(0, 2) == 0 ? PgStop.Mode.FAST : PgStop.Mode.IMMEDIATE);
  }

  private static long segmentOf(Position position) {
    return position.lsn().bytes() / SEGMENT * SEGMENT;
  }
}
