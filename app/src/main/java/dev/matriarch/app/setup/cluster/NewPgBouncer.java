package dev.matriarch.app.setup.cluster;

import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.config.dynamic.RoutingKeys;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.password.LookupLogins;
import dev.matriarch.protocol.settings.RoutingSettings;
import dev.matriarch.routing.pgbouncer.LoginFiles;
import dev.matriarch.routing.pgbouncer.OperatorFile;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * PgBouncer's own files, made from the shipped example. The paths are those of Debian's package.
 */
public final class NewPgBouncer {
  public static final String CONFIGURATION = "pgbouncer.ini";
  public static final String USERS = "userlist.txt";
  public static final String NO_USERS =
      "; The agent provides the lookup role's password. Add only users of your own.\n";
  private static final String SOCKET = "/var/run/postgresql/.s.PGSQL.6432";

  private NewPgBouncer() {}

  /**
   * The section {@code pgbouncer}. A cluster without PgBouncer has it too, so that one added later
   * pools nothing unasked.
   *
   * @param carried of a recovered cluster, which keeps the pools that it had
   */
  static Map<String, Object> dynamic(boolean isUsed, List<String> pooled, RoutingSettings carried) {
    var section = new TreeMap<String, Object>();
    if (isUsed) {
      section.put("socket", SOCKET);
    }
    if (carried.poolerSockets().isEmpty() && carried.poolerDatabases().isEmpty()) {
      section.put("databases", RoutingKeys.NO_DATABASES);
      section.put("pool_percent", RoutingKeys.NEW_POOL_PERCENT);
    }
    if (!pooled.isEmpty()) {
      var databases = new TreeMap<String, String>();
      pooled.forEach(it -> databases.put(it, ""));
      carried.poolerDatabases().ifPresent(databases::putAll);
      section.put("databases", databases);
    }
    return section;
  }

  static void put(NewCluster cluster, MemberFolder folder, PrivateFiles files) {
    files
        .put(
            folder.file(CONFIGURATION),
            configuration(cluster.tlsParameters(), cluster.settings().pgHba()))
        .put(folder.file(USERS), NO_USERS);
  }

  /** Serves PostgreSQL's certificate, and requires TLS if a line of {@code pg_hba.conf} does. */
  public static String configuration(Map<String, String> parameters, List<String> hba) {
    var example = NewCluster.shipped("conf/" + CONFIGURATION);
    var certificate = parameters.getOrDefault("ssl_cert_file", "");
    var key = parameters.getOrDefault("ssl_key_file", "");
    if (!Quantity.truth(parameters.getOrDefault("ssl", "off")).orElse(false)
        || !Stream.of(certificate, key).allMatch(it -> it.matches("/[\\w./@+-]+"))) {
      return example;
    }
    var tls =
        """

        client_tls_sslmode = %1$s
        client_tls_cert_file = %2$s
        client_tls_key_file = %3$s
        server_tls_sslmode = require
        ; These modes verify no peer, but PgBouncer does not start without a CA file, and the host may have no default one.
        client_tls_ca_file = %2$s
        server_tls_ca_file = %2$s
        """
            .formatted(requiresTls(hba) ? "require" : "prefer", certificate, key);
    return example.replaceFirst("(?m)^pidfile .*\n", "$0" + tls);
  }

  /**
   * Lets the agent manage the logins of a file that an earlier version has written. It stays as it
   * is if the operator has changed the authentication, which the agent's settings would override.
   */
  public static String withLogins(String text, String role, LoginFiles files) {
    var lines = new ArrayList<>(List.of(text.split("(?<=\n)", -1)));
    if (!OperatorFile.parse(lines, files).canBeHandedOver(role)) {
      return text;
    }
    var end =
        IntStream.range(0, lines.size())
            .dropWhile(it -> !lines.get(it).strip().startsWith("[pgbouncer]"))
            .skip(1)
            .takeWhile(it -> !lines.get(it).strip().startsWith("["))
            .filter(it -> lines.get(it).strip().matches("\\w.*"))
            .max()
            .orElseThrow();
    lines.add(
        end + 1,
        "%s; The agent's login settings override those above.\n%%include %s\n"
            .formatted(lines.get(end).endsWith("\n") ? "" : "\n", files.settings()));
    return String.join("", lines);
  }

  /**
   * The lines of {@code pg_hba} that admit the lookup role only from the members. They must precede
   * those of the clients. A member with a host name may have any address, so there are none then.
   */
  public static Stream<String> lookupHba(String role, List<Member> members, boolean withTls) {
    if (members.stream().anyMatch(it -> it.address().isEmpty())) {
      return Stream.empty();
    }
    var subject = "all %s,%s".formatted(role, LookupLogins.spareOf(role));
    return Stream.concat(
        Stream.concat(Stream.of("samehost"), members.stream().map(NewCluster::hbaAddress))
            .map(it ->
                "%s %s %s scram-sha-256".formatted(withTls ? "hostssl" : "host", subject, it)),
        Stream.of("host %s all reject".formatted(subject)));
  }

  public static boolean requiresTls(List<String> hba) {
    return hba.stream().anyMatch(it -> it.strip().startsWith("hostssl"));
  }

  /** The content of {@code auth_file}, for the role that is {@code auth_user}. */
  public static String userlist(Credentials role) {
    return Stream.of(role.username(), role.password().orElse(""))
        .map(it -> '"' + it.replace("\"", "\"\"") + '"')
        .collect(Collectors.joining(" ", "", "\n"));
  }
}
