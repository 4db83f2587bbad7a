package dev.matriarch.app.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PortChecksTest {
  @Test
  void aDeadHostIsOneFindingAndASingleClosedPortIsNamed() throws IOException {
    try (var open = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var closed = new Socket()) {
      closed.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      var peers =
          List.of(
              peer("dead", Peer.Service.AGENT, closed.getLocalPort()),
              peer("alive", Peer.Service.AGENT, open.getLocalPort()),
              peer("dead", Peer.Service.REST, closed.getLocalPort()),
              peer("alive", Peer.Service.REST, closed.getLocalPort()));
      assertThat(PortChecks.outgoing(peers))
          .filteredOn(it -> it.status() == Finding.Status.ERROR)
          .satisfiesExactly(
              it -> assertThat(it.text()).contains("of dead", "its other ports fail too"),
              it -> assertThat(it.text()).contains("the REST port of alive"));
    }
  }

  private static Peer peer(String name, Peer.Service service, int port) {
    return new Peer(name, service, new Endpoint("127.0.0.1", port), Peer.State.RUNNING);
  }
}
