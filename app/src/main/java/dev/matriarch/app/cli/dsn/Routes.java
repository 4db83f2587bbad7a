package dev.matriarch.app.cli.dsn;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.cli.dsn.Destination.Choice;
import dev.matriarch.app.cli.dsn.Destination.Kind;
import dev.matriarch.app.cli.dsn.Destination.Pooling;
import dev.matriarch.app.client.CliFailure;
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
   * @param host of HAProxy, or the virtual IP address or a name for it
   */
  Destination of(Route route, Optional<String> host) {
    if (route != Route.READ && isStandbyCluster()) {
      throw new CliFailure(
          "cluster %s is a standby cluster, and has no primary until it is promoted. To read from it, use --route read."
              .formatted(cluster.scope()));
    }
    return switch (route) {
      case POOLED -> haproxy(host, POOLED_PORT, pooling());
      case DIRECT -> haproxy(host, DIRECT_PORT, Pooling.NONE);
      case READ -> haproxy(host, READ_PORT, Pooling.NONE);
      case VIRTUAL_IP -> virtualIp(host.or(() -> configured("/virtual_ip").findFirst()));
    };
  }

  /**
   * Roles change, so the list has every member, whichever role is chosen.
   *
   * @param pgbouncer the port of PgBouncers, which need not be those that the agents control
   */
  Destination hostList(Choice choice, Optional<Integer> pgbouncer) {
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
    if (choice != Choice.PRIMARY || isStandbyCluster()) {
      return Route.READ;
    }
    return hasPgBouncer() ? Route.POOLED : Route.DIRECT;
  }

  boolean isStandbyCluster() {
    return cluster.members().stream().anyMatch(Member::isStandbyLeader);
  }

  private static Destination haproxy(Optional<String> host, int port, Pooling pooling) {
    var address = new Endpoint(host.orElse("127.0.0.1"), port);
    return new Destination(List.of(address), Kind.HAPROXY, pooling, Choice.ANY);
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

  private Pooling pooling() {
    if (!hasPgBouncer()) {
      throw new CliFailure(
          "no member of cluster %s has a PgBouncer. Use --route direct, or set PgBouncer up as described in docs/production/pgbouncer.md."
              .formatted(cluster.scope()));
    }
    return cluster.members().stream().allMatch(Routes::keepsNamedStatements)
        ? Pooling.WITH_NAMED_STATEMENTS
        : Pooling.WITHOUT_NAMED_STATEMENTS;
  }

  /** An unreachable member, and an agent up to 0.5, report no process. */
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
