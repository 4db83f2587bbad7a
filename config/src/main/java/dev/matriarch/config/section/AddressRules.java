package dev.matriarch.config.section;

import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.protocol.model.Endpoint;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Checks that the addresses of different sections are consistent. */
public record AddressRules(
    RestApiSection restApi,
    Optional<PostgresSection> postgres,
    ClusterSection cluster,
    Findings findings) {

  public void check() {
    refuseLoopbackAmongHosts();
    refuseSharedPorts();
    postgres.ifPresent(this::warnOfIpv4Only);
  }

  /** Unlike the agent's own listeners, PostgreSQL takes {@code 0.0.0.0} for IPv4 alone. */
  private void warnOfIpv4Only(PostgresSection section) {
    if (section.connectAddress.filter(at -> at.host().contains(":")).isPresent()
        && section.listen.filter(it -> it.hosts().equals(List.of("0.0.0.0"))).isPresent()) {
      findings.warn(
          "postgresql.connect_address is an IPv6 address, but PostgreSQL listens on IPv4 only."
              + " Use * instead of 0.0.0.0 in postgresql.listen.");
    }
  }

  /** Rejects loopback addresses unless the whole cluster runs on this host. */
  private void refuseLoopbackAmongHosts() {
    var published = new LinkedHashMap<String, Endpoint>();
    restApi.connectAddress.ifPresent(at -> published.put("restapi.connect_address", at));
    postgres
        .flatMap(section -> section.connectAddress)
        .ifPresent(at -> published.put("postgresql.connect_address", at));
    cluster.members.forEach((member, at) -> published.put("cluster.members." + member, at));
    var loopback =
        published.entrySet().stream()
            .filter(entry -> ListenAddress.isLoopback(entry.getValue().host()))
            .toList();
    if (loopback.isEmpty()) {
      return;
    }
    var allMembers =
        cluster.members.values().stream().allMatch(at -> ListenAddress.isLoopback(at.host()));
    if (allMembers) {
      findings.warn(
          "all members use a loopback address: the cluster is reachable only from this host");
      return;
    }
    for (var entry : loopback) {
      findings.problem(
          entry.getKey(),
          entry.getValue().format(),
          "Members on other hosts cannot connect to a loopback address. Specify an address of"
              + " this host that they can reach.",
          0);
    }
  }

  private void refuseSharedPorts() {
    var ports = new ArrayList<Map.Entry<String, Endpoint>>();
    restApi.listen.ifPresent(at -> ports.add(Map.entry("restapi.listen", at)));
    cluster.listen.ifPresent(at -> ports.add(Map.entry("cluster.listen", at)));
    postgres
        .flatMap(section -> section.listen)
        .ifPresent(address ->
            address
                .hosts()
                .forEach(host ->
                    ports.add(Map.entry("postgresql.listen", new Endpoint(host, address.port())))));
    for (var index = 0; index < ports.size(); index++) {
      report(ports.get(index), ports.subList(0, index));
    }
  }

  private void report(
      Map.Entry<String, Endpoint> later, List<Map.Entry<String, Endpoint>> earlier) {
    earlier.stream()
        .filter(other -> !other.getKey().equals(later.getKey()))
        .filter(other -> collide(other.getValue(), later.getValue()))
        .findFirst()
        .ifPresent(other ->
            findings.problem(
                later.getKey(),
                later.getValue().format(),
                "The port is already used by %s. Choose another port.".formatted(other.getKey()),
                0));
  }

  private static boolean collide(Endpoint one, Endpoint other) {
    return one.port() == other.port()
        && (one.host().equals(other.host())
            || ListenAddress.isWildcard(one.host())
            || ListenAddress.isWildcard(other.host()));
  }

  /** Reads {@code connect_address}, which is required unless the listen address is reachable. */
  static Optional<Endpoint> connectAddress(
      Section section, Optional<Endpoint> listen, int defaultPort) {
    if (section.value("connect_address").isPresent()) {
      return section.reachable("connect_address", defaultPort);
    }
    var same = listen.filter(at -> !ListenAddress.isWildcard(at.host()));
    if (same.isEmpty()) {
      section.missing(
          "connect_address",
          "Specify the host and port that the other members connect to, such as '10.0.0.1:%d'."
              .formatted(defaultPort));
    }
    return same;
  }
}
