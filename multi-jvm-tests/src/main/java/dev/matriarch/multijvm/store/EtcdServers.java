package dev.matriarch.multijvm.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.os.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/**
 * An etcd cluster whose servers are identified by their host numbers in the {@link Network}. They
 * are killed with the other processes of the directory.
 */
public final class EtcdServers {
  private static final int CLIENT_PORT = 2379;
  private static final int PEER_PORT = 2380;
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private record Server(Place place, HostProgram program) {}

  private final Map<Integer, Server> servers = new TreeMap<>();

  private EtcdServers() {}

  /** Whether there is an etcd on this machine. */
  public static boolean isPossible() {
    return HostProgram.isInstalled("etcd");
  }

  /**
   * Starts one server on each of the hosts, and waits until they have a leader.
   *
   * @param hosts their numbers
   * @param place finds or makes a host, {@link Network#join} or {@link Network#place}
   * @param folder holds their data and logs
   */
  public static EtcdServers start(List<Integer> hosts, IntFunction<Place> place, Path folder) {
    var etcd = new EtcdServers();
    var places = new TreeMap<Integer, Place>();
    hosts.forEach(it -> places.put(it, clientPort(place.apply(it))));
    var all =
        places.entrySet().stream()
            .map(it -> "%s=%s".formatted(name(it.getKey()), peer(it.getValue())))
            .collect(Collectors.joining(","));
    places.forEach((host, at) -> {
      var client = "http://" + at.rest();
      var command =
          List.of(
              "etcd",
              "--name=" + name(host),
              "--data-dir=" + folder.resolve(name(host)),
              "--listen-client-urls=" + client,
              "--advertise-client-urls=" + client,
              "--listen-peer-urls=" + peer(at),
              "--initial-advertise-peer-urls=" + peer(at),
              "--initial-cluster=" + all,
              "--logger=zap",
              "--log-level=warn");
      var log = folder.resolve(name(host) + ".log");
      etcd.servers.put(host, new Server(at, new HostProgram(at, command, log)));
    });
    etcd.servers.values().forEach(it -> it.program().start());
    etcd.awaitLeader(hosts);
    return etcd;
  }

  /** Starts a single server outside of any network namespace. */
  public static EtcdServers onLoopback(Path folder) {
    // etcd's ports are fixed, so it gets a loopback address unique to this process.
    var pid = ProcessHandle.current().pid();
    var host = "127.%d.%d.%d".formatted(64 + (pid >> 16), (pid >> 8) & 0xff, pid & 0xff);
    return start(List.of(1), _ -> new Place(host, 0, 0, 0, Optional.empty()), folder);
  }

  /** The port for clients in place of that of the REST API, so that {@link Rest} asks there. */
  private static Place clientPort(Place host) {
    return new Place(host.host(), PEER_PORT, CLIENT_PORT, host.postgresPort(), host.namespace());
  }

  private static String peer(Place server) {
    return "http://" + server.agent();
  }

  private static String name(int host) {
    return "etcd" + host;
  }

  private Server server(int host) {
    return Objects.requireNonNull(servers.get(host), () -> "no etcd on host " + host);
  }

  /** Where clients reach them, for {@code etcd3.hosts}. */
  public String hosts() {
    return places().stream().map(Place::rest).collect(Collectors.joining(","));
  }

  /** The servers' addresses, with etcd's client port as the REST port. */
  public List<Place> places() {
    return servers.values().stream().map(Server::place).toList();
  }

  /** Waits until one of these hosts has the leader of etcd, and tells which. */
  public int awaitLeader(List<Integer> among) {
    Await.until(
        "a leader of etcd among " + among,
        PATIENCE,
        () -> among.stream().anyMatch(this::leads),
        this::logs);
    return among.stream().filter(this::leads).findFirst().orElseGet(() -> awaitLeader(among));
  }

  private boolean leads(int host) {
    return new Rest(server(host).place())
        .get("/metrics")
        .body()
        .lines()
        .anyMatch("etcd_server_is_leader 1"::equals);
  }

  /** Raises or clears the alarm with which an etcd that is full refuses writes. */
  public void setFull(int host, boolean full) {
    var alarm =
        "{\"action\": \"%s\", \"memberID\": 1, \"alarm\": \"NOSPACE\"}"
            .formatted(full ? "ACTIVATE" : "DEACTIVATE");
    var answer = new Rest(server(host).place()).post("/v3/maintenance/alarm", alarm, PATIENCE);
    if (answer.status() != 200) {
      throw new IllegalStateException("etcd refuses %s: %s".formatted(alarm, answer.body()));
    }
  }

  /** The value of a key; empty if it does not exist, or the first server does not respond. */
  public Optional<JsonNode> json(String key) {
    var request =
        "{\"key\": \"%s\"}"
            .formatted(Base64.getEncoder().encodeToString(key.getBytes(StandardCharsets.UTF_8)));
    var answer = new Rest(places().getFirst()).post("/v3/kv/range", request, PATIENCE);
    try {
      var json = new ObjectMapper();
      var value = json.readTree(answer.body()).at("/kvs/0/value");
      return value.isTextual() ? Optional.of(json.readTree(value.binaryValue())) : Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException("could not read %s from etcd".formatted(key), e);
    }
  }

  public void freeze(int host) {
    server(host).program().signal("STOP");
  }

  public void thaw(int host) {
    server(host).program().signal("CONT");
  }

  /** Kills the server with SIGKILL. */
  public void kill(int host) {
    server(host).program().end("KILL", PATIENCE);
  }

  /** Restarts a killed server. */
  public void startAgain(int host) {
    server(host).program().start();
  }

  /** The ends of their logs. */
  public String logs() {
    return servers.values().stream()
        .map(it -> it.program().log())
        .collect(Collectors.joining(System.lineSeparator()));
  }
}
