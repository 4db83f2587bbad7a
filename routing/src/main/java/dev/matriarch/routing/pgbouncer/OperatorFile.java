package dev.matriarch.routing.pgbouncer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * PgBouncer's own configuration, without what the agent's files set.
 *
 * @param settings those of the section {@code [pgbouncer]}
 * @param includesLogins whether it includes {@link LoginFiles#settings}
 * @param hasSessionPools whether a database or user of its other sections is in session mode
 * @param databases the names in {@code [databases]}, including those of the {@link DatabasesFile}
 */
public record OperatorFile(
    Map<String, String> settings,
    boolean includesLogins,
    boolean hasSessionPools,
    Set<String> databases) {
  /** PgBouncer's limit. */
  private static final int DEPTH_MAX = 10;

  private static final Pattern INCLUDE = Pattern.compile("%include\\s+(.+)");
  private static final Pattern SETTING = Pattern.compile("(\\w+)\\s*=\\s*(.*)");
  private static final Pattern SESSION_MODE = Pattern.compile("(?i)\\bpool_mode\\s*=\\s*'?session");

  /** Follows includes. A file that cannot be read, or has a relative path, counts as empty. */
  public static OperatorFile read(String path, LoginFiles agents) {
    return parse(lines(path, agents, DEPTH_MAX).toList(), agents);
  }

  public static OperatorFile parse(List<String> lines, LoginFiles agents) {
    var settings = new HashMap<String, String>();
    var includesLogins = false;
    var hasSessionPools = false;
    var databases = new HashSet<String>();
    var isMain = false;
    var isDatabases = false;
    for (var line : lines.stream().map(String::strip).toList()) {
      var setting = SETTING.matcher(line);
      if (line.startsWith("[")) {
        isMain = line.startsWith("[pgbouncer]");
        isDatabases = line.startsWith("[databases]");
      } else if (isMain && setting.matches()) {
        settings.put(setting.group(1), setting.group(2));
      } else {
        includesLogins |= isMain && included(line).filter(it -> isLogins(it, agents)).isPresent();
        hasSessionPools |= !line.matches("[;#].*") && setsSessionMode(line);
        if (isDatabases && line.matches("[^;#].*=.*")) {
          databases.add(line.replaceFirst("^\"?(.*?)\"?\\s*=.*", "$1").replace("\"\"", "\""));
        }
      }
    }
    return new OperatorFile(
        Map.copyOf(settings), includesLogins, hasSessionPools, Set.copyOf(databases));
  }

  /** For the options of a database or user. */
  static boolean setsSessionMode(String options) {
    return SESSION_MODE.matcher(options).find();
  }

  boolean isUnread() {
    return settings.isEmpty();
  }

  public String get(String key) {
    return settings.getOrDefault(key, "");
  }

  /** Whether it lacks the include, and authenticates as an earlier version has set it up. */
  public boolean canBeHandedOver(String lookupRole) {
    return !includesLogins
        && get("auth_type").equals("scram-sha-256")
        && get("auth_user").equals(lookupRole)
        && get("auth_dbname").isEmpty()
        && new AuthQuery(get("auth_query")).isShipped();
  }

  private static Stream<String> lines(String path, LoginFiles agents, int depth) {
    try {
      return depth == 0 || !path.startsWith("/")
          ? Stream.empty()
          : LoginFiles.read(Path.of(path))
              .lines()
              .flatMap(line ->
                  included(line)
                      .filter(it -> !isLogins(it, agents))
                      .map(it -> lines(it, agents, depth - 1))
                      .orElse(Stream.of(line)));
    } catch (IOException _) {
      return Stream.empty();
    }
  }

  private static Optional<String> included(String line) {
    return Optional.of(INCLUDE.matcher(line.strip()))
        .filter(Matcher::matches)
        .map(it -> it.group(1));
  }

  private static boolean isLogins(String path, LoginFiles agents) {
    try {
      return Files.isSameFile(Path.of(path), agents.settings());
    } catch (IOException _) {
      return false;
    }
  }
}
