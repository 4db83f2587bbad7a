package dev.matriarch.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A real HAProxy, whose checks decide where its connections go. */
@EnabledIf("isInstalled")
@Tag("clients")
class HaproxyTest {
  private static final Path HAPROXY = Path.of("/usr/sbin/haproxy");
  private static final Path SHIPPED = Path.of("../deploy/src/main/dist/haproxy/haproxy.cfg");
  private static final Set<String> TOTALS = Set.of("FRONTEND", "BACKEND");
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @TempDir private Path folder;

  static boolean isInstalled() {
    return Files.isExecutable(HAPROXY);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "option httpchk OPTIONS /%s",
        "option httpchk HEAD /%s",
        "option httpchk GET /%s",
        "option httpchk\n  http-check send meth OPTIONS uri /%s ver HTTP/1.1 hdr Host check",
        "option httpchk\n  http-check send meth OPTIONS uri /%s ver HTTP/1.1",
      })
  void checksFollowTheRoles(String check) throws Exception {
    try (var first = LiveServer.start(Views.leader().view());
        var second = LiveServer.start(Views.replica().view())) {
      var process = start(check, first, second);
      try {
        awaitStates(process, "first=UP second=DOWN", "first=DOWN second=UP");
        first.show(Views.replica().view());
        second.show(Views.leader().view());
        awaitStates(process, "first=DOWN second=UP", "first=UP second=DOWN");
      } finally {
        process.destroyForcibly().waitFor();
      }
    }
  }

  @Test
  void aNodeWhoseLeaseRanOutIsTakenOut() throws Exception {
    try (var first = LiveServer.start(Views.leader().view());
        var second = LiveServer.start(Views.leader().holdsLease(false).view())) {
      var process = start("option httpchk OPTIONS /%s", first, second);
      try {
        awaitStates(process, "first=UP second=DOWN", "first=DOWN second=DOWN");
      } finally {
        process.destroyForcibly().waitFor();
      }
    }
  }

  /** More clients than the 100 that PostgreSQL takes by default, and a replica that is cut off. */
  @Test
  void theShippedConfigurationLetsAllClientsInAndSendsReadersWhereWalArrives() throws Exception {
    try (var first = LiveServer.start(Views.leader().view());
        var second = LiveServer.start(Views.replica().view());
        var third = LiveServer.start(Views.replica().replicationState("").view());
        var postgres = new GreetingServer()) {
      var door = LiveServer.freePort();
      var process =
          startShipped(
              door,
              List.of(postgres, postgres, postgres),
              List.of(first.port(), second.port(), third.port()));
      try {
        awaitStates(process, "node1=UP node2=DOWN node3=DOWN", "node1=DOWN node2=UP node3=DOWN");
        assertThat(greeted(door, 150)).isEqualTo(150);
      } finally {
        process.destroyForcibly().waitFor();
      }
    }
  }

  @Test
  void sessionsSurviveAnOutageOfThreeSecondsAndEndWhenAnotherMemberIsPrimary() throws Exception {
    try (var first = LiveServer.start(Views.leader().view());
        var second = LiveServer.start(Views.replica().view());
        var network = new CheckRelay(first.port());
        var postgres = new GreetingServer()) {
      var door = LiveServer.freePort();
      var process =
          startShipped(
              door,
              List.of(postgres, postgres, postgres),
              List.of(network.port(), second.port(), LiveServer.freePort()));
      try {
        awaitPrimaries(process, "node1=UP node2=DOWN node3=DOWN");
        try (var session = session(door)) {
          network.cut();
          assertThat(endsWithin(session, Duration.ofSeconds(3))).isFalse();
          network.restore();
          awaitPrimaries(process, "node1=UP node2=DOWN node3=DOWN");
          assertThat(endsWithin(session, Duration.ofMillis(100))).isFalse();

          network.cut();
          awaitPrimaries(process, "node1=NOLB node2=DOWN node3=DOWN");
          second.show(Views.leader().view());
          assertThat(endsWithin(session, Duration.ofSeconds(2))).isTrue();
        }
      } finally {
        process.destroyForcibly().waitFor();
      }
    }
  }

  @Test
  void aPrimaryThatMayBeReplacedKeepsItsSessionsButGetsNoNewOnes() throws Exception {
    var leader = Views.leader().sync("quorum").view();
    var renewed = leader.withLeaseUntil(Views.NOW.plusMillis(4900));
    var cutOff = leader.withLeaseUntil(Views.NOW.plusSeconds(2));
    try (var first = LiveServer.start(renewed);
        var second = LiveServer.start(Views.replica().view());
        var old = new GreetingServer();
        var promoted = new GreetingServer()) {
      var door = LiveServer.freePort();
      var process =
          startShipped(
              door,
              List.of(old, promoted, old),
              List.of(first.port(), second.port(), LiveServer.freePort()));
      try {
        awaitPrimaries(process, "node1=UP node2=DOWN node3=DOWN");
        try (var session = session(door)) {
          first.show(cutOff);
          awaitPrimaries(process, "node1=NOLB node2=DOWN node3=DOWN");
          assertThat(greeted(door, 1)).isZero();
          assertThat(endsWithin(session, Duration.ofSeconds(1))).isFalse();

          second.show(renewed);
          assertThat(endsWithin(session, Duration.ofSeconds(2))).isTrue();
          awaitPrimaries(process, "node1=DOWN node2=UP node3=DOWN");
          assertThat(greeted(door, 10)).isEqualTo(10);
          assertThat(old.clients).hasSize(1);
        }
      } finally {
        process.destroyForcibly().waitFor();
      }
    }
  }

  /** The shipped configuration, with these servers and REST ports for its three members. */
  private Process startShipped(int door, List<GreetingServer> servers, List<Integer> agents)
      throws IOException {
    var statistics = "    stats socket %s\n".formatted(folder.resolve("stats"));
    var config =
        Files.readString(SHIPPED)
            .replace("\nglobal\n", "\nglobal\n" + statistics)
            .replace("7000", "" + LiveServer.freePort())
            .replace("*:5000", "127.0.0.1:" + door)
            .replace("*:5001", "127.0.0.1:" + LiveServer.freePort());
    for (var i = 0; i < agents.size(); i++) {
      var example = "10.0.0.%d:5432".formatted(i + 1);
      config =
          config
              .replace(example + " check port 8008", example + " check port " + agents.get(i))
              .replace(example, "127.0.0.1:" + servers.get(i).port());
    }
    assertThat(config).as("no example address is left").doesNotContain("10.0.0.");
    return start(config);
  }

  /** A connection that has reached a server. */
  private static Socket session(int door) throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), door);
    socket.setSoTimeout(5000);
    assertThat(socket.getInputStream().read()).isEqualTo('N');
    return socket;
  }

  private static boolean endsWithin(Socket session, Duration time) throws IOException {
    session.setSoTimeout(Math.toIntExact(time.toMillis()));
    try {
      return session.getInputStream().read() < 0;
    } catch (SocketTimeoutException open) {
      return false;
    } catch (SocketException reset) {
      return true;
    }
  }

  /** Opens the given number of connections at once, and counts those that reach the server. */
  private static int greeted(int port, int clients) throws IOException {
    var open = new ArrayList<Socket>();
    try {
      for (var i = 0; i < clients; i++) {
        open.add(new Socket(InetAddress.getLoopbackAddress(), port));
      }
      var greeted = 0;
      for (var client : open) {
        client.setSoTimeout(5000);
        greeted += client.getInputStream().read() < 0 ? 0 : 1;
      }
      return greeted;
    } finally {
      for (var client : open) {
        client.close();
      }
    }
  }

  /** Sends one byte to each client, and keeps the connection open. */
  private static final class GreetingServer implements AutoCloseable {
    private final ServerSocket server = new ServerSocket(0, 256, InetAddress.getLoopbackAddress());
    private final List<Socket> clients = new CopyOnWriteArrayList<>();

    GreetingServer() throws IOException {
      Thread.ofVirtual().start(this::greet);
    }

    int port() {
      return server.getLocalPort();
    }

    private void greet() {
      try {
        while (true) {
          var client = server.accept();
          clients.add(client);
          client.getOutputStream().write('N');
        }
      } catch (IOException closed) {
        // The test is over.
      }
    }

    @Override
    public void close() throws IOException {
      server.close();
      for (var client : clients) {
        client.close();
      }
    }
  }

  private Process start(String check, LiveServer first, LiveServer second) throws IOException {
    return start(
        """
        global
          stats socket %s mode 600
        defaults
          mode tcp
          timeout connect 2s
          timeout client 2s
          timeout server 2s
          timeout check 2s
        backend primary
          %s
          http-check expect status 200
          default-server inter 100 fastinter 100 downinter 100 fall 1 rise 1
          server first 127.0.0.1:1 check port %d
          server second 127.0.0.1:1 check port %d
        backend replicas
          %s
          http-check expect status 200
          default-server inter 100 fastinter 100 downinter 100 fall 1 rise 1
          server first 127.0.0.1:1 check port %d
          server second 127.0.0.1:1 check port %d
        """
            .formatted(
                folder.resolve("stats"),
                check.formatted("primary"),
                first.port(),
                second.port(),
                check.formatted("replica"),
                first.port(),
                second.port()));
  }

  private Process start(String text) throws IOException {
    var config = folder.resolve("haproxy.cfg");
    Files.writeString(config, text);
    return new ProcessBuilder(HAPROXY.toString(), "-db", "-f", config.toString())
        .redirectErrorStream(true)
        .redirectOutput(folder.resolve("haproxy.log").toFile())
        .start();
  }

  /** Waits until both HAProxy backends report these server states. */
  private void awaitStates(Process process, String primary, String replicas) throws Exception {
    await(
        process,
        "primary: %s; replicas: %s".formatted(primary, replicas),
        () -> "primary: %s; replicas: %s".formatted(states("primary"), states("replicas")));
  }

  private void awaitPrimaries(Process process, String expected) throws Exception {
    await(process, expected, () -> states("primary"));
  }

  private void await(Process process, String expected, Callable<String> look) throws Exception {
    var deadline = System.nanoTime() + TIMEOUT.toNanos();
    var seen = "";
    while (!seen.equals(expected)) {
      // waitFor() also serves as the polling interval.
      assertThat(process.waitFor(50, TimeUnit.MILLISECONDS)).as(this::log).isFalse();
      seen = look.call();
      assertThat(System.nanoTime())
          .as(() -> "expected " + expected + "\n" + log())
          .isLessThan(deadline);
    }
  }

  private String states(String backend) throws IOException {
    return statistics()
        .lines()
        .map(line -> line.split(",", -1))
        .filter(field -> field[0].equals(backend) && !TOTALS.contains(field[1]))
        .map(field -> field[1] + "=" + field[17])
        .collect(Collectors.joining(" "));
  }

  private String statistics() throws IOException {
    var address = UnixDomainSocketAddress.of(folder.resolve("stats"));
    try (var channel = SocketChannel.open(address)) {
      channel.write(ByteBuffer.wrap("show stat\n".getBytes(StandardCharsets.UTF_8)));
      var in = Channels.newInputStream(channel);
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (SocketException _) {
      // Not there yet.
      return "";
    }
  }

  private String log() {
    try {
      return Files.readString(folder.resolve("haproxy.log"));
    } catch (IOException e) {
      return e.toString();
    }
  }
}
