package dev.matriarch.routing.pgbouncer;

import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** Another address of a server, which can fall silent as a host without power does. */
final class HostLink implements AutoCloseable {
  private final Endpoint server;
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final AtomicInteger accepted = new AtomicInteger();
  private volatile CompletableFuture<Boolean> logins = CompletableFuture.completedFuture(true);
  private volatile boolean isSilent;

  HostLink(Endpoint server) throws IOException {
    this.server = server;
    Thread.startVirtualThread(this::accept);
  }

  Endpoint address() {
    return new Endpoint("127.0.0.1", listener.getLocalPort());
  }

  void fallSilent() {
    isSilent = true;
  }

  /** New connections wait until {@link #admitLogins}. */
  void holdLogins() {
    logins = new CompletableFuture<>();
  }

  void admitLogins() {
    logins.complete(true);
  }

  int connections() {
    return accepted.get();
  }

  private void accept() {
    try {
      while (true) {
        var near = listener.accept();
        sockets.add(near);
        accepted.incrementAndGet();
        logins.join();
        var far = new Socket(server.host(), server.port());
        sockets.add(far);
        Thread.startVirtualThread(() -> pass(near, far));
        Thread.startVirtualThread(() -> pass(far, near));
      }
    } catch (IOException _) {
      // The link is closed.
    }
  }

  private void pass(Socket from, Socket to) {
    var bytes = new byte[8192];
    try {
      var in = from.getInputStream();
      for (var length = in.read(bytes); length >= 0; length = in.read(bytes)) {
        if (!isSilent) {
          to.getOutputStream().write(bytes, 0, length);
        }
      }
      if (!isSilent) {
        to.close();
      }
    } catch (IOException _) {
      // One end has closed the connection.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    admitLogins();
    for (var socket : sockets) {
      socket.close();
    }
  }
}
