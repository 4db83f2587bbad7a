package dev.matriarch.multijvm.workload;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.history.FinalState;
import dev.matriarch.multijvm.history.History;
import dev.matriarch.multijvm.os.Await;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * All clients of a run. Some row writers follow the primary, and each node has pinned writers and
 * readers. Other clients use registers, a counter, accounts and lists. One more writer and one more
 * reader connect through HAProxy. The servers must allow prepared transactions.
 */
public final class Workloads implements AutoCloseable {
  private final List<JvmNode> nodes;
  private final Tables tables;
  private final Coordinator coordinator;
  private final List<Client> clients;
  private Optional<Router> router;

  private Workloads(TestCluster cluster, long seed, History history) {
    nodes = cluster.dataNodes();
    tables = Tables.make(cluster.leader());
    coordinator = new Coordinator(tables);
    router = Optional.of(Router.start(cluster));
    clients = new ClientPlan(cluster, tables, coordinator, seed, history).start(router.get());
  }

  /**
   * Creates the tables on the leader of a cluster on a virtual network, and starts the clients.
   *
   * @param seed determines the requests and their order
   */
  public static Workloads start(TestCluster cluster, long seed, History history) {
    return new Workloads(cluster, seed, history);
  }

  /**
   * Waits until every client gets a response. One that never connects records nothing, so no other
   * check would notice.
   */
  static void awaitAnswers(List<Client> clients, Duration patience) {
    clients.forEach(Client::forgetAnswers);
    Await.until(
        "an answer to each client",
        patience,
        () -> clients.stream().allMatch(Client::isAnswered),
        () ->
            clients.stream()
                .filter(it -> !it.isAnswered())
                .map(Client::name)
                .collect(Collectors.joining(", ", "there was none to ", "")));
  }

  /** Stops all clients, waiting only briefly for pending responses. May be called twice. */
  @Override
  public void close() {
    clients.forEach(Client::stop);
    clients.forEach(Client::join);
    var ending = router;
    router = Optional.empty();
    ending.ifPresent(Router::close);
  }

  /**
   * Waits for one more response to each client, stops the clients, ends their prepared
   * transactions, waits until all nodes have replayed the leader's WAL, and reads their final
   * states.
   *
   * @throws AssertionError if a client or a node times out
   */
  public List<FinalState> readAll(JvmNode leader, Duration patience) {
    awaitAnswers(clients, patience);
    close();
    Tables.awaitCalm(leader, patience);
    resolveLeftovers(leader, patience);
    var timeline = Tables.timeline(leader);
    var end = Tables.position(leader);
    var states = new ArrayList<FinalState>();
    for (var node : nodes) {
      Tables.awaitReplay(node, end, timeline, patience);
      states.add(tables.read(node));
    }
    return states;
  }

  private void resolveLeftovers(JvmNode leader, Duration patience) {
    coordinator.releaseAll();
    try (var connection = tables.connect(leader.place(), leader.place().namespace(), patience)) {
      coordinator.resolve(connection, Duration.ZERO);
    } catch (SQLException e) {
      throw new IllegalStateException("cannot end the prepared transactions on " + leader, e);
    }
  }
}
