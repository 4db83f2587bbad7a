package dev.matriarch.protocol.repair;

/**
 * A change of the files in {@code pg_wal}. None takes away a complete record that recovery can
 * reach. Repairs are made in the order of these constants.
 */
public enum Repair {
  /**
   * Sets aside the files of later timelines that have no complete record. Recovery would prefer
   * such a timeline's unfinished first segment to its parent's complete one, and lose the commits
   * in it. The history file alone would make that timeline the parent of the next promotion. A
   * running server has to be restarted for this, because it never gives up its target timeline.
   */
  LEAVE_UNENTERED_TIMELINES,

  /**
   * Sets aside the WAL after a lost page. A power failure can lose a page and keep later ones. Once
   * streaming has filled the gap, replay would continue into them, although the upstream's history
   * may have forked before.
   */
  CLEAR_AFTER_GAP,

  /**
   * Keeps replay from waiting inside an incomplete record: the first missing page gets a header
   * that continues no record. Replay then returns to the record's start, and streams from there.
   * That needs no restart, and changes no WAL. The server must have no source of WAL meanwhile.
   */
  ABANDON_INCOMPLETE_RECORD
}
