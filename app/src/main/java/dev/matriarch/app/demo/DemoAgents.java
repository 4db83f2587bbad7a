package dev.matriarch.app.demo;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.demo.DemoCluster.DemoNode;
import dev.matriarch.testkit.ClusterView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Queries the REST API of the demo's agents, with a timeout short enough for polling. */
final class DemoAgents implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private final List<DemoNode> nodes;
  private final AgentClient client;

  DemoAgents(List<DemoNode> nodes) {
    this.nodes = List.copyOf(nodes);
    client = new AgentClient(nodes.stream().map(DemoNode::rest).toList());
  }

  /** The first of the nodes that calls itself the primary. */
  Optional<DemoNode> primary(List<DemoNode> among) {
    return among.stream().filter(node -> get(node, "/primary").isPresent()).findFirst();
  }

  /** The cluster as the first of these nodes that answers reports it; no members if none does. */
  ClusterView view(List<DemoNode> among) {
    return ClusterView.of(first(among, "/cluster"));
  }

  /**
   * Whether all standbys stream from one leader and, in a synchronous mode, are synchronous. Before
   * that, a killed leader may hold commits that no other member has, and no successor is elected.
   */
  boolean isWhole() {
    var view = view(nodes);
    var synchronous = view.members().stream().filter(ClusterView.Member::isSynchronous).count();
    return view.isHealthy(nodes.size(), 0)
        && (synchronous == nodes.size() - 1
            || setting("synchronous_mode").asText("off").equals("off"));
  }

  /** A dynamic setting; a missing node if the cluster has none of this name. */
  JsonNode setting(String name) {
    return first(nodes, "/config").path(name);
  }

  private JsonNode first(List<DemoNode> among, String path) {
    return among.stream()
        .flatMap(node -> get(node, path).stream())
        .findFirst()
        .orElse(MissingNode.getInstance());
  }

  private Optional<JsonNode> get(DemoNode node, String path) {
    return client.getJson(node.rest(), path, TIMEOUT);
  }

  @Override
  public void close() {
    client.close();
  }
}
