package dev.matriarch.app.demo;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.app.demo.DemoCluster.DemoNode;
import dev.matriarch.testkit.ClusterView;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Queries the REST API of the demo's agents, with a timeout short enough for polling. */
final class DemoAgents implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private final List<DemoNode> nodes;
  private final ObjectMapper json = new ObjectMapper();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(TIMEOUT).build();

  DemoAgents(List<DemoNode> nodes) {
    this.nodes = List.copyOf(nodes);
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
        .orElse(json.missingNode());
  }

  /** Empty unless the agent answers with status 200. */
  private Optional<JsonNode> get(DemoNode node, String path) {
    var request = HttpRequest.newBuilder(node.rest().resolve(path)).timeout(TIMEOUT).build();
    try {
      var response = http.send(request, BodyHandlers.ofString());
      return response.statusCode() == 200
          ? Optional.of(json.readTree(response.body()))
          : Optional.empty();
    } catch (IOException down) {
      return Optional.empty();
    } catch (InterruptedException stop) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
