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

/** Lets a client in this process reach a host of a network in which this process is not. */
public final class NetworkTunnel implements AutoCloseable {
  private final Place to;
  private final Sockets inside;
  private final ServerSocket listener;
  private final List<Socket> open = new CopyOnWriteArrayList<>();

  /**
   * Opens one.
   *
   * @param to whose REST port it leads to
   * @param from the network namespace that it goes through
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

  /** Of 127.0.0.1. */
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
        // Closed, or nobody listens there: the client waits in vain.
      }
    }
  }

  private static void pass(Socket from, Socket to) {
    try (from;
        to) {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException e) {
      // One of them has ended it.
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
