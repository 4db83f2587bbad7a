package dev.matriarch.http;

import dev.matriarch.protocol.status.NodeView;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A member at its address in the shipped {@code haproxy.cfg}. Its REST API is real. The ports of
 * PostgreSQL and PgBouncer answer each byte with the member's number.
 */
final class ExampleMember implements AutoCloseable {
  private interface Conversation {
    void hold(Socket client) throws IOException;
  }

  private final int number;
  private final PrivateNetwork network;
  private final LiveServer agent;
  private final List<Closeable> sockets = new CopyOnWriteArrayList<>();
  private final AtomicInteger postgresConnections = new AtomicInteger();
  private ServerSocket restPort;

  ExampleMember(int number, PrivateNetwork network, LiveServer agent) throws Exception {
    this.number = number;
    this.network = network;
    this.agent = agent;
    serve(6432, this::answer);
    serve(
        5432,
        client -> {
          postgresConnections.incrementAndGet();
          answer(client);
        });
    restPort = serve(8008, this::relay);
  }

  String host() {
    return "10.0.0." + number;
  }

  void show(NodeView view) {
    agent.show(view);
  }

  void stopAgent() throws IOException {
    restPort.close();
  }

  void startAgent() throws Exception {
    restPort = serve(8008, this::relay);
  }

  int postgresConnections() {
    return postgresConnections.get();
  }

  private ServerSocket serve(int port, Conversation conversation) throws Exception {
    var server = network.listen(host(), port);
    sockets.add(server);
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          try {
            while (true) {
              var client = server.accept();
              Thread.ofPlatform().daemon().start(() -> hold(client, conversation));
            }
          } catch (IOException closed) {
            // The port refuses connections from now on.
          }
        });
    return server;
  }

  private void hold(Socket client, Conversation conversation) {
    sockets.add(client);
    try (client) {
      conversation.hold(client);
    } catch (IOException reset) {
      // HAProxy resets a check as soon as it has the result.
    } finally {
      sockets.remove(client);
    }
  }

  private void answer(Socket client) throws IOException {
    while (client.getInputStream().read() >= 0) {
      client.getOutputStream().write(number);
    }
  }

  private void relay(Socket client) throws IOException {
    try (var api = new Socket(InetAddress.getLoopbackAddress(), agent.port())) {
      var request = new byte[1024];
      api.getOutputStream().write(request, 0, Math.max(0, client.getInputStream().read(request)));
      api.getInputStream().transferTo(client.getOutputStream());
    }
  }

  @Override
  public void close() throws IOException {
    for (var socket : sockets) {
      socket.close();
    }
  }
}
