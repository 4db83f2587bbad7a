package dev.matriarch.app.demo;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.testkit.Target;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The cluster that the demo started, as its file {@code demo.properties} describes it.
 *
 * @param directory holds everything: one folder a node, the logs, {@code pgpass}, {@code start}
 * @param dsn what {@code matriarch dsn --for libpq} has printed for the route
 * @param jdbcUrl the same for JDBC; only a check asks for it
 */
record DemoCluster(
    Path directory,
    Route route,
    String dsn,
    Optional<String> jdbcUrl,
    String password,
    List<DemoNode> nodes) {

  /** How applications reach the primary, which depends on an option and on HAProxy. */
  sealed interface Route {
    /** Through HAProxy and PgBouncer; HAProxy's other ports bypass PgBouncer. */
    record Pooled(int directPort, int readPort) implements Route {}

    /** Through HAProxy alone. */
    record Direct(int readPort) implements Route {}

    /** The driver tries each member. */
    record HostList() implements Route {}
  }

  /** One node; all its processes carry its folder in their command lines. */
  record DemoNode(String name, int postgresPort, int restPort, Path folder) {
    URI rest() {
      return URI.create("http://127.0.0.1:" + restPort);
    }

    Path agentPidFile() {
      return folder.resolve("agent.pid");
    }

    Path postmasterPidFile() {
      return folder.resolve("data/postmaster.pid");
    }
  }

  /**
   * @throws CliFailure when the directory holds no demo
   */
  static DemoCluster read(Path directory) {
    var values = new Properties();
    var file = directory.resolve("demo.properties");
    try (var reader = Files.newBufferedReader(file)) {
      values.load(reader);
    } catch (IOException failure) {
      throw new CliFailure("no demo in " + directory + ": could not read " + file);
    }
    var nodes =
        Stream.of(required(values, "nodes", file).split(" "))
            .map(name ->
                new DemoNode(
                    name,
                    port(values, name + ".postgres", file),
                    port(values, name + ".rest", file),
                    directory.resolve(name)))
            .toList();
    var route =
        switch (required(values, "route", file)) {
          case "pooled" ->
              new Route.Pooled(port(values, "port.direct", file), port(values, "port.read", file));
          case "direct" -> new Route.Direct(port(values, "port.read", file));
          default -> new Route.HostList();
        };
    return new DemoCluster(
        directory,
        route,
        required(values, "dsn.libpq", file),
        Optional.ofNullable(values.getProperty("dsn.jdbc")),
        required(values, "password", file),
        nodes);
  }

  List<DemoNode> others(DemoNode node) {
    return nodes.stream().filter(other -> !other.equals(node)).toList();
  }

  Map<Integer, String> nodeOfPort() {
    return nodes.stream().collect(Collectors.toMap(DemoNode::postgresPort, DemoNode::name));
  }

  Target target(DemoNode node) {
    var url =
        "jdbc:postgresql://127.0.0.1:%d/postgres?socketTimeout=10".formatted(node.postgresPort());
    return () -> connect(node.name(), url);
  }

  /** Connects as an application does, with the printed URL. */
  Target application() {
    var url = jdbcUrl.orElseThrow(() -> new CliFailure("the demo was started without --check"));
    return () -> connect("", url);
  }

  private Target.Link connect(String node, String url) throws SQLException {
    return new Target.Link(node, DriverManager.getConnection(url, "postgres", password));
  }

  private static int port(Properties values, String key, Path file) {
    return Integer.parseInt(required(values, key, file));
  }

  private static String required(Properties values, String key, Path file) {
    var value = values.getProperty(key);
    if (value == null) {
      throw new CliFailure(file + ": " + key + " is missing");
    }
    return value;
  }
}
