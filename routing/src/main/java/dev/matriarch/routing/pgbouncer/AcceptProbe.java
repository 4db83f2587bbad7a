package dev.matriarch.routing.pgbouncer;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Finds out whether PgBouncer accepts new connections, without blocking. For one thread.
 *
 * <p>Without a free file descriptor, PgBouncer leaves new clients in the kernel's queue, while the
 * open console keeps answering. The probe is a connection that ends without sending anything.
 * PgBouncer closes it once it has accepted it, also at {@code max_client_conn}, and logs nothing.
 */
final class AcceptProbe implements AutoCloseable {
  private static final Duration ACCEPTED_WITHIN = Duration.ofSeconds(2);

  private final Path socket;
  private Optional<SocketChannel> pending = Optional.empty();
  private Duration sentAt = Duration.ZERO;
  private boolean isOverdue;

  AcceptProbe(Path socket) {
    this.socket = socket;
  }

  void look(Duration now) {
    try {
      if (pending.isEmpty() || pending.get().read(ByteBuffer.allocate(1)) != 0) {
        close();
        send(now);
      }
      isOverdue = now.minus(sentAt).compareTo(ACCEPTED_WITHIN) >= 0;
    } catch (IOException inconclusive) {
      close(); // for example, the socket file was removed, which does not affect TCP clients
    }
  }

  private void send(Duration now) throws IOException {
    var channel = SocketChannel.open(StandardProtocolFamily.UNIX);
    pending = Optional.of(channel);
    sentAt = now;
    channel.configureBlocking(false);
    if (!channel.connect(UnixDomainSocketAddress.of(socket))) {
      throw new IOException("not connected");
    }
    channel.shutdownOutput();
  }

  /** As of the last look. */
  boolean isOverdue() {
    return isOverdue;
  }

  @Override
  public void close() {
    try {
      if (pending.isPresent()) {
        pending.get().close();
      }
    } catch (IOException ignored) {
      // The descriptor is released nevertheless.
    }
    pending = Optional.empty();
    isOverdue = false;
  }
}
