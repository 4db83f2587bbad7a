package dev.matriarch.postgres.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.postgres.PgFixture;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UnixSocketTest {
  private static final Duration SHORT = Duration.ofMillis(50);

  @TempDir private Path directory;
  private Path path;
  private ServerSocketChannel server;

  @BeforeEach
  void listen() throws IOException {
    path = directory.resolve("socket");
    server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    server.bind(UnixDomainSocketAddress.of(path), 1);
  }

  @AfterEach
  void close() throws IOException {
    server.close();
  }

  @Test
  void moreThanItHoldsGoesBothWays() throws Exception {
    var sent = new byte[3_000_000];
    new Random(1).nextBytes(sent);
    try (var socket = UnixSocket.connect(path);
        var other = server.accept()) {
      socket.setSoTimeout(30_000);
      var received = new CompletableFuture<byte[]>();
      Thread.ofVirtual()
          .start(() -> {
            try {
              var bytes = Channels.newInputStream(other).readNBytes(sent.length);
              received.complete(bytes);
              Channels.newOutputStream(other).write(bytes);
            } catch (IOException e) {
              received.completeExceptionally(e);
            }
          });
      socket.getOutputStream().write(sent);
      assertThat(received.get(30, TimeUnit.SECONDS)).isEqualTo(sent);
      assertThat(socket.getInputStream().readNBytes(sent.length)).isEqualTo(sent);
    }
  }

  @Test
  void aReadWaitsUntilItsTimeout() throws Exception {
    try (var socket = UnixSocket.connect(path);
        var other = server.accept()) {
      socket.setSoTimeout(Math.toIntExact(SHORT.toMillis()));
      var began = System.nanoTime();
      assertThatThrownBy(() -> socket.getInputStream().read())
          .isInstanceOf(SocketTimeoutException.class);
      assertThat(System.nanoTime() - began).isGreaterThanOrEqualTo(SHORT.toNanos());

      other.write(ByteBuffer.wrap(new byte[] {-1}));
      assertThat(socket.getInputStream().read()).isEqualTo(255);
      other.shutdownOutput();
      assertThat(socket.getInputStream().read()).as("the end").isEqualTo(-1);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aBlockedReadEndsWhenAnotherThreadInterruptsOrCloses(boolean interrupt) throws Exception {
    var socket = UnixSocket.connect(path);
    try (var _ = server.accept()) {
      var ended = new CompletableFuture<Integer>();
      var reader =
          Thread.ofPlatform()
              .start(() -> {
                try {
                  ended.complete(socket.getInputStream().read());
                } catch (IOException e) {
                  ended.completeExceptionally(e);
                }
              });
      PgFixture.eventually(() -> reader.getState() == Thread.State.RUNNABLE);
      if (interrupt) {
        reader.interrupt();
      } else {
        socket.close();
      }
      assertThatThrownBy(() -> ended.get(30, TimeUnit.SECONDS))
          .cause()
          .isInstanceOfAny(SocketException.class, ClosedChannelException.class);
      assertThat(socket.isClosed()).isTrue();
    } finally {
      socket.close();
    }
  }

  /** A frozen postmaster does not accept connections. */
  @Test
  void connectingFailsInsteadOfBlockingIfTheServerAcceptsNoConnections() throws Exception {
    var waiting = new ArrayList<UnixSocket>();
    try {
      assertThatThrownBy(
              () -> {
                for (var n = 0; n < 100; n++) {
                  waiting.add(UnixSocket.connect(path));
                }
              })
          .isInstanceOf(SocketException.class);
      assertThat(waiting).isNotEmpty();
    } finally {
      for (var socket : waiting) {
        socket.close();
      }
    }
  }
}
