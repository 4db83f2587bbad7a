package dev.matriarch.app.cli;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.matriarch.http.exchange.Answer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;

/**
 * An HTTP server that replays recorded agent responses, and returns 503 for other paths. In a
 * response, {@code http://AGENT} becomes its own URL and {@code ORDERS} the number of change
 * requests so far. A response may begin with a status ({@code 409 too late}), and a path with a
 * method ({@code PUT /config}). A refusal code follows the status in brackets. Status 000 closes
 * the connection.
 */
final class RecordedAgent implements AutoCloseable {
  private static final Pattern STATUS =
      Pattern.compile("(\\d{3}) (?:\\[(\\w+)] )?(.*)", Pattern.DOTALL);

  /** A POST that changes nothing, and finds nothing unless a response is recorded. */
  private static final String CHECK = "/check-switchover";

  private final HttpServer server;
  private final Map<String, String> recorded;
  private final Map<String, Map<String, String>> changes = new ConcurrentHashMap<>();
  private final Queue<String> passing = new ConcurrentLinkedQueue<>();
  private final List<String> posted = new CopyOnWriteArrayList<>();
  private final List<String> authorized = new CopyOnWriteArrayList<>();

  private RecordedAgent(HttpServer server, Map<String, String> recorded) {
    this.server = server;
    this.recorded = new ConcurrentHashMap<>(recorded);
    this.recorded.putIfAbsent(CHECK, "{\"warnings\": []}");
  }

  static RecordedAgent start(Map<String, String> recorded) throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    var agent = new RecordedAgent(HttpServer.create(address, 0), recorded);
    agent.server.createContext("/", agent::answer);
    agent.server.start();
    return agent;
  }

  /** Changes the responses after a change request to this path. */
  void after(String path, Map<String, String> said) {
    changes.put(path, said);
  }

  /** After the first change request, the next responses of {@code /cluster}, each given once. */
  void meanwhile(String... clusters) {
    passing.addAll(List.of(clusters));
  }

  private void answer(HttpExchange exchange) throws IOException {
    var said = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
    var path = exchange.getRequestURI().getPath();
    var method = exchange.getRequestMethod();
    var body = recorded.getOrDefault(method + " " + path, recorded.getOrDefault(path, "503 null"));
    if (path.equals("/cluster") && !posted.isEmpty()) {
      body = Optional.ofNullable(passing.poll()).orElse(body);
    }
    if (!method.equals("GET") && !path.equals(CHECK)) {
      posted.add("%s %s".formatted(exchange.getRequestURI(), said));
      recorded.putAll(changes.getOrDefault(path, Map.of()));
      Optional.ofNullable(exchange.getRequestHeaders().getFirst("Authorization"))
          .ifPresent(authorized::add);
    }
    if (body.startsWith("000")) {
      exchange.close();
      return;
    }
    var parts = STATUS.matcher(body);
    var text =
        (parts.matches() ? parts.group(3) : body)
            .replace("http://AGENT", url())
            .replace("ORDERS", Integer.toString(posted.size()));
    if (parts.matches() && parts.group(2) != null) {
      exchange.getResponseHeaders().add(Answer.REFUSAL_HEADER, parts.group(2));
    }
    var bytes = text.getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(
        parts.matches() ? Integer.parseInt(parts.group(1)) : 200, bytes.length);
    exchange.getResponseBody().write(bytes);
    exchange.close();
  }

  /** The path and body of each change request, oldest first. */
  List<String> posted() {
    return List.copyOf(posted);
  }

  /** The credentials sent with the change requests. */
  List<String> authorized() {
    return List.copyOf(authorized);
  }

  int port() {
    return server.getAddress().getPort();
  }

  String url() {
    return "http://127.0.0.1:" + port();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
