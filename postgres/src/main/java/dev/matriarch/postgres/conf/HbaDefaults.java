package dev.matriarch.postgres.conf;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The {@code pg_hba.conf} of a new cluster: initdb's lines for local connections, plus lines for
 * other hosts. By default those admit only the agents' roles, with a password. The operator adds
 * lines for applications.
 */
public final class HbaDefaults {
  private static final String METHOD = "scram-sha-256";
  private static final String LOOPBACK = "127.0.0.1/32";

  /** For data that came without the file, as backups of Debian's clusters do. */
  static final String FROM_THIS_HOST =
      """
      local all all peer
      host all all 127.0.0.1/32 scram-sha-256
      host all all ::1/128 scram-sha-256
      """;

  private HbaDefaults() {}

  /**
   * Lines that let the other agents in.
   *
   * @param memberHosts names or addresses of all members, as they connect to each other
   */
  public static List<String> lines(PostgresSettings settings, SortedSet<String> memberHosts) {
    var addresses = new TreeSet<String>();
    memberHosts.forEach(host -> addresses.add(address(host)));
    var replicates = name(settings.replication());
    var rewinds = name(settings.rewind().orElse(settings.superuser()));
    var lines = new ArrayList<String>();
    for (var address : addresses) {
      lines.add("host replication %s %s %s".formatted(replicates, address, METHOD));
      // The replication role needs a database connection to synchronize logical slots.
      lines.add("host postgres %s,%s %s %s".formatted(replicates, rewinds, address, METHOD));
    }
    return List.copyOf(lines);
  }

  /**
   * Puts {@code lines} before those of initdb. The first match wins, so a configured {@code trust}
   * or {@code peer} overrides initdb's password authentication.
   *
   * @param written the file as initdb wrote it
   */
  public static String extend(String written, List<String> lines) {
    var text =
        new StringBuilder("# Client authentication rules from the bootstrap configuration:\n");
    lines.forEach(line -> text.append(line).append('\n'));
    text.append("\n# Rules written by initdb:\n\n").append(written.stripTrailing());
    text.append("\n\n# The same rules for the other addresses of this host:\n");
    written
        .lines()
        .filter(line -> line.startsWith("host") && line.contains(LOOPBACK))
        .forEach(line -> text.append(line.replace(LOOPBACK, "samehost")).append('\n'));
    return text.toString();
  }

  static String name(Credentials role) {
    return '"' + role.username().replace("\"", "\"\"") + '"';
  }

  /**
   * A host name matches only if the client's address resolves back to it, which fails for short
   * names and containers. Such members are admitted from any address, by password.
   */
  private static String address(String host) {
    if (host.contains(":")) {
      return host + "/128";
    }
    return host.matches("[0-9.]+") ? host + "/32" : "all";
  }
}
