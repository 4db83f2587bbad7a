package dev.matriarch.app.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import dev.matriarch.actors.certificate.CertificateStore;
import dev.matriarch.actors.port.AgentPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLSocket;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The limits of the agent port, on Pekko's real transport. The peer has none. */
@Tag("operations")
final class AgentPortTest {
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final int LIMIT = 64;
  private static final byte TLS_HANDSHAKE = 22;
  private static final String MEMBER = "127.0.0.1";

  @TempDir private Path folder = Path.of("");
  private Authority ca = new Authority(folder, "ca", "");
  private final List<ActorSystem> systems = new ArrayList<>();
  private final List<Socket> sockets = new ArrayList<>();

  @BeforeEach
  void createCa() throws Exception {
    ca = Authority.root(folder, "ca");
  }

  @AfterEach
  void stop() throws IOException {
    for (var socket : sockets) {
      socket.close();
    }
    systems.forEach(ActorSystem::terminate);
    systems.forEach(it -> it.getWhenTerminated().toCompletableFuture().join());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void silentConnectionsAreLimitedAndAMemberAtTheirAddressStillConnects(boolean tls)
      throws Exception {
    var agent = start(tls, Optional.of(Duration.ofHours(1)));
    for (var i = 0; i < 500; i++) {
      connect(agent, MEMBER);
    }

    // The first ones may have come before the member's address was known.
    for (var socket : sockets.subList(200, 500 - LIMIT)) {
      assertClosed(socket);
    }
    assertReaches(start(tls, Optional.empty()), agent);
  }

  @Test
  void unfinishedHandshakesFromManyAddressesDisplaceNoMember() throws Exception {
    var agent = start(true, Optional.of(Duration.ofHours(1)));
    assertReaches(start(true, Optional.empty()), agent);
    connect(agent, MEMBER).getOutputStream().write(TLS_HANDSHAKE);
    for (var i = 1; i <= 3 * LIMIT; i++) {
      connect(agent, "127.0.1." + i).getOutputStream().write(TLS_HANDSHAKE);
    }

    for (var socket : sockets.subList(1, LIMIT)) {
      assertClosed(socket);
    }
    assertOpen(sockets.getFirst());
    assertReaches(start(true, Optional.empty()), agent);
  }

  @Test
  void onlyConnectionsThatHaveNotAuthenticatedTimeOut() throws Exception {
    var agent = start(true, Optional.of(Duration.ofSeconds(10)));
    var factory = tls("peer").credentials().context(_ -> false).getSocketFactory();
    var before = connect(agent, MEMBER);
    before.getOutputStream().write(TLS_HANDSHAKE);
    var member = (SSLSocket) factory.createSocket(connect(agent, MEMBER), MEMBER, 1, true);
    member.startHandshake();
    var after = connect(agent, MEMBER);
    after.getOutputStream().write(TLS_HANDSHAKE);

    for (var socket : List.of(before, after, connect(agent, MEMBER))) {
      assertClosed(socket);
    }
    assertOpen(member);
  }

  private AgentTls tls(String name) throws Exception {
    var files = ca.member(name);
    return new AgentTls(
        () -> files,
        ((Credentials.Usable) Credentials.read(files)).credentials(),
        new CertificateStore(folder.resolve(name + ".state")));
  }

  private ActorSystem start(boolean usesTls, Optional<Duration> timeout) throws Exception {
    var values =
        Map.of(
            "transport",
            usesTls ? "tls-tcp" : "tcp",
            "canonical.hostname",
            MEMBER,
            "canonical.port",
            "0");
    var config =
        ConfigFactory.parseMap(values)
            .atPath("pekko.remote.artery")
            .withFallback(ConfigFactory.load());
    var port = timeout.map(it -> new AgentPort(List.of(MEMBER), it));
    var setup = ActorSystemSetup.create(BootstrapSetup.create(config));
    setup = port.map(setup::and).orElse(setup);
    if (usesTls) {
      var tls = tls("db" + systems.size()).setup();
      setup = setup.and(port.map(it -> it.observing(tls)).orElse(tls));
    }
    systems.add(ActorSystem.create("matriarch", setup));
    return systems.getLast();
  }

  private static Address address(ActorSystem system) {
    return ((ExtendedActorSystem) system).provider().getDefaultAddress();
  }

  private Socket connect(ActorSystem agent, String from) throws IOException {
    var port = address(agent).getPort().orElseThrow();
    sockets.add(new Socket(MEMBER, port, InetAddress.ofLiteral(from), 0));
    return sockets.getLast();
  }

  private static void assertReaches(ActorSystem peer, ActorSystem agent) {
    ActorRef found =
        peer.actorSelection(address(agent) + "/user")
            .resolveOne(PATIENCE)
            .toCompletableFuture()
            .join();
    assertThat(found.path().address()).isEqualTo(address(agent));
  }

  private static void assertClosed(Socket socket) throws IOException {
    socket.setSoTimeout(Math.toIntExact(PATIENCE.toMillis()));
    try {
      assertThat(socket.getInputStream().read()).isNegative();
    } catch (SocketException e) {
      assertThat(e).hasMessageContaining("reset");
    }
  }

  private static void assertOpen(Socket socket) throws IOException {
    socket.setSoTimeout(1);
    assertThatThrownBy(() -> socket.getInputStream().read())
        .isInstanceOf(SocketTimeoutException.class);
  }
}
