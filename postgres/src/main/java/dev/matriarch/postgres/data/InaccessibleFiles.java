package dev.matriarch.postgres.data;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.PgCommand;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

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

  /** {@code S_IFMT} and {@code S_IFSOCK}. */
  private static final int FILE_TYPE = 0xF000;

  private static final int SOCKET_TYPE = 0xC000;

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

  /**
   * Opens the files, and reads nothing. Before version 14, pg_rewind opens no empty file. The first
   * expression excludes nearly all files, and is many times faster without the second.
   */
  private static final String OPEN_ALL =
      """
      WITH RECURSIVE entries (path, isdir, size) AS (
        SELECT '.', true, 0::bigint
        UNION ALL
        SELECT child, stat.isdir, stat.size
          FROM (SELECT path || '/' || name AS child FROM entries, pg_ls_dir(path, true, false) name
                 WHERE isdir AND path || '/' || name !~ ? AND path || '/' || name !~ ?
                OFFSET 0) children,
               pg_stat_file(child, true) stat)
      SELECT count(pg_read_binary_file(path, 0, 0, true)) FROM entries
       WHERE NOT isdir AND (size > 0 OR current_setting('server_version_num')::int >= 140000)
      """;

  private enum Access {
    READ('r'),
    WRITE('w'),
    ENTER('x');

    /** As in {@code rwxr-x---}, and in the options of {@code test}. */
    private final char letter;

    Access(char letter) {
      this.letter = letter;
    }
  }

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
   * @param isSetAside it waits with the {@link OwnFiles} during a rewind
   */
  public record Entry(String path, boolean isDirectory, Kind kind, boolean isSetAside) {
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
    try {
      var layout = DataLayout.of(dataDir);
      var found = new ArrayList<Entry>();
      search(layout, layout.data().path(), found);
      return List.copyOf(found);
    } catch (AccessDeniedException _) {
      var path = dataDir.resolve(LinkedDirectory.TABLESPACES);
      return Files.isDirectory(path) && !Files.isReadable(path)
          ? List.of(new Entry(LinkedDirectory.TABLESPACES, true, Kind.UNREADABLE, false))
          : List.of();
    } catch (IOException _) {
      return List.of();
    }
  }

  /** Of the links, it follows only {@code pg_wal} and the tablespaces. */
  private void search(DataLayout layout, Path path, List<Entry> found) throws IOException {
    var isLinkedDirectory =
        layout.outside().stream().anyMatch(it -> it.directory().link().equals(path));
    var options = isLinkedDirectory ? new LinkOption[0] : new LinkOption[] {NOFOLLOW_LINKS};
    try {
      var file = Files.readAttributes(path, PosixFileAttributes.class, options);
      var kind = defect(path, file);
      // The server may have removed it meanwhile.
      if (kind.isPresent() && Files.exists(path, NOFOLLOW_LINKS)) {
        entry(layout, path, file.isDirectory(), kind.get()).ifPresent(found::add);
      } else if (file.isDirectory()) {
        try (var children = Files.newDirectoryStream(path, InaccessibleFiles::mayBeStray)) {
          for (var child : children) {
            search(layout, child, found);
          }
        }
      }
    } catch (FileSystemException | DirectoryIteratorException _) {
      // It has been removed, or is damaged. Neither hides the other entries.
    }
  }

  private static boolean mayBeStray(Path path) {
    return !FileClass.NEVER_STRAY.matcher(path.toString()).matches();
  }

  private Optional<Kind> defect(Path path, PosixFileAttributes file) throws IOException {
    if (file.isSymbolicLink()) {
      return Optional.of(Kind.LINK);
    }
    if (file.isOther()) {
      var mode = (int) Files.getAttribute(path, "unix:mode", NOFOLLOW_LINKS);
      return Optional.of(Kind.SOCKET).filter(_ -> (mode & FILE_TYPE) == SOCKET_TYPE);
    }
    if (!may(Access.READ, path, file) || (file.isDirectory() && !may(Access.ENTER, path, file))) {
      return Optional.of(Kind.UNREADABLE);
    }
    return Optional.of(Kind.UNWRITABLE).filter(_ -> !may(Access.WRITE, path, file));
  }

  /**
   * Root may do nearly anything, so it lets PostgreSQL's user try, which also covers groups and
   * ACLs. That takes a process, and is needed only for the rare file whose mode does not show it.
   */
  private boolean may(Access access, Path path, PosixFileAttributes file) {
    // Even root cannot write to an immutable file, or on a read-only mount.
    var mayThisProcess =
        switch (access) {
          case READ -> Files.isReadable(path);
          case WRITE -> Files.isWritable(path);
          case ENTER -> Files.isExecutable(path);
        };
    if (osUser.isEmpty() || !mayThisProcess) {
      return mayThisProcess;
    }
    var mode = PosixFilePermissions.toString(file.permissions());
    if (file.owner().getName().equals(osUser.get())) {
      return mode.substring(0, 3).indexOf(access.letter) >= 0;
    }
    var mayGroup = mode.substring(3, 6).indexOf(access.letter) >= 0;
    var mayOthers = mode.substring(6).indexOf(access.letter) >= 0;
    if (mayGroup == mayOthers) {
      return mayOthers;
    }
    var test = PgCommand.of(osUser, List.of("test", "-" + access.letter, path.toString()));
    return !(test.run(TIMEOUT) instanceof PgCommand.Result.Exited it) || it.code() == 0;
  }

  /** Empty if the defect does no harm. */
  private static Optional<Entry> entry(
      DataLayout layout, Path path, boolean isDirectory, Kind kind) {
    var relative = layout.data().path().relativize(path);
    var top = layout.data().path().resolve(relative.getName(0));
    // Moving a directory takes write access to it.
    var isSetAside =
        LayoutRules.keptInRewind(layout).contains(top) && !(isDirectory && path.equals(top));
    var matters =
        switch (kind) {
          case UNREADABLE, SOCKET -> true;
          case UNWRITABLE -> !isSetAside;
          case LINK -> FileClass.of(top).survivesRewind();
        };
    return Optional.of(new Entry(relative.toString(), isDirectory, kind, isSetAside))
        .filter(_ -> matters);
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
      Sql.execute(source, OPEN_ALL, whole(FileClass.NEVER_STRAY), whole(FileClass.NOT_REWOUND));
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

  private static String whole(Pattern pattern) {
    return "^(%s)$".formatted(pattern);
  }

  private static Rewind.Result awaitAccess(String where) {
    return new Rewind.Result.TryAgain(
        "the data is unchanged, because pg_rewind would fail %s. %s".formatted(where, GIVE_ACCESS));
  }

  /** A file that is not copied from the source is only removed, which needs no access to it. */
  private Optional<Entry> unwritable(Connection source) throws SQLException {
    for (var entry : find()) {
      if (entry.kind() == Kind.LINK || entry.kind() == Kind.SOCKET || entry.isSetAside()) {
        continue;
      }
      if (entry.isDirectory() || isCopied(source, entry.path())) {
        return Optional.of(entry);
      }
    }
    return Optional.empty();
  }

  private static boolean isCopied(Connection source, String path) throws SQLException {
    return !FileClass.NOT_REWOUND.matcher("./" + path).matches()
        && Sql.value(source, "SELECT size FROM pg_stat_file(?, true)", path).isPresent();
  }
}
