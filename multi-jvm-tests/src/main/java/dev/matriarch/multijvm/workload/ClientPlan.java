package dev.matriarch.multijvm.workload;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.history.History;
import dev.matriarch.testkit.Target;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The clients of a run. Together they commit little more than a hundred times a second: the
 * servers, the agents and the clients share one machine.
 */
final class ClientPlan {
  /** The timeout after which a client that follows the primary tries another node. */
  private static final Duration MOVE = Duration.ofSeconds(2);

  /**
   * The timeout of a client pinned to a node. It is long, because each timeout leaves a waiting
   * backend.
   */
  private static final Duration STAY = Duration.ofSeconds(10);

  /** Shorter than a partitioned primary keeps running, so that its commits are canceled. */
  private static final Duration CANCEL = Duration.ofSeconds(1);

  private static final Duration IMPATIENT_PAUSE = Duration.ofMillis(250);
  private static final Duration WRITER_PAUSE = Duration.ofMillis(30);
  private static final Duration PROBE_PAUSE = Duration.ofMillis(50);
  private static final Duration REGISTER_PAUSE = Duration.ofMillis(60);
  private static final Duration BANK_PAUSE = Duration.ofMillis(80);
  private static final Duration LISTS_PAUSE = Duration.ofMillis(80);
  private static final Duration COUNTER_PAUSE = Duration.ofMillis(40);
  private static final Duration READER_PAUSE = Duration.ofMillis(50);

  private final TestCluster cluster;
  private final Tables tables;
  private final Coordinator coordinator;
  private final Optional<String> outside;
  private final long seed;
  private final History history;
  private final AtomicLong keys = new AtomicLong();
  private final Registers.Pool pool = new Registers.Pool();
  private final List<Client> clients = new ArrayList<>();

  ClientPlan(
      TestCluster cluster, Tables tables, Coordinator coordinator, long seed, History history) {
    this.cluster = cluster;
    this.tables = tables;
    this.coordinator = coordinator;
    this.outside = Optional.of(cluster.network().clients());
    this.seed = seed;
    this.history = history;
  }

  /** Starts all clients. */
  List<Client> start(Router router) {
    for (var number = 1; number <= 2; number++) {
      follow("writer-" + number, WRITER_PAUSE, new Rows(keys));
    }
    for (var number = 1; number <= 3; number++) {
      follow("register-" + number, REGISTER_PAUSE, new Registers(pool, random()));
    }
    for (var number = 1; number <= 2; number++) {
      follow("bank-" + number, BANK_PAUSE, new Bank(random()));
    }
    follow("counter", COUNTER_PAUSE, new Increments());
    for (var node : cluster.dataNodes()) {
      stay("probe-" + node, node, outside, PROBE_PAUSE, new Rows(keys));
      stay("reader-" + node, node, outside, READER_PAUSE, new NodeReads(pool, random()));
      // Clients on the node's own host reach it even when the host is cut off.
      var inside = node.place().namespace();
      stay("inside-" + node, node, inside, PROBE_PAUSE, new Rows(keys));
      stay("inside-reader-" + node, node, inside, READER_PAUSE, new NodeReads(pool, random()));
    }
    add("routed-writer", List.of(proxy(router.primary())), true, WRITER_PAUSE, new Rows(keys));
    add(
        "routed-reader",
        List.of(proxy(router.replicas())),
        false,
        READER_PAUSE,
        new NodeReads(pool, random()));
    for (var node : cluster.dataNodes()) {
      var inside = node.place().namespace();
      stay("canceler-" + node, node, inside, IMPATIENT_PAUSE, new Rows(keys, CANCEL));
      stay("procedure-" + node, node, inside, IMPATIENT_PAUSE, new Calls(keys, CANCEL));
      stay(
          "two-phase-" + node,
          node,
          inside,
          IMPATIENT_PAUSE,
          new TwoPhases(keys, CANCEL, coordinator));
      add(
          "retrier-" + node,
          List.of(direct(node, inside, MOVE)),
          false,
          IMPATIENT_PAUSE,
          new Retries(keys));
    }
    follow("retrier", IMPATIENT_PAUSE, new Retries(keys));
    var elements = new AtomicLong();
    for (var number = 1; number <= 2; number++) {
      follow("lists-" + number, LISTS_PAUSE, new Lists(elements, random()));
    }
    return clients;
  }

  /** Behind a proxy, only the server can say which node it is. */
  private Target proxy(Place place) {
    return () -> {
      var proxied = new Target.Link("", tables.connect(place, outside, MOVE));
      try {
        var host = proxied.ask("SELECT host(inet_server_addr())");
        var node =
            cluster.dataNodes().stream().filter(it -> it.place().host().equals(host)).findFirst();
        return new Target.Link(node.orElseThrow().name(), proxied.connection());
      } catch (SQLException e) {
        proxied.abort();
        throw e;
      }
    };
  }

  private Target direct(JvmNode node, Optional<String> from, Duration timeout) {
    return () -> new Target.Link(node.name(), tables.connect(node.place(), from, timeout));
  }

  /** Each tries the nodes in another order, so that two primaries would both have clients. */
  private void follow(String name, Duration pause, Work work) {
    var nodes = new ArrayList<>(cluster.dataNodes());
    Collections.rotate(nodes, clients.size());
    add(name, nodes.stream().map(it -> direct(it, outside, MOVE)).toList(), true, pause, work);
  }

  private void stay(String name, JvmNode node, Optional<String> from, Duration pause, Work work) {
    add(name, List.of(direct(node, from, STAY)), false, pause, work);
  }

  private void add(String name, List<Target> targets, boolean follows, Duration pause, Work work) {
    clients.add(new Client(new Client.Part(name, targets, follows, pause, work), history));
  }

  private Random random() {
    return new Random(31 * seed + clients.size());
  }
}
