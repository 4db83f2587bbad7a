package dev.matriarch.persistence.etcd;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** Stands between an agent and a member of etcd, and breaks what passes. */
final class Relay implements AutoCloseable {
  private final URI member;
  private final ServerSocket door;
  private final List<Line> lines = new CopyOnWriteArrayList<>();
  private volatile boolean losesAnswers;
  private volatile Duration latency = Duration.ZERO;

  /** A connection with its two ends. */
  private static final class Line {
    final Socket near;
    final Socket far;
    volatile boolean dead;

    Line(Socket near, Socket far) {
      this.near = near;
      this.far = far;
    }
  }

  Relay(URI member) throws IOException {
    this(member, EtcdServers.host());
  }

  Relay(URI member, String host) throws IOException {
    this.member = member;
    door = new ServerSocket(0, 50, InetAddress.getByName(host));
    Thread.ofVirtual().start(this::accept);
  }

  URI address() {
    return URI.create("http://%s:%d".formatted(EtcdServers.host(), door.getLocalPort()));
  }

  /** Questions arrive from now on, and the connection ends instead of an answer. */
  void loseAnswers(boolean lost) {
    losesAnswers = lost;
  }

  /** Nothing passes any more on the connections that there are, and neither end is told. */
  void killLines() {
    lines.forEach(it -> it.dead = true);
  }

  /** Delays every response from now on, like an etcd with a slow disk. */
  void delayAnswers(Duration delay) {
    latency = delay;
  }

  private void accept() {
    while (!door.isClosed()) {
      try {
        var near = door.accept();
        var line = new Line(near, new Socket(member.getHost(), member.getPort()));
        lines.add(line);
        Thread.ofVirtual().start(() -> pass(line, line.near, line.far, false));
        Thread.ofVirtual().start(() -> pass(line, line.far, line.near, true));
      } catch (IOException e) {
        // The door is closed, or the member is down: who waits hears nothing.
      }
    }
  }

  private void pass(Line line, Socket from, Socket to, boolean answers) {
    try (InputStream in = from.getInputStream();
        OutputStream out = to.getOutputStream()) {
      var part = new byte[8192];
      for (var length = in.read(part); length >= 0; length = in.read(part)) {
        if (answers && losesAnswers) {
          return;
        }
        if (answers && latency.isPositive()) {
          new CompletableFuture<>()
              .completeOnTimeout(true, latency.toMillis(), TimeUnit.MILLISECONDS)
              .join();
        }
        if (!line.dead) {
          out.write(part, 0, length);
        }
      }
    } catch (IOException e) {
      // One of them has ended it.
    }
  }

  @Override
  public void close() {
    try {
      door.close();
      for (var line : lines) {
        line.near.close();
        line.far.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
