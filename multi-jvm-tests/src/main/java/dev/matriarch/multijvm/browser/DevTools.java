package dev.matriarch.multijvm.browser;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** The DevTools connection to one tab. It sends commands and collects the page's errors. */
final class DevTools implements WebSocket.Listener {
  private static final int PATIENCE_SECONDS = 30;
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Map<Integer, CompletableFuture<JsonNode>> asked = new ConcurrentHashMap<>();
  private final List<String> complaints = new CopyOnWriteArrayList<>();
  private final AtomicInteger last = new AtomicInteger();
  private final StringBuilder message = new StringBuilder();
  private final CompletableFuture<WebSocket> socket = new CompletableFuture<>();

  private DevTools() {}

  static DevTools connect(HttpClient http, URI address) {
    var tools = new DevTools();
    tools.socket.complete(http.newWebSocketBuilder().buildAsync(address, tools).join());
    return tools;
  }

  /**
   * The result of a command.
   *
   * @throws IllegalStateException if the browser refuses it
   */
  synchronized JsonNode call(String method, Map<String, ?> parameters) {
    var id = last.incrementAndGet();
    var answer = new CompletableFuture<JsonNode>();
    asked.put(id, answer);
    try {
      var text = JSON.writeValueAsString(Map.of("id", id, "method", method, "params", parameters));
      var _ = socket.join().sendText(text, true).join();
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(e);
    }
    var reply = answer.orTimeout(PATIENCE_SECONDS, TimeUnit.SECONDS).join();
    if (reply.has("error")) {
      throw new IllegalStateException(method + ": " + reply.path("error"));
    }
    return reply.path("result");
  }

  List<String> complaints() {
    return List.copyOf(complaints);
  }

  @Override
  public @Nullable CompletionStage<?> onText(WebSocket from, CharSequence data, boolean isLast) {
    message.append(data);
    if (isLast) {
      var whole = message.toString();
      message.setLength(0);
      take(whole);
    }
    from.request(1);
    return null;
  }

  private void take(String text) {
    try {
      var json = JSON.readTree(text);
      if (json.has("id")) {
        asked.getOrDefault(json.path("id").asInt(), new CompletableFuture<>()).complete(json);
        return;
      }
      var parameters = json.path("params");
      switch (json.path("method").asText()) {
        case "Runtime.exceptionThrown" -> complaints.add(parameters.toString());
        case "Runtime.consoleAPICalled" -> {
          if (parameters.path("type").asText().equals("error")) {
            complaints.add(parameters.path("args").toString());
          }
        }
        case "Log.entryAdded" -> {
          if (parameters.path("entry").path("level").asText().equals("error")) {
            complaints.add(parameters.path("entry").toString());
          }
        }
        default -> {} // of no interest here
      }
    } catch (JsonProcessingException e) {
      complaints.add("no JSON: " + text);
    }
  }
}
