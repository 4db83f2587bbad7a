package dev.matriarch.postgres.data;

import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.PgCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds what PostgreSQL's user cannot read or write in a data directory, its WAL directory and its
 * tablespaces. PostgreSQL runs with such a stray file, but a copy of the directory fails, and
 * pg_rewind fails after it has begun to change its target. All calls block.
 *
 * @param osUser the user to switch to; empty if this process runs as PostgreSQL's user
 */
public record InaccessibleFiles(Path dataDir, Optional<String> osUser) {
  /** What the operator does about such a file. */
  public static final String REMEDY =
      "Move it out of the data directory, or give the owner of the data directory read and write"
          + " access to it (chown, chmod u+rw).";

  /**
   * For find and for PostgreSQL. Relation files are nearly all files, and the server creates them.
   * At a mount point's {@code lost+found}, pg_rewind ends before any change, and a clone works.
   */
  private static final String SKIPPED =
      ".*/(lost[+]found|(base|PG_[^/]+)/[0-9]+/[0-9]+(_[a-z]+)?([.][0-9]+)?)";

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String INSUFFICIENT_PRIVILEGE = "42501";

  private static final String MAY_OPEN =
      """
      SELECT has_function_privilege('pg_ls_dir(text, boolean, boolean)', 'execute')
         AND has_function_privilege('pg_stat_file(text, boolean)', 'execute')
         AND has_function_privilege('pg_read_binary_file(text, bigint, bigint, boolean)', 'execute')
      """;

  /** Opens the files, and reads nothing. Before version 14, pg_rewind opens no empty file. */
  private static final String OPEN_ALL =
      """
      WITH RECURSIVE entries (path, isdir, size) AS (
        SELECT '.', true, 0::bigint
        UNION ALL
        SELECT child, stat.isdir, stat.size
          FROM (SELECT path || '/' || name AS child FROM entries, pg_ls_dir(path, true, false) name
                 WHERE isdir AND path || '/' || name !~ ? OFFSET 0) children,
               pg_stat_file(child, true) stat)
      SELECT count(pg_read_binary_file(path, 0, 0, true)) FROM entries
       WHERE NOT isdir AND (size > 0 OR current_setting('server_version_num')::int >= 140000)
      """;

  /**
   * A file or directory.
   *
   * @param path relative to the data directory
   * @param isReadable then it is not writable
   */
  public record Entry(String path, boolean isDirectory, boolean isReadable) {}

  /** Empty also if the search fails. It does not enter the directories that it returns. */
  public List<Entry> find() {
    var root = dataDir.toAbsolutePath() + "/";
    var argv = new ArrayList<>(List.of("find", "-H", root));
    links().forEach(it -> argv.add(it.toString()));
    // The test of -links fails for a file that the server has removed meanwhile.
    var expression =
        "-regextype posix-extended -regex "
            + SKIPPED
            + " -prune -o ( -type f -o -type d )"
            + " ( ! -readable -o ! -writable -o -type d ! -executable ) -links +0 -prune"
            + " ( -readable ( -type f -o -executable ) -printf r -o -printf - ) -printf %y%p\\n";
    argv.addAll(List.of(expression.split(" ", -1)));
    return PgCommand.of(osUser, argv).run(TIMEOUT) instanceof PgCommand.Result.Exited it
        ? it.stdout().lines().flatMap(line -> parse(line, root)).toList()
        : List.of();
  }

  private static Stream<Entry> parse(String line, String root) {
    return line.startsWith(root, 2)
        ? Stream.of(
            new Entry(
                line.substring(2 + root.length()), line.charAt(1) == 'd', line.charAt(0) == 'r'))
        : Stream.empty();
  }

  private List<Path> links() {
    try {
      return List.copyOf(MoveAside.linksIn(dataDir.toAbsolutePath()).keySet());
    } catch (IOException _) {
      return List.of(); // the search reports pg_tblspc
    }
  }

  /** With the absolute path, and without the remedy. */
  public String describe(Entry entry) {
    return "user %s cannot %s %s/%s"
        .formatted(
            osUser.orElseGet(() -> System.getProperty("user.name")),
            entry.isReadable() ? "write to" : "read",
            dataDir.toAbsolutePath(),
            entry.path());
  }

  /**
   * Why a rewind of this directory would fail, with the remedy.
   *
   * @param source a session of the rewind role
   */
  Optional<String> rewindObstacle(Connection source, String sourceName) throws SQLException {
    // Without these privileges, pg_rewind itself ends before any change.
    if (!Sql.row(source, MAY_OPEN, it -> it.getBoolean(1))) {
      return Optional.empty();
    }
    var reason = unreadable(source).map(it -> "on its source %s: %s".formatted(sourceName, it));
    if (reason.isEmpty()) {
      reason = unwritable(source).map(it -> "on this member: " + describe(it));
    }
    return reason.map(
        it -> "the data is unchanged, because pg_rewind would fail %s. %s".formatted(it, REMEDY));
  }

  private static Optional<String> unreadable(Connection source) {
    try {
      Sql.execute(source, OPEN_ALL, "^" + SKIPPED + "$");
      return Optional.empty();
    } catch (SQLException e) {
      // Any other error says nothing about permissions, and is left to pg_rewind.
      return INSUFFICIENT_PRIVILEGE.equals(e.getSQLState())
          ? String.valueOf(e.getMessage()).replaceFirst("^ERROR: ", "").lines().findFirst()
          : Optional.empty();
    }
  }

  /** A file that the source lacks is only removed, which needs no access to it. */
  private Optional<Entry> unwritable(Connection source) throws SQLException {
    for (var entry : find()) {
      if (entry.isDirectory()
          || Sql.value(source, "SELECT size FROM pg_stat_file(?, true)", entry.path())
              .isPresent()) {
        return Optional.of(entry);
      }
    }
    return Optional.empty();
  }
}
