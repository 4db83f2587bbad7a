package dev.matriarch.http;

import static dev.matriarch.protocol.status.pooler.PoolerReport.State.OPEN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.status.NodeView;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Where the shipped files route sessions, and when they close them. */
@Tag("clients")
class ShippedHaproxyTest {
  private static final String HAPROXY = System.getProperty("tests.haproxy", "/usr/sbin/haproxy");
  private static final String SHIPPED = "../deploy/src/main/dist/haproxy/";
  private static final int DIRECT = 5000;
  private static final int REPLICAS = 5001;
  private static final int POOLED = 5002;
  private static final int READ = 5003;
  private static final Map<Integer, String> SECTIONS =
      Map.of(DIRECT, "primary", REPLICAS, "replicas", POOLED, "pgbouncer", READ, "read");
  private static final Duration FOREVER = Duration.ofHours(1);

  private static final byte[] QUERY = {0};
  private static final byte[] CANCEL = HexFormat.of().parseHex("0000001004d2162e0000000100000002");

  /** Shorter than the keepalives take, so only a check can close a session within it. */
  private static final Duration SOON = Duration.ofSeconds(9);

  /** Longer than the checks need to close a session on ports 5000 and 5002. */
  private static final Duration SETTLING = Duration.ofSeconds(4);

  private static final List<LiveServer> AGENTS = new ArrayList<>();

  private final List<ExampleMember> members = new ArrayList<>();
  private final List<Session> sessions = new ArrayList<>();
  private final List<Socket> sockets = new ArrayList<>();
  @TempDir private Path folder;
  private PrivateNetwork network;
  private Process haproxy;

  private record Session(int port, int member, Socket socket) {
    /** Waits for the end as a client does that has sent nothing. */
    boolean endsWithin(Duration time) throws IOException {
      socket.setSoTimeout(Math.toIntExact(time.toMillis()));
      try {
        return socket.getInputStream().read() < 0;
      } catch (SocketTimeoutException open) {
        return false;
      } catch (SocketException reset) {
        return true;
      }
    }
  }

  @BeforeAll
  static void startAgents() throws Exception {
    while (AGENTS.size() < 3) {
      AGENTS.add(LiveServer.start(standby().view()));
    }
  }

  @AfterAll
  static void stopAgents() {
    AGENTS.forEach(LiveServer::close);
    AGENTS.clear();
  }

