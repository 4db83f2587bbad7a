package dev.matriarch.multijvm.client;

import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/**
 * Polls {@code GET /primary} over a persistent connection, because each new one costs the agent
 * milliseconds of CPU time. Not thread-safe.
 */
public final class PrimaryProbe implements RoleWatch.Probe<Boolean> {
  /** An answer costs the agent 2 ms of CPU time. The writers poll more often. */
  private static final Duration PAUSE = Duration.ofMillis(48);

  private static final int TIMEOUT_MS = 1000;
  private static final String LENGTH = "content-length:";

  private final Place place;
  private final byte[] request;
  private Optional<Socket> open = Optional.empty();

  PrimaryProbe(Place place) {
    this.place = place;
    this.request =
        "GET /primary HTTP/1.1\r\nHost: %s\r\n\r\n"
            .formatted(place.rest())
            .getBytes(StandardCharsets.UTF_8);
  }

  /** Asks all agents of a cluster, twenty times a second. */
  public static RoleWatch<Boolean> watch(TestCluster cluster) {
    return new RoleWatch<>(cluster.nodes(), it -> new PrimaryProbe(it.place()), _ -> PAUSE);
  }

  /** Whether the node reports that it is the primary; false if it does not answer. */
  @Override
  public Boolean ask() {
    var kept = open.isPresent();
    try {
      return answer();
    } catch (SocketTimeoutException silent) {
      close();
      return false;
    } catch (IOException | NumberFormatException ended) {
      close();
      // Retry once: the connection may predate a restart of the agent.
      return kept && ask();
    }
  }

  private boolean answer() throws IOException {
    var socket = open.isPresent() ? open.get() : connect();
    socket.getOutputStream().write(request);
    return isYes(socket.getInputStream());
  }

  private Socket connect() throws IOException {
    var socket = place.sockets().createSocket();
    open = Optional.of(socket);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(TIMEOUT_MS);
    socket.connect(new InetSocketAddress(place.host(), place.restPort()), TIMEOUT_MS);
    return socket;
  }

  private static boolean isYes(InputStream answer) throws IOException {
    var buffered = new BufferedInputStream(answer);
    var status = line(buffered);
    var length = 0;
    for (var header = line(buffered); !header.isEmpty(); header = line(buffered)) {
      if (header.toLowerCase(Locale.ROOT).startsWith(LENGTH)) {
        length = Integer.parseInt(header.substring(LENGTH.length()).strip());
      }
    }
    // Requests are not pipelined, so the buffer holds at most the rest of this response.
    if (buffered.readNBytes(length).length < length) {
      throw new IOException("an answer is cut short");
    }
    return status.startsWith("HTTP/1.1 200 ");
  }

  private static String line(InputStream answer) throws IOException {
    var text = new StringBuilder();
    for (var next = answer.read(); next != '\n'; next = answer.read()) {
      if (next < 0) {
        throw new IOException("the connection has ended");
      }
      text.append((char) next);
    }
    return text.toString().strip();
  }

  @Override
  public void close() {
    var ending = open;
    open = Optional.empty();
    if (ending.isPresent()) {
      try {
        ending.get().close();
      } catch (IOException ended) {
        // The socket is discarded anyway.
      }
    }
  }
}
