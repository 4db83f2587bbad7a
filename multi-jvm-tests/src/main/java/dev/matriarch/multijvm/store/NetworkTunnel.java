package dev.matriarch.multijvm.store;

import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.os.Sockets;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Forwards a loopback port to a host in a network namespace. */
public final class NetworkTunnel implements AutoCloseable {
  private final Place to;
  private final Sockets inside;
  private final ServerSocket listener;
  private final List<Socket> open = new CopyOnWriteArrayList<>();

  /**
   * Opens the tunnel.
   *
   * @param to the host whose REST port is the destination
   * @param from the network namespace from which it connects
   */
  public NetworkTunnel(Place to, String from) {
    this.to = to;
    inside = new Sockets(from);
    try {
      listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Thread.ofVirtual().start(this::accept);
  }

  /** The local port on 127.0.0.1. */
  public int port() {
    return listener.getLocalPort();
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        var near = listener.accept();
        open.add(near);
        var far = inside.createSocket(to.host(), to.restPort());
        open.add(far);
        Thread.ofVirtual().start(() -> pass(near, far));
        Thread.ofVirtual().start(() -> pass(far, near));
      } catch (IOException e) {
        // The tunnel was closed or the destination is down; the client will time out.
      }
    }
  }

  private static void pass(Socket from, Socket to) {
    try (from;
        to) {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException e) {
      // One side has closed the connection.
    }
  }

  @Override
  public void close() {
    try {
      listener.close();
      for (var socket : open) {
        socket.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
