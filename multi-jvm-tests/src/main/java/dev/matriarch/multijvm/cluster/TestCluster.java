package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.Reaper;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.testkit.ClusterView;
import dev.matriarch.testkit.FreePorts;
import dev.matriarch.testkit.Target;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * A cluster of real agents and PostgreSQL servers on this host, in a temporary directory. {@link
 * #close} kills all processes and deletes everything except the logs in {@code
 * target/cluster-logs}.
 */
public final class TestCluster implements AutoCloseable {
  /** The default timeout. Even on a busy machine it covers everything except a large clone. */
  public static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final ClusterSettings SMALL = ClusterSettings.small(Duration.ofSeconds(5));

  private static final String CLUSTER = "\ncluster:\n";

  private final Path folder;
  private final Path logs;
  private final Optional<Network> network;
  private final List<JvmNode> nodes = new ArrayList<>();
  private final List<Runnable> beforeEnd = new ArrayList<>();
  private final List<Runnable> afterEnd = new ArrayList<>();

  /** The numbers in the {@link Network} of the hosts that were added or moved. */
  private final Map<JvmNode, Integer> numbers = new HashMap<>();

  private int largeMegabytes;
  private boolean byEtcd;
  private final Thread lastResort = new Thread(this::end, "end-cluster");
  private final Reaper reaper;

  private TestCluster(Path folder, Path logs, Optional<Network> network) {
    this.folder = folder;
    this.logs = logs;
    this.network = network;
    reaper = new Reaper(folder);
    Runtime.getRuntime().addShutdownHook(lastResort);
  }

  /** Creates a cluster on ports of 127.0.0.1, without starting it. */
  public static TestCluster onLoopback(String name, int size) {
    return onLoopback(name, size, SMALL);
  }

  /** As {@link #onLoopback(String, int)}, with {@code synchronous_mode: quorum}. */
  public static TestCluster inQuorumMode(String name, int size) {
    return onLoopback(name, size, quorumMode());
  }

  /** The settings of {@link #inQuorumMode}. */
  public static ClusterSettings quorumMode() {
    return SMALL.with("synchronous_mode", "quorum");
  }

  /**
   * As {@link #onLoopback(String, int)}.
   *
   * @param lease the {@code ttl}, in whole seconds
   */
  public static TestCluster onLoopback(String name, int size, Duration lease) {
    return onLoopback(name, size, ClusterSettings.small(lease));
  }

  /** As {@link #inQuorumMode(String, int)}, with one key more. */
  public static TestCluster inQuorumMode(String name, int size, String key, String value) {
    return onLoopback(name, size, SMALL.with("synchronous_mode", "quorum").with(key, value));
  }

  /** As {@link #onLoopback(String, int)}, with other settings. */
  public static TestCluster onLoopback(String name, int size, ClusterSettings settings) {
    var places = new TreeMap<String, Place>();
    for (var node = 1; node <= size; node++) {
      places.put(
          "node" + node,
          new Place(
              "127.0.0.1", FreePorts.next(), FreePorts.next(), FreePorts.next(), Optional.empty()));
    }
    return make(name, places, Optional.empty(), settings, 0);
  }

  /**
   * Creates a cluster with one network namespace per node, without starting it. See {@link
   * Network}.
   */
  public static TestCluster onVirtualNetwork(String name, int size) {
    return onVirtualNetwork(name, size, SMALL);
  }

  /** As {@link #onVirtualNetwork(String, int)}, with other settings. */
  public static TestCluster onVirtualNetwork(String name, int size, ClusterSettings settings) {
    return onVirtualNetwork(name, size, settings, 0);
  }

  /**
   * As {@link #onVirtualNetwork(String, int)}, with other settings.
   *
   * @param witnesses how many of the nodes, the last ones, have no PostgreSQL
   */
  public static TestCluster onVirtualNetwork(
      String name, int size, ClusterSettings settings, int witnesses) {
    var cluster = onVirtualNetwork(name, Network.of(size), size, settings, witnesses);
    // Skip password authentication, whose CPU time would be taken from the cluster.
    cluster.nodes.forEach(it -> it.edit(NodeFile::trustingClients));
    return cluster;
  }

  private static TestCluster onVirtualNetwork(
      String name, Network network, int size, ClusterSettings settings, int witnesses) {
    var places = new TreeMap<String, Place>();
    for (var node = 1; node <= size; node++) {
      places.put("node" + node, network.place(node));
    }
    return make(name, places, Optional.of(network), settings, witnesses);
  }

  /**
   * Creates three nodes on a {@link Network} with the shipped example and no override, without
   * starting them.
   */
  public static TestCluster asShipped(String name, Network.Family family) {
    return onVirtualNetwork(name, Network.of(3, family), 3, ClusterSettings.defaults(), 0);
  }