  @BeforeEach
  void start() throws Exception {
    network = new PrivateNetwork();
    for (var agent : AGENTS) {
      agent.show(members.isEmpty() ? primary() : standby().view());
      members.add(new ExampleMember(members.size() + 1, network, agent));
    }
    var file =
        Files.writeString(
            folder.resolve("haproxy.cfg"),
            Files.readString(Path.of(SHIPPED, "haproxy.cfg"))
                + Files.readString(Path.of(SHIPPED, "pgbouncer.cfg")));
    haproxy =
        network.start(
            new ProcessBuilder(
                    HAPROXY, "-W", "-db", "-S", "" + folder.resolve("master"), "-f", "" + file)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("haproxy.log").toFile()));
    openSessionsEverywhere();
  }

  private void openSessionsEverywhere() throws Exception {
    for (var port : List.of(DIRECT, REPLICAS, POOLED, READ)) {
      var expected = port == DIRECT ? "1" : port == POOLED ? "123" : "23";
      awaitRoute(port, expected);
      await("sessions of port " + port, expected, () -> open(port) < 0 ? "" : membersOf(port));
    }
  }

  @AfterEach
  void stop() throws IOException, InterruptedException {
    haproxy.descendants().forEach(ProcessHandle::destroyForcibly);
    haproxy.destroyForcibly().waitFor();
    for (var socket : sockets) {
      socket.close();
    }
    for (var member : members) {
      member.close();
    }
    network.close();
  }

  @Test
  void sessionsEndWithAStandbysHost() throws Exception {
    network.silence(FOREVER, member(2).host());

    assertThat(open(POOLED)).isIn(1, 3);
    assertThat(open(READ)).isEqualTo(3);
    assertEnded(2, POOLED, READ);
    assertThat(session(REPLICAS, 2).endsWithin(Duration.ofSeconds(30))).isTrue();
    assertOpen(1, DIRECT, POOLED);
    assertOpen(3, POOLED, READ, REPLICAS);
  }

  @Test
  void theDirectPortMovesWhenTheNewLeaderIsPromotedAndReadersStay() throws Exception {
    network.silence(FOREVER, member(1).host());
    member(2).show(renewed(Views.leader().role(PgRole.REPLICA)));
    member(3).show(standby().leaderless().replicationState("").contact(Duration.ZERO, true).view());

    assertEnded(1, POOLED);
    awaitRoute(DIRECT, "");
    assertOpen(1, DIRECT);
    assertThat(open(READ)).isIn(2, 3);

    member(2).show(primary());
    member(3).show(standby().view());
    assertEnded(1, DIRECT);
    awaitRoute(DIRECT, "2");
    awaitRoute(READ, "3");
    settle();
    assertOpen(2, POOLED, READ);
    assertOpen(3, POOLED, READ, REPLICAS);
  }

  @Test
  void noSessionEndsForAShortOutage() throws Exception {
    for (var member : members) {
      network.silence(Duration.ofMillis(1500), member.host());
      settle();
    }
    network.silence(Duration.ofSeconds(3), "10.0.0.1", "10.0.0.2", "10.0.0.3");
    settle();
    settle();
    assertAllOpen();
  }

  @Test
  void noSessionEndsWhileAnAgentRestartsOrAMemberIsInMaintenance() throws Exception {
    member(1).stopAgent();
    awaitRoute(POOLED, "23");
    settle();
    member(1).startAgent();
    awaitRoute(DIRECT, "1");

    member(2).show(standby().maintenance(Views.DB2).tags(Map.of("noloadbalance", true)).view());
    awaitRoute(POOLED, "13");
    awaitRoute(READ, "3");
    awaitRoute(REPLICAS, "3");
    member(3).stopAgent();
    settle();
    assertThat(open(READ)).isEqualTo(3);
    member(3).startAgent();
    settle();
    assertAllOpen();
  }

  @Test
  void thePooledPortStaysOpenWhileAllAgentsAreDown() throws Exception {
    member(1).stopAgent();
    member(2).stopAgent();
    awaitRoute(POOLED, "3");
    member(3).stopAgent();

    awaitRoute(POOLED, "123");
    assertThat(open(POOLED)).isPositive();
  }

  @Test
  void aSecondHaproxyCannotShareThePortOfTheChecks() throws Exception {
    var text = Files.readString(Path.of(SHIPPED, "haproxy.cfg")).replace(":500", ":510");
    var file = Files.writeString(folder.resolve("second.cfg"), text);
    var second =
        network.start(
            new ProcessBuilder(HAPROXY, "-db", "-f", "" + file).redirectErrorStream(true));
    try {
      assertThat(second.waitFor(SOON)).as("the second HAProxy has ended").isTrue();
      assertThat(second.getInputStream())
          .asString(StandardCharsets.UTF_8)
          .contains("cannot bind socket", "127.0.0.1:7000");
    } finally {
      second.destroyForcibly();
    }
  }

  @Test
  void theDirectPortRefusesClientsWhileTwoMembersCountAsThePrimary() throws Exception {
    member(2).show(primary());
    awaitRoute(DIRECT, "12");

    assertThat(open(DIRECT)).isNegative();
  }

  @Test
  void sessionsEndOnAStandbyThatIsCutOffFromTheMembers() throws Exception {
    member(2).show(cutOff());

    assertEnded(2, POOLED, READ);
    awaitRoute(POOLED, "13");
    assertOpen(3, POOLED, READ);
  }

  @Test
  void readersOfAStandbyClusterLeaveAMemberThatIsCutOff() throws Exception {
    member(1).show(standby().view());
    awaitRoute(DIRECT, "");
    member(2).show(cutOff());

    assertEnded(2, READ);
    assertOpen(3, READ);
  }

  @Test
  void aPrimaryWithoutAQuorumKeepsItsSessionsUntilItIsReplaced() throws Exception {
    member(2).show(standby().replicationState("").view());
    member(3).show(standby().replicationState("").view());
    awaitRoute(READ, "1");
    assertThat(open(READ)).isEqualTo(1);
    member(2).show(standby().view());
    member(3).show(standby().view());

    member(1)
        .show(
            Views.leader()
                .sync("quorum")
                .poolers(OPEN)
                .view()
                .withLeaseUntil(Views.NOW.plusSeconds(2)));
    awaitRoute(DIRECT, "");
    awaitRoute(POOLED, "23");
    var waiting = send(DIRECT, QUERY);
    settle();
    assertOpen(1, DIRECT, POOLED, READ);

    member(2).show(primary());
    assertThat(waiting.getInputStream().read()).isEqualTo(2);
    assertEnded(1, DIRECT, POOLED, READ);
  }

  @Test
  void readsFallBackToThePrimaryAndItsSessionsStayWhenAStandbyReturns() throws Exception {
    network.silence(Duration.ofSeconds(8), member(2).host(), member(3).host());
    assertEnded(2, READ);
    assertEnded(3, READ);
    assertThat(open(READ)).isEqualTo(1);

    awaitRoute(READ, "23");
    settle();
    assertOpen(1, READ);
  }

  @Test
  void noSessionStaysInTheOldProcessAfterAReload() throws Exception {
    reload();

    for (var session : sessions) {
      assertEnded(session.member(), session.port());
    }
    assertThat(open(DIRECT)).isEqualTo(1);
  }

  @Test
  void newConnectionsWaitThroughASwitchoverAndARestartOfTheLeadersAgent() throws Exception {
    member(1).show(renewed(Views.leader().draining()));
    awaitRoute(DIRECT, "");
    var early = send(DIRECT, QUERY);
    settle();
    assertOpen(1, DIRECT);
    awaitRoute(READ, "23");
    member(1).show(standby().view());
    member(2).show(primary());
    assertThat(early.getInputStream().read()).isEqualTo(2);
    assertEnded(1, DIRECT);

    member(2).stopAgent();
    awaitRoute(DIRECT, "");
    var later = send(DIRECT, QUERY);
    settle();
    member(2).startAgent();
    assertThat(later.getInputStream().read()).isEqualTo(2);
  }

  @Test
  void neitherAnAbandonedConnectionNorACancelRequestIsDeliveredLater() throws Exception {
    member(1).show(renewed(Views.leader().draining()));
    awaitRoute(DIRECT, "");
    var abandoned = new ArrayList<Socket>();
    while (abandoned.size() < 50) {
      abandoned.add(send(DIRECT, QUERY));
    }
    var patient = send(DIRECT, QUERY);
    assertThat(new Session(DIRECT, 1, send(DIRECT, CANCEL)).endsWithin(SOON)).isTrue();
    settle();
    for (var socket : abandoned) {
      socket.close();
    }
    var before = member(1).postgresConnections();

    member(1).show(primary());
    assertThat(patient.getInputStream().read()).isEqualTo(1);
    settle();
    assertThat(member(1).postgresConnections()).isEqualTo(before + 1);
  }

  @Test
  void aCancelRequestArrivesAlthoughItsClientClosesAtOnce() throws Exception {
    settle();
    var before = member(1).postgresConnections();
    for (var i = 0; i < 20; i++) {
      send(DIRECT, CANCEL).close();
    }

    await("the cancel requests", before + 20, member(1)::postgresConnections);
  }

  @Test
  void aLateStandbyTakesNoReadersAndKeepsOnlyItsReports() throws Exception {
    member(2).show(standby().late(Duration.ofSeconds(61)).view());
    member(3).show(standby().late(Duration.ofSeconds(59)).view());

    assertEnded(2, READ);
    awaitRoute(READ, "3");
    awaitRoute(REPLICAS, "3");
    assertThat(session(REPLICAS, 2).endsWithin(SOON)).isFalse();
    assertOpen(2, POOLED);
    assertOpen(3, READ, REPLICAS);
  }

  @Test
  void thePrimaryTakesOnlyTwentyReaders() throws Exception {
    member(2).show(standby().late(FOREVER).view());
    member(3).show(standby().late(FOREVER).view());
    awaitRoute(READ, "1");
    for (var readers = 0; readers < 20; readers++) {
      assertThat(open(READ)).isEqualTo(1);
    }

    assertThat(open(READ)).isNegative();
    assertThat(open(DIRECT)).isEqualTo(1);
  }

  @Test
  void aHealthyServerGetsOnlyTheClientsConnectionsAndAllOfThem() throws Exception {
    settle();
    var before = member(1).postgresConnections();
    for (var i = 0; i < 150; i++) {
      assertThat(open(DIRECT)).isEqualTo(1);
    }
    settle();
    assertThat(member(1).postgresConnections()).isEqualTo(before + 150);
  }

  @Test
  void newSessionsFindTheRightMemberDuringAReload() throws Exception {
    reload();
    for (var afterward = 0; afterward < 20; afterward += hasReloaded() ? 1 : 0) {
      assertThat(open(READ)).isPositive();
      assertThat(open(DIRECT)).isEqualTo(1);
      assertThat(open(POOLED)).isPositive();
      for (var session : sessions) {
        session.socket().close();
      }
      sessions.clear();
    }
  }

  @Test
  void aSilentSessionHasWeeksLeftAndItsClientIsProbed() throws Exception {
    try (var master = SocketChannel.open(UnixDomainSocketAddress.of(folder.resolve("master")))) {
      master.write(StandardCharsets.UTF_8.encode("@1 show sess\n"));
      master.shutdownOutput();
      var all = new String(Channels.newInputStream(master).readAllBytes(), StandardCharsets.UTF_8);
      assertThat(all.lines().filter(it -> it.contains(" srv=node")))
          .hasSameSizeAs(sessions)
          .allMatch(it -> it.matches(".*=2[34]d.*") && !it.matches(".*=\\d+m.*"));
    }
    assertThat(
            network
                .run("ss", "-Htno", "state", "established", "sport >= :5000 and sport <= :5003")
                .lines())
        .hasSameSizeAs(sessions)
        .allMatch(it -> it.contains("timer:(keepalive,"));
  }

  /** A cancel request is a second connection, which must reach the member of the first. */
  @Test
  void theManualsLinesKeepAClientOnOneMemberWhileThatMemberCanServe() throws Exception {
    var manual = Files.readString(Path.of("../docs/production/haproxy.md"));
    var lines = manual.substring(manual.indexOf("balance hash")).split("```", -1)[0];
    var file = folder.resolve("haproxy.cfg");
    Files.writeString(
        file, Files.readString(file).replaceAll("balance \\w+", Matcher.quoteReplacement(lines)));
    reload();
    await("the old process", true, this::hasReloaded);
    awaitRoute(POOLED, "123");
    awaitRoute(READ, "23");
    awaitRoute(REPLICAS, "23");

    for (var port : List.of(POOLED, READ, REPLICAS)) {
      assertThat(List.of(open(port), open(port), open(port))).containsOnly(open(port));
    }
    var drained = open(READ);
    member(drained)
        .show(standby().maintenance(Views.DB2).tags(Map.of("noloadbalance", true)).view());
    awaitRoute(READ, drained == 2 ? "3" : "2");
    assertThat(open(READ)).isPositive().isNotEqualTo(drained);

    member(drained).show(standby().view());
    awaitRoute(POOLED, "123");
    var dead = open(POOLED);
    network.silence(FOREVER, member(dead).host());
    assertThat(open(POOLED)).isPositive().isNotEqualTo(dead);
  }

  private void reload() throws Exception {
    network.run("kill", "-USR2", "" + haproxy.pid());
  }

  private boolean hasReloaded() throws IOException {
    return Files.readString(log()).contains("Proxy read stopped");
  }

  private static Views standby() {
    return Views.replica().poolers(OPEN);
  }

  private static NodeView primary() {
    return renewed(Views.leader());
  }

  private static NodeView renewed(Views leader) {
    return leader.sync("quorum").poolers(OPEN).view().withLeaseUntil(Views.NOW.plusMillis(4900));
  }

  private static NodeView cutOff() {
    return standby().silent(Views.DB1).silent(Views.DB3).missingPrimary().view();
  }

  private ExampleMember member(int number) {
    return members.get(number - 1);
  }

  /** Opens a session, and returns the number of its member; negative if it is refused. */
  private int open(int port) throws Exception {
    var socket = send(port, QUERY);
    var member = -1;
    try {
      member = socket.getInputStream().read();
    } catch (SocketException reset) {
      // HAProxy has no server.
    }
    if (member < 0) {
      socket.close();
    } else {
      sessions.add(new Session(port, member, socket));
    }
    return member;
  }

  /** Does not wait for the answer. */
  private Socket send(int port, byte[] first) throws Exception {
    var socket = network.connect(port);
    sockets.add(socket);
    socket.setSoTimeout(Math.toIntExact(SOON.toMillis()));
    socket.getOutputStream().write(first);
    return socket;
  }

  private String membersOf(int port) {
    return sessions.stream()
        .filter(it -> it.port() == port)
        .map(it -> "" + it.member())
        .distinct()
        .sorted()
        .collect(Collectors.joining());
  }

  private Session session(int port, int member) {
    return sessions.stream()
        .filter(it -> it.port() == port && it.member() == member)
        .findFirst()
        .orElseThrow();
  }

  private void assertEnded(int member, int... ports) throws IOException {
    for (var port : ports) {
      assertThat(session(port, member).endsWithin(SOON)).as(about(port, member)).isTrue();
    }
  }

  private void assertOpen(int member, int... ports) throws IOException {
    for (var port : ports) {
      assertThat(session(port, member).endsWithin(Duration.ofMillis(1)))
          .as(about(port, member))
          .isFalse();
    }
  }

  private void assertAllOpen() throws IOException {
    for (var session : sessions) {
      assertOpen(session.member(), session.port());
    }
  }

  private String about(int port, int member) throws IOException {
    return "whether the session of port %d on member %d has ended%n%s"
        .formatted(port, member, Files.readString(log()).replace("%", "%%"));
  }

  private void settle() throws InterruptedException {
    assertThat(haproxy.waitFor(SETTLING)).as("HAProxy has ended").isFalse();
  }

  /** Waits until the port sends new sessions to the members with these numbers. */
  private void awaitRoute(int port, String expected) throws Exception {
    await(
        "the members of port " + port,
        expected,
        () -> {
          var active = up(port, "node");
          return active.isEmpty() ? up(port, "primary.node") : active;
        });
  }

  private String up(int port, String prefix) throws Exception {
    return statistics()
        .lines()
        .map(it -> it.split(",", -1))
        .filter(it -> it[0].equals(SECTIONS.get(port)) && it[1].startsWith(prefix))
        .filter(it -> it[17].startsWith("UP"))
        .map(it -> it[1].substring(prefix.length()))
        .collect(Collectors.joining());
  }

  private <T> void await(String what, T expected, Callable<T> look) throws Exception {
    var deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    for (var seen = look.call(); !seen.equals(expected); seen = look.call()) {
      // waitFor() also serves as the polling interval.
      if (haproxy.waitFor(Duration.ofMillis(50)) || System.nanoTime() > deadline) {
        assertThat(seen).as("%s%n%s", what, Files.readString(log())).isEqualTo(expected);
      }
    }
  }

  private String statistics() throws Exception {
    try (var socket = network.connect(7000)) {
      socket.getOutputStream().write("GET /;csv HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    } catch (ExecutionException notListeningYet) {
      return "";
    }
  }

  private Path log() {
    return folder.resolve("haproxy.log");
  }
}
