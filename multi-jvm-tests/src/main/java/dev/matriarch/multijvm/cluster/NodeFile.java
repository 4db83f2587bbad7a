package dev.matriarch.multijvm.cluster;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The configuration file of one node: the shipped example with other names, addresses, paths and
 * passwords, and with the overrides of {@link ClusterSettings}.
 */
public final class NodeFile {
  public static final String PASSWORD = "super";
  public static final String REPLICATION_PASSWORD = "stream";
  public static final long LAG_MAX = 1 << 20;

  private static final String POSTGRESQL = "\npostgresql:\n";
  private static final String STATE = "  data_dir: /var/lib/matriarch\n";
  private static final String HBA = "  pg_hba:\n";

  private NodeFile() {}

  /**
   * Generates the file's content.
   *
   * @param folder the node's directory, for its data, state and socket
   * @param witness whether it has no PostgreSQL
   */
  static String text(
      String name,
      Path folder,
      Place own,
      Map<String, Place> all,
      ClusterSettings settings,
      boolean witness) {
    var example = Example.member();
    var agent =
        Example.before(example, POSTGRESQL)
            .replace("scope: main", "scope: trial")
            .replace("name: node1", "name: " + name)
            .replace(STATE, own.namespace().isEmpty() ? STATE : "  trusted_network: true\n" + STATE)
            .replace("0.0.0.0:8008", scalar(own.listening().rest()))
            .replace("0.0.0.0:7400", scalar(own.listening().agent()))
            .replace("10.0.0.1:8008", scalar(own.rest()))
            .replace("connect_address: 10.0.0.1:7400", "connect_address: " + scalar(own.agent()))
            .replaceFirst("  members:\n(    .*\n)+", members(all))
            .replace("/var/lib/matriarch", folder + "/state")
            .replace(Example.dcs().indent(4), settings.text().indent(4));
    return agent + (witness ? "" : postgresql(folder, own));
  }

  /** The key {@code cluster.members}. */
  static String members(Map<String, Place> all) {
    return all.entrySet().stream()
        .map(it -> "    %s: %s\n".formatted(it.getKey(), scalar(it.getValue().agent())))
        .collect(Collectors.joining("", "  members:\n", ""));
  }

  /** The {@code postgresql} section, which also works for Patroni. */
  public static String postgresql(Path folder, Place own) {
    return (POSTGRESQL.stripLeading() + Example.after(Example.member(), POSTGRESQL))
        .replace("0.0.0.0:5432", scalar(own.listening().postgres()))
        .replace("10.0.0.1:5432", scalar(own.postgres()))
        .replace("/var/lib/postgresql/matriarch", paths(folder))
        .replaceFirst("change-me", PASSWORD)
        .replaceFirst("change-me", REPLICATION_PASSWORD)
        .replace("127.0.0.1/32", own.isIpv6() ? "::1/128" : "127.0.0.1/32")
        .replace("10.0.0.0/24", own.subnet());
  }

  /** The value of {@code postgresql.data_dir}, and the keys for the other paths after it. */
  static String paths(Path folder) {
    return """
    %1$s/data
      bin_dir: %2$s
      pgpass: %1$s/pgpass
      parameters:
        unix_socket_directories: %1$s\
    """
        .formatted(folder, PostgresPrograms.usual().folder());
  }

  /** The lines of {@code pg_hba} in {@link #postgresql}. */
  public static List<String> hba(Place place) {
    return Example.after(postgresql(Path.of(""), place), HBA)
        .lines()
        .filter(it -> it.startsWith("    - "))
        .map(it -> it.substring("    - ".length()))
        .toList();
  }

  /** Lets the clients' host of a {@link Network} log in without a password. */
  public static String trustingClients(String text) {
    return text.replace(
        HBA, HBA + "    - host all all %s/32 trust\n".formatted(Network.CLIENTS_HOST));
  }

  /** In YAML an unquoted {@code [} begins a list. */
  private static String scalar(String address) {
    return address.startsWith("[") ? "'" + address + "'" : address;
  }
}
