package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * HAProxy on the clients' host, with the shipped configuration. It routes according to the agents'
 * health checks.
 */
public final class Router implements AutoCloseable {
  private static final int PRIMARY = 5000;
  private static final int REPLICAS = 5001;
  private static final int STATISTICS = 7000;
  private static final Map<Integer, String> LISTENERS =
      Map.of(PRIMARY, "primary", REPLICAS, "replicas", 5002, "pgbouncer", 5003, "read");
  private static final String ON_LOOPBACK = "bind 127.0.0.1:500";
  private static final String FALLBACK = "primary.";
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  // HAProxy's documentation, management.txt, "CSV format".
  private static final Set<String> SECTIONS = Set.of("agents", "primary", "replicas");
  private static final Set<String> SETTLED = Set.of("UP", "DOWN", "NOLB");
  private static final int STATUS = 17;
  private static final int CHECK = 36;

  /** The lines for the members in one section; the first one is the pattern for the nodes. */
  private static final Pattern SERVERS = Pattern.compile("(.*node1.*\n)(.*node[23].*\n)*");

  private static final Pattern WORKER = Pattern.compile("Statistics Report for pid (\\d+)");

  private final ChildProcess process;
  private final String namespace;
  private final String host;

  private Router(ChildProcess process, String namespace, String host) {
    this.host = host;
    this.process = process;
    this.namespace = namespace;
  }

  /**
   * Starts HAProxy and waits for its first health checks. Until then it considers all servers up.
   */
  public static Router start(TestCluster cluster) {
    return start(cluster, configuration(cluster));
  }

  /** As {@link #start(TestCluster)}, with another {@code haproxy.cfg}. */
  public static Router start(TestCluster cluster, String text) {
    var router = started(cluster, text);
    Await.until("HAProxy to have asked all agents", TIMEOUT, router::hasAsked);
    return router;
  }

  private static Router started(TestCluster cluster, String text) {
    var namespace = cluster.network().clients();
    var configuration = cluster.folder().resolve("haproxy.cfg");
    UncheckedFiles.write(configuration, text);
    var process =
        new Launch(List.of("haproxy", "-W", "-db", "-f", "" + configuration))
            .inside(Optional.of(namespace))
            .start(cluster.logs().resolve("haproxy.log"));
    var host = text.contains(ON_LOOPBACK) ? "127.0.0.1" : cluster.network().clientsHost();
    return new Router(process, namespace, host);
  }

  /** The shipped configuration, with this cluster's nodes as servers, for clients on all hosts. */
  public static String configuration(TestCluster cluster) {
    var text =
        SERVERS
            .matcher(Example.haproxy())
            .replaceAll(first ->
                cluster.dataNodes().stream()
                    .map(it ->
                        first
                            .group(1)
                            .replace("node1", it.name())
                            .replace("10.0.0.1:5432", it.place().postgres()))
                    .collect(Collectors.joining()));
    return text.replace(
        ON_LOOPBACK, cluster.node(1).place().isIpv6() ? "bind :::500" : "bind *:500");
  }

  /**
   * Whether the first health checks have settled. A server that has failed once is still shown as
   * {@code UP 1/2}.
   */
  private boolean hasAsked() {
    var servers =
        statistics().lines().map(it -> it.split(",", -1)).filter(Router::isServer).toList();
    return !servers.isEmpty()
        && up(servers, "primary") <= up(servers, "agents")
        && servers.stream()
            .allMatch(it ->
                SETTLED.contains(it[STATUS]) && !it[CHECK].isEmpty() && !it[CHECK].equals("INI"));
  }

  private static long up(List<String[]> servers, String section) {
    return servers.stream().filter(it -> it[0].equals(section) && it[STATUS].equals("UP")).count();
  }

  /** Whether exactly one server is up as the primary, and no health check is changing that. */
  public boolean isSettled() {
    return statistics()
        .lines()
        .map(it -> it.split(",", -1))
        .filter(it -> isServer(it) && it[0].equals("primary") && !it[STATUS].equals("DOWN"))
        .map(it -> it[STATUS])
        .toList()
        .equals(List.of("UP"));
  }

  /** The members to which this port sends new connections. */
  public Set<String> serving(int port) {
    var section = LISTENERS.get(port);
    var up =
        statistics()
            .lines()
            .map(it -> it.split(",", -1))
            .filter(it -> it.length > STATUS && it[0].equals(section) && isMember(it))
            .filter(it -> it[STATUS].startsWith("UP"))
            .map(it -> it[1])
            .toList();
    var active = up.stream().filter(it -> !it.startsWith(FALLBACK)).toList();
    return (active.isEmpty() ? up : active)
        .stream().map(it -> it.replace(FALLBACK, "")).collect(Collectors.toSet());
  }

  /** Reloads as systemd does. The old process ends its sessions shortly afterward. */
  public void reload() {
    var before = worker();
    process.signal("USR2");
    Await.until(
        "a new HAProxy process to have asked all agents",
        TIMEOUT,
        () -> worker().filter(it -> !before.equals(Optional.of(it))).isPresent() && hasAsked());
  }

  /** The ID of the process that answers. */
  private Optional<String> worker() {
    var pid = WORKER.matcher(page("/"));
    return pid.find() ? Optional.of(pid.group(1)) : Optional.empty();
  }

  private static boolean isServer(String[] row) {
    return row.length > CHECK && SECTIONS.contains(row[0]) && isMember(row);
  }

  private static boolean isMember(String[] row) {
    return !Set.of("FRONTEND", "BACKEND", "waiting.room").contains(row[1]);
  }

  /** The statistics page as CSV; empty until HAProxy responds. */
  private String statistics() {
    return page("/;csv");
  }

  private String page(String path) {
    return new Rest(new Place("127.0.0.1", 0, STATISTICS, 0, Optional.of(namespace)))
        .get(path)
        .body();
  }

  /** The frontend for the primary. */
  public Place primary() {
    return frontend(PRIMARY);
  }

  /** The frontend that balances across the replicas. */
  public Place replicas() {
    return frontend(REPLICAS);
  }

  /** The frontend for the standbys, or else the primary. */
  public Place read() {
    return frontend(5003);
  }

  private Place frontend(int port) {
    return new Place(host, 0, 0, port, Optional.of(namespace));
  }

  /**
   * Stops HAProxy.
   *
   * @throws IllegalStateException if it had already exited, for example because of an invalid
   *     configuration
   */
  @Override
  public void close() {
    var lived = process.isAlive();
    process.close();
    if (!lived) {
      throw new IllegalStateException(
          "HAProxy ended with status %d; haproxy.log beside the agents' logs says why"
              .formatted(process.process().exitValue()));
    }
  }
}
