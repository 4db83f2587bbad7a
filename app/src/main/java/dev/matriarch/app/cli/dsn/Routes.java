package dev.matriarch.app.cli.dsn;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.cli.dsn.Destination.Choice;
import dev.matriarch.app.cli.dsn.Destination.Kind;
import dev.matriarch.app.cli.dsn.Destination.Pooling;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds where each route of a cluster leads, and refuses those that the cluster does not have.
 *
 * @param configuration the dynamic configuration; a missing node if it cannot be read
 */
record Routes(ClusterReport cluster, JsonNode configuration) {
  private static final int DIRECT_PORT = 5000;
  private static final int POOLED_PORT = 5002;
  private static final int READ_PORT = 5003;

  /**
   * The destination of a route.
   *
   * @param choice for a host list
   */
  Destination of(Route route, StringOptions options, Choice choice) {
    var host = options.host();
    if (route != Route.READ && route != Route.HOST_LIST && isStandbyCluster()) {
      throw new CliFailure(
          "cluster %s is a standby cluster, and has no primary until it is promoted. To read from it, use --route read."
              .formatted(cluster.scope()));
    }
    return switch (route) {
      case DIRECT -> haproxy(host, DIRECT_PORT, Kind.HAPROXY, Pooling.NONE);
      case READ -> haproxy(host, READ_PORT, Kind.HAPROXY_READ, Pooling.NONE);
      case POOLED ->
          haproxy(
              host, POOLED_PORT, Kind.HAPROXY, pooling(options.database.or(() -> options.user)));
      case HOST_LIST -> hostList(choice, options.pgbouncer);
      case VIRTUAL_IP -> virtualIp(host.or(() -> configured("/virtual_ip").findFirst()));
    };
  }

  /**
   * Roles change, so the list has every member, whichever role is chosen.
   *
   * @param pgbouncer the port of PgBouncers, which need not be those that the agents control
   */
  private Destination hostList(Choice choice, Optional<Integer> pgbouncer) {
    var servers =
        servers().stream()
            .map(it -> new Endpoint(it.host(), pgbouncer.orElse(it.port())))
            .distinct()
            .toList();
    return pgbouncer.isPresent()
        ? new Destination(servers, Kind.HOST_LIST, Pooling.WITHOUT_NAMED_STATEMENTS, Choice.ANY)
        : new Destination(servers, Kind.HOST_LIST, Pooling.NONE, choice);
  }

  /** The route through HAProxy that replaces a host list. */
  Route recommended(Choice choice) {
    return choice != Choice.PRIMARY || isStandbyCluster() ? Route.READ : Route.DIRECT;
  }

  boolean isStandbyCluster() {
    return cluster.members().stream().anyMatch(Member::isStandbyLeader);
  }

  private static Destination haproxy(Optional<String> host, int port, Kind kind, Pooling pooling) {
    var address = new Endpoint(host.orElse("127.0.0.1"), port);
    return new Destination(List.of(address), kind, pooling, Choice.ANY);
  }

  /** A key with one text or a list. */
  private Stream<String> configured(String pointer) {
    var value = configuration.at(pointer);
    return (value.isArray() ? value.valueStream() : Stream.of(value))
        .filter(JsonNode::isTextual)
        .map(JsonNode::asText);
  }

  private boolean hasPgBouncer() {
    return configured("/pgbouncer/socket").findAny().isPresent()
        || cluster.members().stream().anyMatch(it -> !it.pgbouncer().orElse(List.of()).isEmpty());
  }

  private Pooling pooling(Optional<String> database) {
    if (!hasPgBouncer()) {
      throw new CliFailure(
          "no member of cluster %s has a PgBouncer. Use --route direct, or set PgBouncer up as described in docs/production/pgbouncer.md."
              .formatted(cluster.scope()));
    }
    requirePooled(database);
    return cluster.members().stream().allMatch(Routes::keepsNamedStatements)
        ? Pooling.WITH_NAMED_STATEMENTS
        : Pooling.WITHOUT_NAMED_STATEMENTS;
  }

  private void requirePooled(Optional<String> database) {
    if (configuration.isMissingNode()) {
      throw new CliFailure(
          "could not read the dynamic configuration, which names the pooled databases. Run the"
              + " command on a member.");
    }
    var config = PlainJson.toMap(configuration);
    var named = DynamicSettingsReader.read(config).settings().routing().poolerDatabases();
    if (named.isEmpty()
        || named.get().containsKey("*")
        || database.filter(it -> named.get().containsKey(it)).isPresent()) {
      return;
    }
    throw new CliFailure(
        database
            .map(it ->
                "database \"%s\" is not in pgbouncer.databases. Use --route direct, or pool it as described in docs/production/pgbouncer.md."
                    .formatted(it))
            .orElse("--route pooled requires --dbname with a database of pgbouncer.databases"));
  }

  /** An unreachable member reports no process. */
  private static boolean keepsNamedStatements(Member member) {
    var processes = member.pgbouncerProcesses();
    return member.isWitness()
        || (!processes.isEmpty()
            && processes.stream().allMatch(ClusterReport.PgBouncer::preparedStatements));
  }

  private Destination virtualIp(Optional<String> host) {
    if (host.isEmpty()) {
      throw new CliFailure(
          "could not find a virtual IP address of cluster %s. Use --route %s, or add one as described in docs/production/virtual-ip.md. If the members' files or vip-manager have one, name it with --host."
              .formatted(cluster.scope(), recommended(Choice.PRIMARY)));
    }
    var ports = servers().stream().map(Endpoint::port).distinct().toList();
    if (ports.size() > 1) {
      throw new CliFailure(
          "the members' PostgreSQL servers use different ports, so no string can follow the virtual IP address. Use one port on all members, or --route %s."
              .formatted(recommended(Choice.PRIMARY)));
    }
    var address = new Endpoint(host.get(), ports.getFirst());
    return new Destination(List.of(address), Kind.VIRTUAL_IP, Pooling.NONE, Choice.ANY);
  }

  private List<Endpoint> servers() {
    var servers = cluster.members().stream().flatMap(it -> it.postgres().stream()).toList();
    if (servers.isEmpty()) {
      throw new CliFailure(
          "no member of cluster %s has a known PostgreSQL address".formatted(cluster.scope()));
    }
    return servers;
  }
}
