package dev.matriarch.app.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class AgentClientTest {
  @Test
  void theOnlyAgentIsAskedAgainAfterATimeout() throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    var asked = new AtomicBoolean();
    server.createContext(
        "/history",
        exchange -> {
          if (asked.getAndSet(true)) {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write("[[1]]".getBytes(StandardCharsets.UTF_8));
            exchange.close();
          }
        });
    server.start();
    var address = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    try (var agents = new AgentClient(List.of(address))) {
      assertThat(agents.history()).hasSize(1);
    } finally {
      server.stop(0);
    }
  }
}
