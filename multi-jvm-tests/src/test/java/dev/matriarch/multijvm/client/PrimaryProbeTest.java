package dev.matriarch.multijvm.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.matriarch.multijvm.cluster.Place;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class PrimaryProbeTest {
  private final AtomicInteger status = new AtomicInteger(200);
  private final Set<InetSocketAddress> clients = new HashSet<>();

  @Test
  void theProbeReusesItsConnectionAndReconnectsWhenThatEnds() throws IOException {
    var first = start(0);
    var port = first.getAddress().getPort();
    try (var question = new PrimaryProbe(new Place("127.0.0.1", 0, port, 0, Optional.empty()))) {
      assertThat(question.ask()).isTrue();
      status.set(503);
      assertThat(question.ask()).isFalse();
      assertThat(clients).hasSize(1);
      first.stop(0);
      assertThat(question.ask()).as("of nobody").isFalse();
      status.set(200);
      var second = start(port);
      assertThat(question.ask()).isTrue();
      second.stop(0);
      var third = start(port);
      assertThat(question.ask()).as("of one that followed unnoticed").isTrue();
      third.stop(0);
    }
  }

  private HttpServer start(int port) throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    var server = HttpServer.create(address, 0);
    server.createContext(
        "/primary",
        exchange -> {
          clients.add(exchange.getRemoteAddress());
          var body = "{\"role\": \"any\"}".getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(status.get(), body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    server.start();
    warmUp(server);
    return server;
  }

  /**
   * For its first answer the JDK's server loads classes and locale data, which on a busy host takes
   * longer than the question waits.
   */
  private static void warmUp(HttpServer server) throws IOException {
    server.createContext("/ready", exchange -> exchange.sendResponseHeaders(204, -1));
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.getAddress().getPort())) {
      var request = "GET /ready HTTP/1.1\r\nHost: test\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
      assertThat(socket.getInputStream().readAllBytes()).asString().startsWith("HTTP/1.1 204");
    }
  }
}
