package dev.matriarch.app.doctor;

import dev.matriarch.app.client.Connection;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** A port of another host that this member has to reach. */
record Peer(String name, Service service, Endpoint address, State state) {
  private static final Set<String> RUNNING =
      Set.of("running", "streaming", "in archive recovery", "waiting");

  enum Service {
    AGENT("agent", "cluster.listen"),
    REST("REST", "restapi.listen"),
    POSTGRESQL("PostgreSQL", "postgresql.listen"),
    ETCD("client", "listen-client-urls");

    final String text;
    final String key;

    Service(String text, String key) {
      this.text = text;
      this.key = key;
    }
  }

  enum State {
    RUNNING,
    NOT_RUNNING,
    /** The member's agent reports that its PostgreSQL is not running. */
    STOPPED,
    /** The member has not reported the port: it is taken to be the same as on this host. */
    ASSUMED
  }

  /**
   * All such ports.
   *
   * @param members as the cluster reports them; empty if no agent answers
   */
  static List<Peer> of(AgentSettings settings, List<Member> members) {
    var peers = new ArrayList<Peer>();
    var others = members.stream().filter(it -> !it.name().equals(settings.name().value())).toList();
    others.forEach(it -> peers.addAll(reported(it)));
    settings
        .cluster()
        .members()
        .forEach((node, agent) -> {
          if (!node.equals(settings.name())) {
            var member = others.stream().filter(it -> it.name().equals(node.value())).findFirst();
            var runs = member.filter(it -> !it.isUnreachable()).isPresent();
            peers.add(new Peer(node.value(), Service.AGENT, agent, state(runs)));
            if (member.filter(it -> it.apiUrl().isPresent()).isEmpty()) {
              peers.addAll(assumed(settings, node.value(), agent.host()));
            }
          }
        });
    if (settings.store().isPresent() && settings.cluster().tls().isPresent()) {
      others.forEach(it -> assumedAgent(settings, it).ifPresent(peers::add));
    }
    settings.store().stream()
        .flatMap(it -> it.members().stream())
        .forEach(it ->
            peers.add(new Peer("etcd", Service.ETCD, Connection.endpoint(it), State.RUNNING)));
    return peers;
  }

  private static List<Peer> reported(Member member) {
    var peers = new ArrayList<Peer>();
    if (member.knownApiUrl().isPresent()) {
      var address = Connection.endpoint(Connection.address(member.apiUrl().orElseThrow()));
      peers.add(new Peer(member.name(), Service.REST, address, state(!member.isUnreachable())));
    }
    if (member.postgres().isPresent()) {
      var address = member.postgres().orElseThrow();
      var runs = RUNNING.contains(member.state());
      var state = runs || member.isUnreachable() ? state(runs) : State.STOPPED;
      peers.add(new Peer(member.name(), Service.POSTGRESQL, address, state));
    }
    return peers;
  }

  /** With etcd, the file does not name the other agents. Patroni reports no config_version. */
  private static Optional<Peer> assumedAgent(AgentSettings settings, Member member) {
    var own = settings.cluster().connectAddress();
    return member
        .configVersion()
        .flatMap(_ -> member.knownApiUrl())
        .map(it -> Connection.endpoint(Connection.address(it)).host())
        .filter(it -> !it.equals(own.host()))
        .map(it ->
            new Peer(member.name(), Service.AGENT, new Endpoint(it, own.port()), State.ASSUMED));
  }

  /** Assumes that a member uses this member's ports, unless both are on the same host. */
  private static List<Peer> assumed(AgentSettings settings, String name, String host) {
    if (host.equals(settings.cluster().connectAddress().host())) {
      return List.of();
    }
    var rest = new Endpoint(host, settings.restApi().connectAddress().port());
    var postgres = settings.postgresql().map(it -> new Endpoint(host, it.connectAddress().port()));
    return Stream.of(
            Optional.of(new Peer(name, Service.REST, rest, State.ASSUMED)),
            postgres.map(it -> new Peer(name, Service.POSTGRESQL, it, State.ASSUMED)))
        .flatMap(Optional::stream)
        .toList();
  }

  private static State state(boolean runs) {
    return runs ? State.RUNNING : State.NOT_RUNNING;
  }

  @Override
  public String toString() {
    return "the %s port of %s (%s)".formatted(service.text, name, address);
  }
}
