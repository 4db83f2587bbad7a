package dev.matriarch.multijvm.bench.busy;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.multijvm.store.EtcdServers;
import dev.matriarch.multijvm.store.PatroniMember;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Three hosts with PostgreSQL that either Matriarch or Patroni manages. */
public final class BusyCluster implements AutoCloseable {
  /** Covers crash recovery and a rewind of the full size. */
  private static final Duration RECOVERY = Duration.ofMinutes(3);

  private static final List<Integer> HOSTS = List.of(1, 2, 3);

  private static final String STANDBYS_ARE_READY =
      """
      SELECT count(*) = 2 AND bool_or(sync_state IN ('sync', 'quorum'))
      FROM pg_stat_replication
      WHERE state = 'streaming' AND pg_current_wal_lsn() - replay_lsn < 16 * 1024 * 1024
      """;

  private final TestCluster hosts;
  private final Map<JvmNode, PatroniMember> patroni = new HashMap<>();
  private Optional<EtcdServers> etcdServers = Optional.empty();

  /** Creates the hosts; nothing runs on them yet. */
  public BusyCluster(String scenario, Product product, ClusterSettings settings) {
    hosts =
        TestCluster.onVirtualNetwork(
            "bench-%s-%s".formatted(scenario, product.option()), HOSTS.size(), settings);
  }

  /** Starts Patroni and an etcd member on each host. */
  public void startPatroni(ClusterSettings settings) {
    // The shortest lease that Patroni allows, and the most patient retries that fit into it.
    var timed =
        settings
            .with("ttl", Long.toString(PatroniMember.TTL_MIN.toSeconds()))
            .with("synchronous_mode", PatroniMember.hasQuorumMode() ? "quorum" : "true")
            .with("loop_wait", "2")
            .with("retry_timeout", "9");
    var folder = hosts.folder();
    var etcd = EtcdServers.start(HOSTS, hosts.network()::place, folder);
    for (var node : hosts.nodes()) {
      var file = PatroniMember.file(node.name(), node.place(), folder, etcd.hosts(), timed);
      patroni.put(node, PatroniMember.with(node.name(), node.place(), folder, file));
    }
    patroni.values().forEach(PatroniMember::start);
    etcdServers = Optional.of(etcd);
  }

  public TestCluster hosts() {
    return hosts;
  }

  /** A command of {@code matriarch} or {@code patronictl}. */
  public Launch command(JvmNode node, String name, String... options) {
    if (patroni.isEmpty()) {
      return node.terminal(name, options);
    }
    var words = List.of(PatroniMember.program("patronictl"), "-c", "" + patroniFile(node), name);
    return node.onHost(Stream.concat(words.stream(), Stream.of(options)).toList());
  }

  /** Lets Patroni use the {@code pg_hba} of the dynamic configuration. */
  public void removeOwnAccessRules(JvmNode node) {
    var file = patroniFile(node);
    UncheckedFiles.write(
        file, UncheckedFiles.read(file).replaceFirst("  pg_hba:\n(    .*\n)+", ""));
    command(node, "reload", "--force", "trial", node.name()).require();
  }

  private Path patroniFile(JvmNode node) {
    return hosts.folder().resolve(node.name() + ".patroni.yml");
  }

  public void killAgent(JvmNode node) {
    member(node).ifPresentOrElse(PatroniMember::killPatroni, node::killAgent);
  }

  public void powerOn(JvmNode node) {
    hosts.network().renew(hosts.number(node));
    etcdServers.ifPresent(it -> it.startAgain(hosts.number(node)));
    startAgent(node);
  }

  public void startAgent(JvmNode node) {
    member(node).ifPresentOrElse(PatroniMember::start, node::start);
  }

  private Optional<PatroniMember> member(JvmNode node) {
    return Optional.ofNullable(patroni.get(node));
  }

  /** Waits until both standbys have caught up and replication is synchronous. */
  public JvmNode awaitHealthyPrimary() {
    Await.until("a primary with two current standbys", RECOVERY, this::isHealthy, this::state);
    return hosts.awaitPrimary(hosts.nodes(), RECOVERY);
  }

  private boolean isHealthy() {
    var primaries = hosts.nodes().stream().filter(it -> it.rest().isPrimary()).toList();
    return primaries.size() == 1
        && (patroni.isEmpty() ? hosts.isHealthy(hosts.nodes()) : hasSuccessor(primaries.getFirst()))
        && primaries.getFirst().tryQuery(STANDBYS_ARE_READY).equals(Optional.of("t"));
  }

  /**
   * Patroni promotes only a standby that is named in its {@code sync} key, and writes that key up
   * to 2 s after PostgreSQL reports the standby as synchronous.
   */
  private static boolean hasSuccessor(JvmNode patroniLeader) {
    return patroniLeader.rest().json("/cluster").stream()
        .flatMap(it -> it.findValuesAsText("role").stream())
        .anyMatch(List.of("sync_standby", "quorum_standby")::contains);
  }

  private String state() {
    return patroni.isEmpty()
        ? hosts.state()
        : patroni.values().stream().map(PatroniMember::log).collect(Collectors.joining("\n"));
  }

  @Override
  public void close() {
    hosts.close();
  }
}
