package dev.matriarch.postgres;

import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Keeps opening connections that send nothing and stay open, until the server stops listening. */
public final class Door implements AutoCloseable {
  private static final long EVERY_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final Endpoint server;
  private final CompletableFuture<Boolean> knocked = new CompletableFuture<>();
  private final List<Socket> clients = new ArrayList<>();
  private final CompletableFuture<Void> end;
  private volatile boolean closed;

  public Door(Endpoint server) {
    this.server = server;
    end = CompletableFuture.runAsync(this::knock);
  }

  public void awaitKnock() {
    knocked.join();
  }

  private void knock() {
    try {
      while (!closed) {
        clients.add(new Socket(server.host(), server.port()));
        knocked.complete(true);
        LockSupport.parkNanos(EVERY_NANOS);
      }
    } catch (IOException _) {
      // The server has stopped listening.
    }
  }

  @Override
  public void close() throws IOException {
    closed = true;
    end.join();
    for (var client : clients) {
      client.close();
    }
  }
}
