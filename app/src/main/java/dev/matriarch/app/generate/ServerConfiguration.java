package dev.matriarch.app.generate;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.protocol.model.Endpoint;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;

/** Generates a configuration with which an agent takes over a running PostgreSQL server. */
public final class ServerConfiguration {
  private static final int AGENT_PORT = 7400;
  private static final int REST_PORT = 8008;

  private ServerConfiguration() {}

  /**
   * Queries the server and returns the configuration as YAML.
   *
   * @param dsn a connection string, with the same defaults as in {@code psql}
   * @param secret prompts for the superuser's password if one is required
   * @throws CliFailure if the server cannot be queried
   */
  public static String text(
      ThisHost host, String dsn, Map<String, String> environment, Supplier<String> secret) {
    return text(host, RunningServer.ask(Dsn.of(dsn, environment), secret));
  }

  static String text(ThisHost host, RunningServer server) {
    var style = new DumperOptions();
    style.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
    style.setSplitLines(false);
    return """
    # Generated for %s from the PostgreSQL server running in %s.
    # This describes a single-member cluster. To add members, list them in cluster.members on every member, set the
    # credentials of the replication role, and allow that role to connect from their hosts in pg_hba.
    """
            .formatted(host.name(), server.dataDir())
        + new Yaml(style).dump(configuration(host, server));
  }

  private static Map<String, Object> configuration(ThisHost host, RunningServer server) {
    var shared = new TreeMap<>(server.parameters());
    var own = new TreeMap<String, String>();
    RunningServer.COMMANDS.forEach(name -> {
      var value = shared.remove(name);
      if (value != null) {
        own.put(name, value);
      }
    });
    var scope = server.clusterName().isEmpty() ? "main" : server.clusterName();
    var root = new LinkedHashMap<String, Object>();
    root.put("scope", scope);
    root.put("name", host.name());
    root.put("cluster", Map.of("members", Map.of(host.name(), host.at(AGENT_PORT))));
    var restApi = new LinkedHashMap<String, Object>();
    restApi.put("listen", host.at(REST_PORT));
    restApi.put("connect_address", host.at(REST_PORT));
    root.put("restapi", restApi);
    root.put("bootstrap", Map.of("dcs", Map.of("postgresql", Map.of("parameters", shared))));
    root.put("postgresql", postgresql(host, server, own));
    return root;
  }

  private static Map<String, Object> postgresql(
      ThisHost host, RunningServer server, SortedMap<String, String> own) {
    var superuser = new LinkedHashMap<String, Object>(Map.of("username", server.superuser()));
    server.password().ifPresent(it -> superuser.put("password", it));
    var replication = new LinkedHashMap<String, Object>();
    replication.put("username", "replicator");
    replication.put("password", "change-me");
    var roles = new LinkedHashMap<String, Object>();
    roles.put("superuser", superuser);
    roles.put("replication", replication);

    var section = new LinkedHashMap<String, Object>();
    section.put("listen", listen(host, server));
    section.put("connect_address", host.at(server.port()));
    section.put("data_dir", server.dataDir().toString());
    var configDir = server.configFile().resolveSibling("");
    if (!configDir.equals(server.dataDir())) {
      section.put("config_dir", configDir.toString());
    }
    section.put("bin_dir", server.binDir().toString());
    section.put("authentication", roles);
    if (!own.isEmpty()) {
      section.put("parameters", own);
    }
    if (!server.hba().isEmpty()) {
      section.put("pg_hba", server.hba());
    }
    if (!server.ident().isEmpty()) {
      section.put("pg_ident", server.ident());
    }
    return section;
  }

  /** The server's listen addresses, plus the host's address if it listens only on loopback. */
  private static String listen(ThisHost host, RunningServer server) {
    var addresses = List.of(server.listenAddresses().split("[, ]+", -1));
    var hosts = new ArrayList<>(addresses.stream().filter(it -> !it.isEmpty()).toList());
    if (hosts.stream().allMatch(ListenAddress::isLoopback)) {
      hosts.addFirst(host.address());
    }
    hosts.addLast(new Endpoint(hosts.removeLast(), server.port()).format());
    return String.join(",", hosts);
  }
}
