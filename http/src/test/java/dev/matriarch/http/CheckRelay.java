package dev.matriarch.http;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;

/**
 * Forwards health checks to a REST port, and can be made unreachable. The kernel then drops
 * connection requests without an answer, as a cut network does, because the listen queue is full.
 */
final class CheckRelay implements AutoCloseable {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private final ServerSocket server = new ServerSocket(0, 1, LOOPBACK);
  private final List<Socket> queued = new ArrayList<>();
  private final int target;
  private volatile boolean reachable;
  private Thread acceptor;

  CheckRelay(int target) throws IOException {
    this.target = target;
    server.setSoTimeout(10);
    acceptor = startAcceptor();
  }

  int port() {
    return server.getLocalPort();
  }

  void cut() throws IOException, InterruptedException {
    reachable = false;
    acceptor.join();
    try {
      while (true) {
        var filler = new Socket();
        queued.add(filler);
        filler.connect(server.getLocalSocketAddress(), 20);
      }
    } catch (SocketTimeoutException full) {
      // From now on no connection is established.
    }
  }

  void restore() throws IOException {
    closeQueued();
    acceptor = startAcceptor();
  }

  private Thread startAcceptor() {
    reachable = true;
    return Thread.ofVirtual().start(this::accept);
  }

  private void accept() {
    while (reachable) {
      try {
        var client = server.accept();
        Thread.ofVirtual().start(() -> relay(client));
      } catch (IOException timeoutOrClosed) {
        // The loop's condition decides.
      }
    }
  }

  private void relay(Socket client) {
    try (client;
        var agent = new Socket(LOOPBACK, target)) {
      var request = new byte[1024];
      agent.getOutputStream().write(request, 0, Math.max(0, client.getInputStream().read(request)));
      agent.getInputStream().transferTo(client.getOutputStream());
    } catch (IOException checkEnded) {
      // HAProxy resets the connection as soon as it has the status.
    }
  }

  private void closeQueued() throws IOException {
    for (var filler : queued) {
      filler.close();
    }
    queued.clear();
  }

  @Override
  public void close() throws IOException {
    reachable = false;
    closeQueued();
    server.close();
  }
}
