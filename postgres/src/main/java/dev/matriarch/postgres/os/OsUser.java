package dev.matriarch.postgres.os;

import dev.matriarch.config.file.FileOwner;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The operating-system user that PostgreSQL runs as. It is never root: PostgreSQL refuses that.
 *
 * @param switchTo the same name if the agent is root and must switch to this user; otherwise empty
 * @param home the user's home directory, if known
 */
public record OsUser(String name, Optional<String> switchTo, Optional<Path> home) {
  private static final String FALLBACK = "postgres";
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(10);
  private static final Map<String, String> ENTRIES = new ConcurrentHashMap<>();

  /**
   * The user for a data directory: its owner, or for one that does not exist yet the owner of the
   * directory it will be made in; user {@code postgres} where that is root.
   *
   * @throws IllegalStateException if the agent may not act as that user, or there is none; the
   *     message says what to do
   */
  public static OsUser of(Path dataDir) {
    var self = System.getProperty("user.name");
    if (PosixCalls.effectiveUser() != 0) {
      if (Files.exists(dataDir) && !owner(dataDir).equals(self)) {
        throw new IllegalStateException(
            "the data directory %s is owned by %s, but the agent is running as %s. Correct the directory's owner, or run the agent as %s."
                .formatted(dataDir, owner(dataDir), self, owner(dataDir)));
      }
      return new OsUser(self, Optional.empty(), entry(self).map(OsUser::homeOf));
    }
    var owner = owner(nearestExisting(dataDir.toAbsolutePath()));
    var name = owner.equals("root") ? FALLBACK : owner;
    var passwd =
        passwd(name)
            .orElseThrow(() ->
                new IllegalStateException(
                    "user '%s' does not exist, and PostgreSQL cannot run as root. Create the user, or change the owner of the data directory %s."
                        .formatted(name, dataDir)));
    return new OsUser(name, Optional.of(name), Optional.of(homeOf(passwd)));
  }

  /** The owner for this user's files; empty if they stay with the agent's user. */
  public Optional<FileOwner> fileOwner() throws IOException {
    return fileOwner(switchTo);
  }

  /** The user and its primary group. */
  public static Optional<FileOwner> fileOwner(Optional<String> osUser) throws IOException {
    if (osUser.isEmpty()) {
      return Optional.empty();
    }
    var names = Path.of("/").getFileSystem().getUserPrincipalLookupService();
    return Optional.of(
        new FileOwner(
            names.lookupPrincipalByName(osUser.get()),
            names.lookupPrincipalByGroupName(groupOf(osUser.get()))));
  }

  /** The environment variables to set when switching to this user. */
  public Map<String, String> environment() {
    return switchTo
        .map(it -> Map.of("USER", it, "LOGNAME", it, "HOME", home.orElse(Path.of("/")).toString()))
        .orElse(Map.of());
  }

  private static Path nearestExisting(Path path) {
    var parent = path.getParent();
    return Files.exists(path) || parent == null ? path : nearestExisting(parent);
  }

  private static String owner(Path path) {
    try {
      return Files.getOwner(path).getName();
    } catch (IOException e) {
      throw new IllegalStateException(
          "could not determine the owner of " + path + ": " + e.getMessage(), e);
    }
  }

  /**
   * The numeric ID of a user's primary group. For an unknown user, a group of the same name is
   * assumed.
   */
  public static String groupOf(String user) {
    return entry(user).map(line -> line.split(":", -1)[3]).orElse(user);
  }

  static Optional<Path> homeDirectory(String user) {
    return entry(user).map(OsUser::homeOf);
  }

  private static Optional<String> entry(String user) {
    var entry = Optional.ofNullable(ENTRIES.get(user)).or(() -> passwd(user));
    entry.ifPresent(it -> ENTRIES.put(user, it));
    return entry;
  }

  /** The user's passwd entry, from any configured name service. */
  private static Optional<String> passwd(String name) {
    var command = PgCommand.of(Optional.empty(), List.of("getent", "passwd", name));
    return command.runToSuccess(LOOKUP_TIMEOUT) instanceof Outcome.Done(var line)
            && line.split(":", -1).length >= 6
        ? Optional.of(line)
        : Optional.empty();
  }

  private static Path homeOf(String passwd) {
    return Path.of(passwd.split(":", -1)[5]);
  }
}
