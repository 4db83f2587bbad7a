package dev.matriarch.protocol.record;

import dev.matriarch.protocol.model.Position;

/**
 * Converted data that waits beside a member's data directory. The two share their table files, so
 * the converted data must not be used until {@code change} is chosen.
 *
 * @param checkpoint the shutdown checkpoint of the old data that was converted
 */
public record PreparedUpgrade(RecordChange.Replace change, Position checkpoint) {
  /**
   * Whether a data directory has the table files that were converted. Its control file shows a
   * checkpoint only once all pages before it are on disk.
   *
   * @param newest position in the control file
   */
  public boolean fits(Position newest, boolean isUncleanPrimary) {
    return newest.equals(checkpoint) && !isUncleanPrimary;
  }
}
