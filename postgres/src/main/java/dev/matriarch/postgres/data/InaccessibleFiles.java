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
 * Finds what a clone, a backup or pg_rewind cannot handle in a data directory, its WAL directory
 * and its tablespaces. PostgreSQL runs with such a stray file, but a copy of the directory fails or
 * lacks it, and pg_rewind fails after it has begun to change its target. All calls block.
 *
 * @param osUser the user to switch to; empty if this process runs as PostgreSQL's user
 */
public record InaccessibleFiles(Path dataDir, Optional<String> osUser) {
  private static final String GIVE_ACCESS =
      "Give the owner of the data directory read and write access to it (chown, chmod u+rw).";

  /**
   * For find and for PostgreSQL. Relation files are nearly all files, and the server creates them.
   * At a mount point's {@code lost+found}, pg_rewind ends before any change, and a clone works.
   */
  private static final String SKIPPED =
      ".*/(lost[+]found|(base|PG_[^/]+)/[0-9]+/[0-9]+(_[a-z]+)?([.][0-9]+)?)";

  /** What pg_rewind does not read on its source, and only removes from its target. */
  private static final String NOT_COPIED =
      "[.]/(.+/pgsql_tmp.*|pg_(dynshmem|notify|replslot|serial|snapshots|stat_tmp|subtrans)/.+"
          + "|(.+/)?(pg_internal[.]init[^/]*|backup_label|backup_manifest|tablespace_map"
          + "|(postgresql[.]auto[.]conf|current_logfiles)[.]tmp|postmaster[.](pid|opts)))";

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String INSUFFICIENT_PRIVILEGE = "42501";

  /** PostgreSQL has no code of its own for ENXIO, with which a socket fails to open. */
  private static final String INTERNAL_ERROR = "XX000";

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

  /** What is wrong with an entry. */
  public enum Kind {
    UNREADABLE,
    UNWRITABLE,
    LINK,
    SOCKET
  }

  /**
   * A file or directory.
   *
   * @param path relative to the data directory
   */
  public record Entry(String path, boolean isDirectory, Kind kind) {
    /** A clause to follow its description. */
    public String effect() {
      return switch (kind) {
        case UNREADABLE -> "which makes backups, clones and pg_rewind fail";
        case UNWRITABLE -> "which makes pg_rewind fail";
        case LINK -> "which a new member does not get when it clones this one";
        case SOCKET -> "which makes pg_rewind from this member fail since PostgreSQL 14";
      };
    }

    public String remedy() {
      return switch (kind) {
        case UNREADABLE, UNWRITABLE -> GIVE_ACCESS;
        case LINK -> "Name its target in the configuration, or replace the link with a copy.";
        case SOCKET -> "Set unix_socket_directories to a directory outside the data directory.";
      };
    }
  }

  /** Empty also if the search fails. It does not enter the directories that it returns. */
  public List<Entry> find() {
    var root = dataDir.toAbsolutePath() + "/";
    var argv = new ArrayList<>(List.of("find", "-H", root));
    links().forEach(it -> argv.add(it.toString()));
    // The test of -links fails for a file that the server has removed meanwhile.
    var expression =
        "-regextype posix-extended -regex "
            + SKIPPED
            + " -prune -o ( -type l -o -type s ) -printf r%y%p\\n -o ( -type f -o -type d )"
            + " ( ! -readable -o ! -writable -o -type d ! -executable ) -links +0 -prune"
            + " ( -readable ( -type f -o -executable ) -printf r -o -printf - ) -printf %y%p\\n";
    argv.addAll(List.of(expression.split(" ", -1)));
    return PgCommand.of(osUser, argv).run(TIMEOUT) instanceof PgCommand.Result.Exited it
        ? it.stdout().lines().flatMap(line -> parse(line, root)).filter(this::matters).toList()
        : List.of();
  }

  private static Stream<Entry> parse(String line, String root) {
    if (!line.startsWith(root, 2)) {
      return Stream.empty();
    }
    var kind =
        switch (line.charAt(1)) {
          case 'l' -> Kind.LINK;
          case 's' -> Kind.SOCKET;
          default -> line.charAt(0) == 'r' ? Kind.UNWRITABLE : Kind.UNREADABLE;
        };
    return Stream.of(new Entry(line.substring(2 + root.length()), line.charAt(1) == 'd', kind));
  }

  private boolean matters(Entry entry) {
    return switch (entry.kind()) {
      case UNREADABLE, SOCKET -> true;
      case UNWRITABLE -> !isSetAside(entry);
      case LINK -> new OwnFiles(dataDir).isOwn(top(entry));
    };
  }

  /** Moving a directory takes write access to it. */
  private boolean isSetAside(Entry entry) {
    return new OwnFiles(dataDir).keeps(top(entry))
        && (!entry.isDirectory() || entry.path().contains("/"));
  }

  private Path top(Entry entry) {
    return dataDir.resolve(entry.path().replaceFirst("/.*", ""));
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
    var user = osUser.orElseGet(() -> System.getProperty("user.name"));
    var path = dataDir.toAbsolutePath() + "/" + entry.path();
    return switch (entry.kind()) {
      case UNREADABLE -> "user %s cannot read %s".formatted(user, path);
      case UNWRITABLE -> "user %s cannot write to %s".formatted(user, path);
      case LINK -> path + " is a symbolic link";
      case SOCKET -> path + " is a socket";
    };
  }

  /**
   * The result in place of a rewind of this directory that would fail halfway.
   *
   * @param source a session of the rewind role
   */
  Optional<Rewind.Result> rewindObstacle(Connection source, String sourceName) throws SQLException {
    // Without these privileges, pg_rewind itself ends before any change.
    if (!Sql.row(source, MAY_OPEN, it -> it.getBoolean(1))) {
      return Optional.empty();
    }
    try {
      Sql.execute(source, OPEN_ALL, "^(%s|%s)$".formatted(SKIPPED, NOT_COPIED));
    } catch (SQLException e) {
      var error = String.valueOf(e.getMessage()).replaceAll("(?s)^ERROR: |\\n.*", "");
      var where = "on its source %s: %s".formatted(sourceName, error);
      if (INSUFFICIENT_PRIVILEGE.equals(e.getSQLState())) {
        return Optional.of(awaitAccess(where));
      }
      if (INTERNAL_ERROR.equals(e.getSQLState())) {
        return Optional.of(new Rewind.Result.Cannot("pg_rewind would fail " + where));
      }
      // Any other error says nothing about the files, and is left to pg_rewind.
    }
    return unwritable(source).map(it -> awaitAccess("on this member: " + describe(it)));
  }

  private static Rewind.Result awaitAccess(String where) {
    return new Rewind.Result.TryAgain(
        "the data is unchanged, because pg_rewind would fail %s. %s".formatted(where, GIVE_ACCESS));
  }

  /** A file that is not copied from the source is only removed, which needs no access to it. */
  private Optional<Entry> unwritable(Connection source) throws SQLException {
    for (var entry : find()) {
      if (entry.kind() == Kind.LINK || entry.kind() == Kind.SOCKET || isSetAside(entry)) {
        continue;
      }
      if (entry.isDirectory() || isCopied(source, entry.path())) {
        return Optional.of(entry);
      }
    }
    return Optional.empty();
  }

  private static boolean isCopied(Connection source, String path) throws SQLException {
    return !("./" + path).matches(NOT_COPIED)
        && Sql.value(source, "SELECT size FROM pg_stat_file(?, true)", path).isPresent();
  }
}
