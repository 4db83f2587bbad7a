package dev.matriarch.multijvm.store;

import static java.util.stream.Collectors.joining;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Three PostgreSQL servers and three etcd servers. Either Patroni or Matriarch manages each member.
 */
final class MixedCluster implements AutoCloseable {
  private static final Duration ANSWER = Duration.ofSeconds(60);
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final List<Integer> ETCD = List.of(4, 5, 6);

  private final TestCluster cluster;
  private final Map<String, PatroniMember> patroni = new TreeMap<>();

  private MixedCluster(TestCluster cluster) {
    this.cluster = cluster;
  }

  /** Starts with Patroni on all members, and Patroni's shortest lease. */
  static MixedCluster ofPatroni() {
    return ofPatroni(ClusterSettings.small(PatroniMember.TTL_MIN).with("retry_timeout", "5"));
  }

  /** Starts with Patroni on all members, bootstrapped with these settings. */
  static MixedCluster ofPatroni(ClusterSettings settings) {
    return ofPatroni(settings, _ -> "");
  }

  /**
   * As above.
   *
   * @param more top-level keys for both files of a member
   */
  static MixedCluster ofPatroni(ClusterSettings settings, Function<JvmNode, String> more) {
    var mixed = new MixedCluster(TestCluster.onVirtualNetwork("takeover", 3, settings));
    try {
      mixed.begin(settings, more);
      return mixed;
    } catch (RuntimeException | Error e) {
      mixed.close();
      throw e;
    }
  }

  private void begin(ClusterSettings settings, Function<JvmNode, String> more) {
    var folder = cluster.folder();
    var etcd = EtcdServers.start(ETCD, cluster.network()::join, folder);
    cluster.useEtcd(etcd.hosts());
    for (var node : cluster.nodes()) {
      var yaml = PatroniMember.file(node.name(), node.place(), folder, etcd.hosts(), settings);
      node.edit(it -> it + more.apply(node));
      patroni.put(
          node.name(),
          PatroniMember.with(node.name(), node.place(), folder, yaml + more.apply(node)));
    }
    patroni.values().forEach(PatroniMember::start);
    await("a cluster of Patroni", this::isWhole);
  }

  TestCluster servers() {
    return cluster;
  }

  /** Stops Patroni cleanly, and starts Matriarch on the same data. */
  void replaceByOurs(JvmNode node) {
    member(node).stop();
    startOurs(node);
  }

  /** As {@link #startPatroni}, for Matriarch. */
  void startOurs(JvmNode node) {
    node.start();
    await("the agent of " + node, this::isWhole);
  }

  /** Kills PostgreSQL and whichever agent is running, to simulate a power failure. */
  void crash(JvmNode node) {
    if (member(node).isAlive()) {
      member(node).killPatroni();
    }
    node.crash();
  }

  /** Stops Matriarch, and starts Patroni on the same data. */
  void replaceByPatroni(JvmNode node) {
    node.stop(PATIENCE);
    startPatroni(node);
  }

  void restartPatroni(JvmNode node) {
    member(node).stop();
    startPatroni(node);
  }

  /** Starts Patroni on a node without a running agent, and waits for a healthy cluster. */
  void startPatroni(JvmNode node) {
    member(node).start();
    await("Patroni on " + node, this::isWhole);
  }

  private PatroniMember member(JvmNode node) {
    return Objects.requireNonNull(patroni.get(node.name()));
  }

  /**
   * Requests a switchover from the leader's REST API.
   *
   * @throws IllegalStateException unless the response reports success
   */
  void switchOver(JvmNode from, JvmNode to) {
    var request = "{\"leader\": \"%s\", \"candidate\": \"%s\"}".formatted(from, to);
    var answer = from.rest().post("/switchover", request, ANSWER);
    if (!answer.body().equals("Successfully switched over to \"%s\"".formatted(to))) {
      throw new IllegalStateException("from %s to %s: %s".formatted(from, to, answer));
    }
    await(to + " leads", () -> to.rest().isPrimary() && isWhole());
  }

  /**
   * One primary, and the others are fit for readers on its timeline. Patroni serves reads from a
   * former primary before it rewinds it, and a switchover would interrupt that rewind.
   */
  private boolean isWhole() {
    var primaries = cluster.nodes().stream().filter(it -> it.rest().isPrimary()).toList();
    return primaries.size() == 1
        && cluster.others(primaries.getFirst()).stream()
            .allMatch(it ->
                timeline(it) == timeline(primaries.getFirst())
                    && it.rest().get("/replica?lag=1MB").ok());
  }

  private static int timeline(JvmNode node) {
    return node.rest().self().map(it -> it.path("timeline").asInt()).orElse(0);
  }

  void await(String what, BooleanSupplier condition) {
    try {
      cluster.await(what, PATIENCE, condition);
    } catch (AssertionError e) {
      var logs = patroni.values().stream().map(PatroniMember::log).collect(joining("\n"));
      throw new AssertionError(e.getMessage() + "\n" + logs, e);
    }
  }

  @Override
  public void close() {
    cluster.close();
  }
}
