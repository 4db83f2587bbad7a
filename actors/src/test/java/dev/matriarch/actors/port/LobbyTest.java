package dev.matriarch.actors.port;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;

final class LobbyTest {
  @Test
  void theAddressWithMostConnectionsLosesItsOldestAndIsServedLast() {
    var lobby = new Lobby<String>();
    var busy = InetAddress.ofLiteral("192.0.2.1");
    lobby.add("first", InetAddress.ofLiteral("192.0.2.2"));
    for (var i = 1; i < Lobby.CAPACITY; i++) {
      assertThat(lobby.add("busy " + i, busy)).isEmpty();
    }

    assertThat(lobby.add("busy again", busy)).contains("busy 1");
    assertThat(lobby.add("last", InetAddress.ofLiteral("192.0.2.3"))).contains("busy 2");
    assertThat(lobby.next(_ -> true)).contains("first");
    assertThat(lobby.next(it -> !it.equals("first"))).contains("last");
  }
}
