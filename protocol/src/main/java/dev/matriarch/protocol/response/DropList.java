package dev.matriarch.protocol.response;

import java.util.List;
import java.util.Optional;

/**
 * {@code POST /list-drops}: the drops in one part of the WAL archive, newest first.
 *
 * @param holes the first segment of each range that the archive lacks
 * @param since the time of the part's first commit
 * @param next the segment with which the search continues, unless the archive ends here
 */
public record DropList(
    List<Drop> drops, List<String> holes, Optional<String> since, Optional<String> next) {
  /**
   * One commit. The names of tables are written as in SQL.
   *
   * @param to the last target that still has the data
   * @param database its name, if that is known
   * @param incomplete the commit deleted further files, of tables or indexes without a known name
   */
  public record Drop(
      String at,
      String to,
      Optional<String> database,
      boolean droppedDatabase,
      List<String> dropped,
      List<String> truncated,
      boolean incomplete) {}
}
