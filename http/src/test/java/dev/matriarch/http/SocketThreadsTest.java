package dev.matriarch.http;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousServerSocketChannel;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SocketThreadsTest {
  /** Aims a close at the moment between the poll and the dispatch of its events. */
  @Test
  void aConnectionIsAcceptedWhileAnotherThreadClosesOneWithAnEvent() throws Exception {
    var group = RestServer.socketThreads();
    var host = InetAddress.getLoopbackAddress();
    try (var listener =
        AsynchronousServerSocketChannel.open(group).bind(new InetSocketAddress(host, 0))) {
      var port = ((InetSocketAddress) listener.getLocalAddress()).getPort();
      for (var round = 0; round < 2000; round++) {
        try (var first = new Socket(host, port)) {
          var closing = listener.accept().get(10, SECONDS);
          var isHeld = new CompletableFuture<Boolean>();
          var release = new CompletableFuture<Boolean>();
          var holder = new ClientSocket.Result<Integer>();
          var _ =
              holder.thenRun(() -> {
                isHeld.complete(true);
                release.join();
              });
          closing.read(ByteBuffer.allocate(1), null, holder);
          first.getOutputStream().write(0);
          isHeld.get(10, SECONDS);

          var _ = closing.read(ByteBuffer.allocate(1));
          var accepted = listener.accept();
          first.getOutputStream().write(0);
          try (var second = new Socket(host, port)) {
            first.setSoLinger(true, 0);
            second.setSoLinger(true, 0);
            release.complete(true);
            for (var spin = 0; spin < round % 500; spin++) {
              Thread.onSpinWait();
            }
            closing.close();
            assertThat(accepted).as("round %d", round).succeedsWithin(Duration.ofSeconds(10));
            accepted.get().close();
          }
        }
      }
    } finally {
      group.shutdownNow();
    }
  }
}
