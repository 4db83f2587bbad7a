package dev.matriarch.multijvm.workload;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.history.FinalState;
import dev.matriarch.multijvm.history.History;
import dev.matriarch.multijvm.os.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * All clients of a run. Writers insert rows, of which some follow the primary and one stays at each
 * node; others use registers, a counter and accounts; one reader stays at each node. One more
 * writer and one more reader go through a HAProxy.
 */
public final class Workloads implements AutoCloseable {
  private final List<JvmNode> nodes;
  private final Tables tables;
  private final List<Client> clients;
  private Optional<Router> router;

  private Workloads(TestCluster cluster, long seed, History history) {
    nodes = cluster.dataNodes();
    tables = Tables.make(cluster.leader());
    router = Optional.of(Router.start(cluster));
    clients = new ClientPlan(cluster, tables, seed, history).start(router.get());
  }

  /**
   * Creates the tables on the leader of a cluster at a switch, and starts the clients.
   *
   * @param seed determines the requests and their order
   */
  public static Workloads start(TestCluster cluster, long seed, History history) {
    return new Workloads(cluster, seed, history);
  }

  /** A client that never gets through is told nothing, and so no other check would notice. */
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

  /** Ends all clients; answers that are under way are not waited for long. Can be called twice. */
  @Override
  public void close() {
    clients.forEach(Client::stop);
    clients.forEach(Client::join);
    var ending = router;
    router = Optional.empty();
    ending.ifPresent(Router::close);
  }

  /**
   * Waits until each client of the whole cluster has been answered once more, ends them all, waits
   * until every node has replayed what the leader has written, and reads.
   *
   * @throws AssertionError if a client is not answered in time, or a node does not get there; it
   *     says which, and how far it has come
   */
  public List<FinalState> readAll(JvmNode leader, Duration patience) {
    awaitAnswers(clients, patience);
    close();
    Tables.awaitCalm(leader, patience);
    var timeline = Tables.timeline(leader);
    var end = Tables.position(leader);
    var states = new ArrayList<FinalState>();
    for (var node : nodes) {
      Tables.awaitReplay(node, end, timeline, patience);
      states.add(tables.read(node));
    }
    return states;
  }
}