  /**
   * Creates three nodes on a {@link Network} with {@code init} and {@code install}, without
   * starting them.
   */
  public static TestCluster initialized(String name, Network.Family family, String... options) {
    var cluster = asShipped(name, family);
    try {
      Initialized.setUp(cluster, options);
      return cluster;
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  private static TestCluster make(
      String name,
      Map<String, Place> places,
      Optional<Network> network,
      ClusterSettings settings,
      int witnesses) {
    Distribution.program();
    try {
      var folder = ClusterDirectory.create();
      Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
      var logs = Path.of(System.getProperty("basedir", ""), "target/cluster-logs", name);
      Files.createDirectories(logs);
      var cluster = new TestCluster(folder, logs, network);
      for (var node : places.keySet()) {
        var witness = cluster.nodes.size() >= places.size() - witnesses;
        cluster.nodes.add(cluster.node(node, witness, places, settings));
      }
      return cluster;
    } catch (IOException e) {
      network.ifPresent(Network::close);
      throw new UncheckedIOException(e);
    } catch (RuntimeException e) {
      network.ifPresent(Network::close);
      throw e;
    }
  }

  private JvmNode node(
      String name, boolean witness, Map<String, Place> all, ClusterSettings settings)
      throws IOException {
    var place = Objects.requireNonNull(all.get(name));
    var home = Files.createDirectory(folder.resolve(name));
    OsProcess.require(List.of("chown", "postgres:postgres", home.toString()));
    var file = folder.resolve(name + ".yml");
    Files.writeString(file, NodeFile.text(name, home, place, all, settings, witness));
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    var log = logs.resolve(name + ".log");
    Files.deleteIfExists(log);
    return new JvmNode(name, place, witness, home, file, log);
  }

  /**
   * Configures etcd instead of {@code cluster.members}. Call it before any agent starts.
   *
   * @param hosts etcd's client addresses
   */
  public void useEtcd(String hosts) {
    byEtcd = true;
    for (var node : nodes) {
      node.edit(members(), "");
      node.edit(CLUSTER, byEtcd(hosts) + CLUSTER);
    }
  }

  /** Records that the agents' files name etcd, as after {@code init --etcd}. */
  public void expectEtcd() {
    byEtcd = true;
  }

  public boolean usesEtcd() {
    return byEtcd;
  }

  private static String byEtcd(String hosts) {
    return "\netcd3:\n  hosts: '%s'".formatted(hosts);
  }

  private String members() {
    var places = new TreeMap<String, Place>();
    nodes.forEach(it -> places.put(it.name(), it.place()));
    return NodeFile.members(places);
  }

  /**
   * Records that the agents now use the built-in election, although their files still name etcd.
   */
  public void hasLeftEtcd() {
    byEtcd = false;
  }

  /** Replaces the etcd section with {@code cluster.members} in all configuration files. */
  public void nameMembers(String hosts) {
    nodes.forEach(it -> it.edit(byEtcd(hosts) + CLUSTER, CLUSTER + members()));
  }

  /**
   * The directory for all files of the nodes. Processes that use it are killed with the cluster.
   */
  public Path folder() {
    return folder;
  }

  /** Announces a table of this size, for which disks and timeouts allow. */
  public void expectLargeTable(int megabytes) {
    largeMegabytes = megabytes;
  }

  public int largeMegabytes() {
    return largeMegabytes;
  }

  /** The additional timeout for work that copies the large table: 10 MB a second. */
  public Duration copyTime() {
    return Duration.ofSeconds(largeMegabytes / 10);
  }

  /** Creates a directory in {@link #folder} that belongs to the user {@code postgres}. */
  public Path directory(String name) {
    var directory = folder.resolve(name);
    OsProcess.require(
        List.of("install", "-d", "-o", "postgres", "-g", "postgres", directory.toString()));
    return directory;
  }

  /** A program that runs as the user {@code postgres}, and ends with the cluster. */
  public Launch asPostgres(String... command) {
    var words =
        new ArrayList<>(
            List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"));
    words.addAll(List.of(command));
    return new Launch(words).from(folder).with(Map.of("HOME", folder.toString()));
  }

  /** Connects another host to the switch. The caller writes its configuration. */
  public JvmNode addHost() {
    return addHost("node" + (nodes.size() + 1));
  }

  public JvmNode addHost(String name) {
    var number = unusedNumber();
    var place = network().join(number);
    nodes.add(
        new JvmNode(
            name,
            place,
            false,
            directory(name),
            folder.resolve(name + ".yml"),
            logs.resolve(name + ".log")));
    numbers.put(nodes.getLast(), number);
    return nodes.getLast();
  }

  /** Gives a stopped node another address. Its files do not change. */
  public void move(JvmNode node) {
    var number = unusedNumber();
    node.moveTo(network().join(number));
    numbers.put(node, number);
  }

  private int unusedNumber() {
    return numbers.values().stream().reduce(nodes.size(), Math::max) + 1;
  }

  /** No longer counts the host that was added last as a member. */
  public void removeLastHost() {
    nodes.removeLast();
  }

  /** The directory of the agents' logs, which is kept after the test. */
  public Path logs() {
    return logs;
  }

  public List<JvmNode> nodes() {
    return List.copyOf(nodes);
  }

  /** The nodes with PostgreSQL. */
  public List<JvmNode> dataNodes() {
    return nodes.stream().filter(it -> !it.isWitness()).toList();
  }

  /** Counted from 1. */
  public JvmNode node(int number) {
    return nodes.get(number - 1);
  }

  public int number(JvmNode node) {
    return numbers.getOrDefault(node, nodes.indexOf(node) + 1);
  }

  public List<JvmNode> others(JvmNode node) {
    return nodes.stream().filter(it -> !it.equals(node)).toList();
  }

  public Network network() {
    return network.orElseThrow();
  }

  /** The PostgreSQL of a node, for a client on the clients' host. */
  public Target fromClients(JvmNode node) {
    return node.targetFrom(Optional.of(network().clients()));
  }

  /** All processes on the host of a node, whoever started them. */
  public long[] processes(JvmNode node) {
    return Arrays.stream(network().processes(number(node))).filter(OsProcess::isAlive).toArray();
  }

  /** The host falls silent: its peers get no reset. */
  public void powerOff(JvmNode node) {
    network().unplug(number(node));
    OsProcess.signal("KILL", processes(node));
    node.crash();
  }

  /** Starts every agent that is not running. */
  public void startAll() {
    nodes.stream().filter(it -> !it.isAgentAlive()).forEach(JvmNode::start);
  }

  /** The node that calls itself the primary. */
  public Optional<JvmNode> primary(List<JvmNode> among) {
    return among.stream().filter(it -> it.rest().isPrimary()).findFirst();
  }

  public JvmNode leader() {
    return primary(nodes).orElseThrow(() -> new AssertionError("no primary\n" + state()));
  }

  public Duration await(String what, Duration patience, BooleanSupplier condition) {
    return Await.until(what, patience, condition, this::state);
  }

  /** Waits until every node agrees that all stream from one leader, in one Pekko cluster. */
  public JvmNode awaitHealthy() {
    awaitServers(nodes);
    await("one leader, and all others streaming from it", TIMEOUT, () -> isHealthy(nodes));
    return leader();
  }

  /** As {@link #awaitHealthy} without the nodes that are down. */
  public JvmNode awaitHealthy(List<JvmNode> living) {
    awaitServers(living);
    await("%s as one cluster".formatted(living), TIMEOUT, () -> isHealthy(living));
    return primary(living).orElseThrow();
  }

  /** Members start and clone on the CPUs of one host, so the time grows with their number. */
  private void awaitServers(List<JvmNode> living) {
    var servers = living.stream().filter(it -> !it.isWitness()).toList();
    for (var count = 1; count <= servers.size(); count++) {
      var expected = count;
      await(
          "%d running servers among %s".formatted(expected, servers),
          TIMEOUT.plus(copyTime()),
          () -> servers.stream().filter(it -> it.rest().get("/health").ok()).count() >= expected);
    }
  }

  public boolean isHealthy(List<JvmNode> living) {
    var witnesses = Math.toIntExact(living.stream().filter(JvmNode::isWitness).count());
    var leaders = new HashSet<String>();
    for (var node : living) {
      var view = view(node).filter(it -> it.isHealthy(living.size(), witnesses));
      if (view.isEmpty()) {
        return false;
      }
      leaders.add(view.get().leader().orElseThrow().name());
    }
    return leaders.size() == 1
        && living.stream()
            .filter(it -> leaders.contains(it.name()))
            .anyMatch(TestCluster::isPrimary)
        && isJoined(living);
  }

  /**
   * Whether the promotion is complete. {@code /primary} already succeeds while it is in progress.
   */
  private static boolean isPrimary(JvmNode node) {
    return node.rest().self().filter(it -> it.path("role").asText().equals("primary")).isPresent();
  }

  /** Whether the agents are in one Pekko cluster. */
  public boolean isJoined(List<JvmNode> living) {
    var expected = byEtcd ? 1 : living.size();
    return living.stream()
        .map(it -> it.rest().metric("matriarch_members_joined").orElse(0.0))
        .allMatch(it -> it == expected);
  }

  /** Waits until any node is the primary. */
  public JvmNode awaitPrimary() {
    return awaitPrimary(nodes, TIMEOUT);
  }

  /** Waits for a new primary among these nodes. */
  public JvmNode awaitPrimary(List<JvmNode> among, Duration patience) {
    return awaitValue("a primary among " + among, patience, () -> primary(among));
  }

  /** Waits until the node reports its timeline. After a crash that takes until its next probe. */
  public int awaitTimeline(JvmNode node) {
    return awaitValue(
        "the timeline of " + node,
        TIMEOUT,
        () -> node.rest().self().map(it -> it.path("timeline").asInt()).filter(it -> it > 0));
  }

  /** Waits for the node's response to {@code GET /cluster}. */
  public ClusterView awaitView(JvmNode node) {
    return awaitValue("the view of " + node, TIMEOUT, () -> view(node));
  }

  /** Waits until the leader reports this number of quorum standbys. */
  public void awaitQuorum(JvmNode leader, int standbys) {
    await(
        standbys + " standbys in the quorum",
        TIMEOUT,
        () ->
            leader.rest().json("/cluster").stream()
                    .flatMap(it -> it.path("members").findValuesAsText("role").stream())
                    .filter("quorum_standby"::equals)
                    .count()
                == standbys);
  }

  /** The nodes that the leader reports with this role, in node order. */
  public List<JvmNode> withRole(JvmNode leader, String role) {
    var view = view(leader);
    return others(leader).stream()
        .filter(node ->
            view.flatMap(it -> it.member(node.name()))
                .filter(it -> it.role().equals(role))
                .isPresent())
        .toList();
  }

  private <T> T awaitValue(String what, Duration patience, Supplier<Optional<T>> question) {
    var found = new ArrayList<T>();
    await(
        what,
        patience,
        () -> {
          question.get().ifPresent(found::add);
          return !found.isEmpty();
        });
    return found.getFirst();
  }

  public static Optional<ClusterView> view(JvmNode node) {
    return node.rest().json("/cluster").map(ClusterView::of);
  }

  /** The leader's timeline. */
  public int timeline() {
    return awaitTimeline(leader());
  }

  /** Each node's view and log tail, for failure messages. */
  public String state() {
    var views =
        nodes.stream()
            .map(it ->
                "%s: %s, joined with %s"
                    .formatted(
                        it,
                        view(it).map(Objects::toString).orElse("does not answer"),
                        it.rest().metric("matriarch_members_joined").orElse(0.0)))
            .collect(Collectors.joining(System.lineSeparator()));
    var logs = nodes.stream().map(it -> it.logTail(40)).collect(Collectors.joining("\n"));
    return views + System.lineSeparator() + logs;
  }

  /** Fails if the gate has refused an operation: no fault may make the other rules propose one. */
  @Override
  public void close() {
    Runtime.getRuntime().removeShutdownHook(lastResort);
    end();
    var refusal = refusal();
    if (refusal.isPresent()) {
      throw new AssertionError(refusal.get());
    }
  }

  /** A refusal by the safety gate, if an agent has logged one. */
  public Optional<String> refusal() {
    return nodes.stream()
        .flatMap(node ->
            node.log().stream()
                .filter(it -> it.contains(JvmNode.REFUSED))
                .map(it -> "%s has logged: %s".formatted(node, it)))
        .findFirst();
  }

  /**
   * Registers cleanup for when the cluster is closed or the JVM shuts down.
   *
   * @param before runs before the processes are killed
   * @param after runs after that, before the directory is deleted
   */
  public synchronized void whenItEnds(Runnable before, Runnable after) {
    beforeEnd.add(before);
    afterEnd.add(after);
  }

  private synchronized void end() {
    beforeEnd.forEach(Runnable::run);
    try {
      OsProcess.killAll(folder);
      reaper.close();
    } finally {
      afterEnd.forEach(Runnable::run);
      network.ifPresent(Network::close);
      UncheckedFiles.delete(folder);
    }
  }

  /** Starts one etcd server on loopback, which ends with the cluster, and returns its address. */
  public String useOwnEtcd() {
    var etcd = new Place("127.0.0.1", FreePorts.next(), FreePorts.next(), 0, Optional.empty());
    new Launch(
            List.of(
                "etcd",
                "--data-dir=" + folder().resolve("etcd"),
                "--listen-client-urls=http://" + etcd.rest(),
                "--advertise-client-urls=http://" + etcd.rest(),
                "--listen-peer-urls=http://" + etcd.agent()))
        .start(logs().resolve("etcd.log"));
    await("etcd", TIMEOUT, () -> new Rest(etcd).get("/health").ok());
    useEtcd(etcd.rest());
    return etcd.rest();
  }
}
