package dev.matriarch.multijvm.address;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static dev.matriarch.multijvm.cluster.VirtualIp.IPV4;
import static dev.matriarch.multijvm.cluster.VirtualIp.IPV6;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.VirtualIp;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.Sockets;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The keeper script in network namespaces, with the test in the agent's place. */
@Tag("clients")
class AddressKeeperTest {
  /** Well below the lifetime after which the kernel removes an address. */
  private static final Duration PROMPTLY = Duration.ofMillis(900);

  @TempDir private Path folder;
  private Network network;
  private VirtualIp ip;

  @BeforeAll
  static void requireNamespaces() {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
  }

  @BeforeEach
  void connect() {
    OsProcess.require(List.of("chmod", "755", folder.toString()));
    network = Network.of(1);
  }

  @AfterEach
  void end() {
    OsProcess.killAll(folder);
    network.close();
  }

  private void boot(String address) {
    ip = VirtualIp.byKeepers(network, folder, folder, address);
    ip.boot(1);
  }

  private void tell(String lines) {
    var address = ip.addresses().getFirst();
    Await.until("the keeper", TIMEOUT, () -> log().contains("ready"), this::log);
    // Opened in both directions, so that it does not block if the keeper has ended.
    OsProcess.require(
        List.of("sh", "-c", "echo \"$1\" 1<>\"$0\"", ip.pipe(1, address).toString(), lines));
  }

  private String log() {
    return ip.program(1, ip.addresses().getFirst()).log().tail(40);
  }

  private void take() {
    tell("keep");
    Await.until("the address", TIMEOUT, () -> ip.isOn(1), this::log);
  }

  private void awaitGone(Duration patience) {
    Await.until("the removal", patience, () -> !ip.isOn(1), this::log);
  }

  private static long uptimeMillis() {
    return Long.parseLong(
            UncheckedFiles.read(Path.of("/proc/uptime")).replaceAll("[.]| .*\\s*", ""))
        * 10;
  }

  private static String ip(String namespace, String arguments) {
    return OsProcess.require(List.of("ip -n %s %s".formatted(namespace, arguments).split(" ")));
  }

  private String host() {
    return network.place(1).namespace().orElseThrow();
  }

  @Test
  void prefersAnInterfaceWithACarrier() {
    ip(host(), "link add unplugged up type veth peer name other");
    ip(host(), "address add 10.77.0.140/25 dev unplugged");
    boot(IPV4);
    take();
    assertThat(ip(host(), "-o address show to " + IPV4)).contains("eth0");
  }

  @ParameterizedTest
  @ValueSource(strings = {IPV4, IPV6})
  void announcesTheAddressAndRemovesItAtTheDeadlineOnDropAndOnStop(String address) {
    boot(address);
    ip(
        network.clients(),
        "neighbor add %s dev eth0 lladdr 02:00:00:00:00:01 nud stale".formatted(address));
    take();
    var mac = ip(host(), "-brief link show eth0").split(" +", -1)[2];
    Await.until(
        "the announcement",
        TIMEOUT,
        () -> ip(network.clients(), "neighbor show " + address).contains(mac),
        this::log);

    var deadline = uptimeMillis() + 300;
    tell(
        "deadline %d\nnonsense\ndeadline 999999999999999\n%s".formatted(deadline, "x".repeat(300)));
    awaitGone(PROMPTLY.plusMillis(300));
    assertThat(uptimeMillis()).isGreaterThanOrEqualTo(deadline - 10);

    take();
    tell("drop");
    awaitGone(PROMPTLY);

    take();
    ip.program(1, address).signal("TERM");
    assertThat(ip.program(1, address).awaitExit(TIMEOUT)).isZero();
    assertThat(ip.holders(address)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {IPV4, IPV6})
  void resetsTheConnectionsToTheAddressOnDropButNotAtTheDeadline(String address)
      throws IOException {
    boot(address);
    take();
    try (var _ = serverThatNeverAnswers();
        var waiting = request(address);
        var other = request(network.place(1).host())) {
      tell("deadline " + uptimeMillis());
      awaitGone(TIMEOUT);
      take();
      assertIsOpen(waiting);

      tell("drop");
      awaitGone(TIMEOUT);
      waiting.setSoTimeout(Math.toIntExact(TIMEOUT.toMillis() / 6));
      assertThatThrownBy(() -> waiting.getInputStream().read()).hasMessage("Connection reset");
      assertIsOpen(other);

      take();
      request(address).close();
    }
  }

  /** The kernel completes its connections, as it does for a server that is stopping. */
  private ChildProcess serverThatNeverAnswers() {
    var script =
        "$s = IO::Socket::IP->new(LocalHost => '::', LocalPort => 5432, Listen => 9, V6Only => 0)"
            + " or die; warn 'listening'; sleep";
    var server =
        new Launch(List.of("perl", "-MIO::Socket::IP", "-e", script))
            .inside(Optional.of(host()))
            .start(folder.resolve("server.log"));
    Await.until("the server", TIMEOUT, () -> server.log().tail(1).contains("listening"));
    return server;
  }

  private Socket request(String address) throws IOException {
    var socket = new Sockets(network.clients()).createSocket(address, 5432);
    socket.getOutputStream().write(1);
    return socket;
  }

  private static void assertIsOpen(Socket socket) throws IOException {
    socket.setSoTimeout(50);
    assertThatThrownBy(() -> socket.getInputStream().read())
        .isInstanceOf(SocketTimeoutException.class);
  }

  @Test
  void obeysOnlyTheNewestLineAfterAFreeze() {
    boot(IPV4);
    tell("");
    ip.program(1, IPV4).signal("STOP");
    tell("keep\n".repeat(200) + "deadline " + uptimeMillis());
    ip.program(1, IPV4).signal("CONT");
    Await.holdsFor(Duration.ofMillis(500), () -> !log().contains("added"), this::log);
    take();
  }

  @ParameterizedTest
  @ValueSource(strings = {IPV4, IPV6})
  void removesWhatAKilledKeeperHasLeft(String address) {
    boot(address);
    take();
    ip.program(1, address).close();
    ip.start(1, address);
    Await.until(
        "the next keeper",
        TIMEOUT,
        () -> log().indexOf("ready") < log().lastIndexOf("ready"),
        this::log);
    assertThat(ip.holders(address)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "10.77.0.1, 78, already configured on eth0",
    "fd77::1, 78, already configured on eth0",
    "10.78.0.1, 69, not in the subnet",
    "fd78::1, 69, not in the subnet",
    "10.77.0.255, 64, not a valid",
    "10.77.1, 64, not a valid",
    "224.0.0.5, 64, not a valid",
    "fe80::5, 64, not a valid",
    "fd77:::5, 64, not a valid"
  })
  void refusesAnAddressThatItMustNotHold(String address, int status, String message) {
    boot(address);
    assertThat(ip.program(1, address).awaitExit(TIMEOUT)).isEqualTo(status);
    assertThat(log()).contains(message);
    assertThat(ip(host(), "address")).contains("10.77.0.1/24");
  }

  @Test
  void leavesAnAddressFromDhcpAlone() {
    ip(host(), "address add %s/32 dev eth0 valid_lft 600 preferred_lft 600".formatted(IPV4));
    boot(IPV4);
    assertThat(ip.program(1, IPV4).awaitExit(TIMEOUT)).isEqualTo(78);
    assertThat(ip.isOn(1)).isTrue();
  }
}
