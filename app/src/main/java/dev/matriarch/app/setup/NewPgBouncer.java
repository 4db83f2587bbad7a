package dev.matriarch.app.setup;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What {@code init --pgbouncer} adds to a new cluster. The paths are those of Debian's package. */
final class NewPgBouncer {
  static final String CONFIGURATION = "pgbouncer.ini";
  private static final String USERS = "userlist.txt";

  static final String SECTION =
      """

      pgbouncer:
        socket: /var/run/postgresql/.s.PGSQL.6432
      """;

  private NewPgBouncer() {}

  static void put(NewCluster cluster, MemberFolder folder, PrivateFiles files) {
    files
        .put(folder.file(CONFIGURATION), NewCluster.shipped("conf/" + CONFIGURATION))
        .put(folder.file(USERS), userlist(cluster.lookup()));
  }

  /** The content of {@code auth_file}, for the role that is {@code auth_user}. */
  static String userlist(Credentials role) {
    return Stream.of(role.username(), role.password().orElse(""))
        .map(it -> '"' + it.replace("\"", "\"\"") + '"')
        .collect(Collectors.joining(" ", "", "\n"));
  }

  /**
   * The commands that follow the agent's first start, which creates the included file. The operator
   * runs them, because they replace files of another package.
   */
  static List<String> commands(String folder) {
    return List.of(
        "apt-get install pgbouncer",
        "install -b -o postgres -m 600 %s/{%s,%s} /etc/pgbouncer"
            .formatted(folder, CONFIGURATION, USERS),
        "systemctl restart pgbouncer");
  }
}
