package dev.matriarch.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.config.pem.ClientTls;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.settings.RestApiSettings.Allowlist;
import dev.matriarch.config.settings.RestApiSettings.ServerTokens;
import dev.matriarch.config.yaml.Limits;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.PgState;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends raw bytes to the server, like health checkers with minimal HTTP support. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RestServerTest {
  private static final Pattern LENGTH = Pattern.compile("(?i)content-length: (\\d+)");

  private LiveServer server;

  @BeforeAll
  void start() throws Exception {
    // The server must not load Java's trust store, so an invalid one does no harm.
    System.setProperty("javax.net.ssl.trustStore", "pom.xml");
    try {
      server = LiveServer.start(Views.leader().view());
    } finally {
      System.clearProperty("javax.net.ssl.trustStore");
    }
  }

  @AfterAll
  void stop() {
    server.close();
  }

  @BeforeEach
  void showTheLeader() {
    server.show(Views.leader().view());
  }

  @ParameterizedTest
  @CsvSource({
    "OPTIONS /primary, 200",
    "OPTIONS /replica, 503",
    "OPTIONS /, 200",
    "OPTIONS *, 503",
    "OPTIONS /metrics, 503",
    "HEAD /primary, 200",
    "HEAD /patroni, 503",
    "HEAD /liveness, 200",
    "GET /liveness, 200",
    "GET /readiness, 200"
  })
  void aProbeOfHttp10WithoutHostGetsAStatusLineAndNoBody(String request, int status)
      throws Exception {
    var answer = server.exchange(request + " HTTP/1.0\r\n\r\n");
    assertThat(answer).startsWith("HTTP/1.").contains(" " + status + " ");
    assertThat(answer.substring(answer.indexOf("\r\n\r\n"))).isEqualTo("\r\n\r\n");
  }

  @ParameterizedTest
  @CsvSource({"db1:8008", "fe80::1", "[fe80::1%eth0]:8008", "a b", "a:99999", "''"})
  void neitherAnEmptyLineBeforeARequestNorItsHostMatters(String host) throws Exception {
    var request = "\r\nGET /history HTTP/1.1\r\nHost: " + host + "\r\n";

    assertThat(server.exchange(request + "\r\n" + request + "Connection: close\r\n\r\n"))
        .matches("(?s)HTTP/1.1 200 .*HTTP/1.1 200 .*");
  }

  @ParameterizedTest
  @CsvSource({
    "/primary, 200",
    "/, 200",
    "/replica, 503",
    "/nonsense, 503",
    "/patroni, 200",
    "//patroni, 200",
    "/cluster, 200",
    "/history, 200",
    "/config, 200",
    "/primary?tag_a=b|c^, 200",
    "/primary?lag=%zz, 400"
  })
  void aGetOfHttp10AnswersAndCloses(String path, int status) throws Exception {
    var answer = server.exchange("GET " + path + " HTTP/1.0\r\n\r\n");
    assertThat(answer).startsWith("HTTP/1.").contains(" " + status + " ");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "Host: \r\n",
        "Host: 127.0.0.1\r\n",
        "Host: pg_node_1:8008\r\n",
        "Host: patroni\r\nUser-Agent: ((((\r\nAccept: nonsense\r\nCookie: \u00e9=\r\n",
      })
  void aRequestOfHttp11NeedsNoDecentHeaders(String headers) throws Exception {
    var answer =
        server.exchange("GET /primary HTTP/1.1\r\n" + headers + "Connection: close\r\n\r\n");
    assertThat(answer).startsWith("HTTP/1.1 200 OK\r\n").contains("\"role\": \"primary\"");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "OPTIONS /primary?drain=true HTTP/1.0\r\ncontent-length: 0",
        "OPTIONS /replica?replication_state=streaming HTTP/1.0",
        "HEAD /replica HTTP/1.0",
        "GET / HTTP/1.0",
        "GET /patroni HTTP/1.0",
        "GET /cluster HTTP/1.0",
        "GET /metrics HTTP/1.0",
        "GET /replica?lag=1MB HTTP/1.1\r\nconnection: close",
        "GET /liveness HTTP/1.1\r\nUser-Agent: kube-probe\r\nConnection: close\r\nAccept: */*"
      })
  void aPlainCheckGetsTheResponseThatPekkoHttpWouldGive(String head) throws Exception {
    server.show(Views.replica().tags(Map.of("site", "Zürich password=XX")).view());
    var plain = head + "\r\n\r\n";
    var other = head + "\r\nX-Other: 1\r\n\r\n";
    assertThat(PlainCheck.parse(plain)).isPresent();
    assertThat(PlainCheck.parse(other)).isEmpty();

    assertThat(server.exchange(plain).replaceFirst("Date: .*\r\n", ""))
        .doesNotContain("XX")
        .isEqualTo(server.exchange(other).replaceFirst("Date: .*\r\n", ""));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET /config HTTP/1.0\r\n\r\n",
        "GET /config/primary HTTP/1.0\r\n\r\n",
        "GET /primary HTTP/1.0\r\n",
        "GET /primary HTTP/1.0\r\nConnection: keep-alive\r\n\r\n",
        "GET /primary HTTP/1.0\r\nAuthorization: Basic YTpi\r\n\r\n",
        "GET /primary HTTP/1.0\r\nContent-Length: 01\r\n\r\n",
        "OPTIONS /liveness HTTP/1.0\r\nX-Matriarch-TLS: ?\r\n\r\n"
      })
  void otherRequestsAreNoPlainChecks(String request) {
    assertThat(PlainCheck.parse(request)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"GET /patroni", "OPTIONS /primary", "HEAD /replica", "GET /liveness"})
  void aPlainCheckCanBeFollowedByAnyRequest(String request) throws Exception {
    var head = request + " HTTP/1.1\r\nHost: a\r\nX-Prometheus-Scrape-Timeout-Seconds: 10\r\n";
    assertThat(PlainCheck.parse(head + "\r\n")).isPresent();
    var responses = new ArrayList<String>();
    for (var other : List.of("", "X-Other: 1\r\n")) {
      try (var connection = server.connect()) {
        connection.send(head + other + "\r\n");
        var first = connection.head();
        connection.send("GET /config HTTP/1.0\r\n\r\n");
        responses.add((first + connection.rest()).replaceAll("Date: .*\r\n", ""));
      }
    }

    assertThat(responses.getFirst())
        .containsPattern("(?s).HTTP/1.1 200 ")
        .isEqualTo(responses.getLast());
  }

  @Test
  void aCheckThatArrivesInPiecesIsAnsweredAndDelaysNoOther() throws Exception {
    try (var slow = server.connect()) {
      slow.send("OPTIONS /pri");
      assertThat(server.exchange("OPTIONS /replica HTTP/1.0\r\n\r\n")).contains(" 503 ");
      slow.send("mary HTTP/1.0\r\n\r\n");
      assertThat(slow.rest()).contains(" 200 ");
    }
  }

  @Test
  void aResponseLargerThanTheSocketsBuffersArrivesWhole() throws Exception {
    server.show(Views.replica().tags(Map.of("long", "- ".repeat(3_000_000))).view());
    assertThat(server.exchange("GET /patroni HTTP/1.0\r\n\r\n").getBytes(StandardCharsets.UTF_8))
        .hasSizeGreaterThan(6_000_000)
        .endsWith('}');
  }

  @Test
  void aConnectionOfHttp11StaysOpenAcrossProbes() throws Exception {
    try (var connection = server.connect()) {
      connection.send("OPTIONS /primary HTTP/1.1\r\nHost: a\r\n\r\n");
      assertThat(connection.head()).startsWith("HTTP/1.1 200 ");
      connection.send("HEAD /replica HTTP/1.1\r\nHost: a\r\n\r\n");
      assertThat(connection.head()).startsWith("HTTP/1.1 503 ");
      server.show(Views.replica().view());
      connection.send("GET /replica HTTP/1.1\r\nHost: a\r\n\r\n");
      var head = connection.head();
      assertThat(head).startsWith("HTTP/1.1 200 ");
      var length = LENGTH.matcher(head);
      assertThat(length.find()).isTrue();
      assertThat(connection.body(Integer.parseInt(length.group(1))))
          .startsWith("{\"state\": \"running\"")
          .endsWith("}");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "/patroni, application/json",
    "/nonsense, application/json",
    "/cluster, application/json",
    "/metrics, text/plain",
    "/failsafe, text/html"
  })
  void theContentTypeIsBare(String path, String type) throws Exception {
    assertThat(server.exchange("GET " + path + " HTTP/1.0\r\n\r\n"))
        .contains("\r\nContent-Type: " + type + "\r\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"POST /failsafe", "PUT /history", "DELETE /x"})
  void callsThatChangeSomethingAreNotImplemented(String request) throws Exception {
    var body = "{\"ttl\": 5}";
    assertThat(
            server.exchange(
                "%s HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
                    .formatted(request, body.length(), body)))
        .startsWith("HTTP/1.1 501 ");
  }

  @Test
  void anUnknownMethodIsNotImplemented() throws Exception {
    assertThat(server.exchange("BREW /pot HTTP/1.0\r\n\r\n")).contains(" 501 ");
  }

  @Test
  void anAnswerFollowsTheViewAtOnce() throws Exception {
    server.show(Views.replica().state(PgState.STOPPED).view());
    assertThat(server.exchange("GET /health HTTP/1.0\r\n\r\n")).contains(" 503 ");
    server.show(Views.replica().view());
    assertThat(server.exchange("GET /health HTTP/1.0\r\n\r\n")).contains(" 200 ");
  }

  @Test
  void aBodyBeyondTheLimitIsRefused() throws Exception {
    var body = "x".repeat(Limits.REQUEST_BYTES + 1);
    var head = "PATCH /config HTTP/1.0\r\nContent-Length: %d\r\n\r\n".formatted(body.length());

    assertThat(server.exchange(head + body)).contains(" 400 ", "exceeds the limit of 64 kB");
  }

  @Test
  void extraHeadersComeWithEveryBodyAndReservedOnesAreLeftOut() throws Exception {
    var extra =
        Map.of(
            "Access-Control-Allow-Origin", "*", "content-TYPE", "text/evil", "X-A", "a\r\nevil: b");
    try (var other = LiveServer.start(Views.leader().view(), ServerTokens.PRODUCT_ONLY, extra)) {
      assertThat(other.exchange("GET /patroni HTTP/1.0\r\n\r\n"))
          .contains("\r\nAccess-Control-Allow-Origin: *\r\n")
          .contains("\r\nServer: Patroni\r\n")
          .doesNotContain("evil");
      assertThat(other.exchange("GET /primary HTTP/1.0\r\n\r\n"))
          .contains("\r\nAccess-Control-Allow-Origin: *\r\n")
          .doesNotContain("evil");
      assertThat(other.exchange("POST /reload HTTP/1.0\r\n\r\n"))
          .contains("\r\nAccess-Control-Allow-Origin: *\r\n");
      assertThat(other.exchange("OPTIONS /primary HTTP/1.0\r\n\r\n"))
          .doesNotContain("Access-Control");
    }
  }

  @Test
  void theServerHeaderFollowsServerTokens() throws Exception {
    assertThat(server.exchange("GET / HTTP/1.0\r\n\r\n"))
        .containsPattern("\r\nServer: Pekko-HTTP/1\\.\\S+ Java/25\\S*\r\n");
    try (var minimal = LiveServer.start(Views.leader().view(), ServerTokens.MINIMAL, Map.of())) {
      assertThat(minimal.exchange("GET / HTTP/1.0\r\n\r\n"))
          .contains("\r\nServer: Patroni/0.1.0\r\n");
    }
  }

  @Test
  void anAddressInUseIsRefusedWithTheKeyToChange() {
    var kit = LiveServer.newKit("");
    try {
      var settings = LiveServer.settings(server.port(), ServerTokens.ORIGINAL, Map.of());
      var sources = LiveServer.sources(new AtomicReference<>(Optional.empty()));
      assertThatThrownBy(() ->
              RestServer.start(
                  kit.system(), () -> new RestPort(settings, Optional.empty()), sources))
          .isInstanceOf(BindException.class)
          .hasMessageContaining("restapi.listen")
          .hasMessageContaining("127.0.0.1:" + server.port())
          .hasMessageContaining("in use");
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  void aStoppedServerFreesItsPort() throws Exception {
    int port;
    try (var other = LiveServer.start(Views.leader().view())) {
      port = other.port();
      assertThat(other.exchange("GET /primary HTTP/1.0\r\n\r\n")).contains(" 200 ");
    }
    try (var socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      assertThat(socket.isBound()).isTrue();
    }
  }

  @Test
  void stoppingEndsOpenConnections() throws Exception {
    var other = LiveServer.start(Views.leader().view());
    try (var connection = other.connect()) {
      connection.send("OPTIONS /primary HTTP/1.1\r\nHost: a\r\n\r\n");
      assertThat(connection.head()).startsWith("HTTP/1.1 200 ");
      other.close();
      assertThat(connection.ends()).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "GET /pri"})
  void aSilentConnectionIsEnded(String begun) throws Exception {
    var quick = "matriarch.rest.pekko.http.server.idle-timeout = 300ms";
    try (var other = LiveServer.start(Views.leader().view(), quick);
        var connection = other.connect()) {
      connection.send(begun);
      // A reset or an orderly end; a time-out of the read would be another exception.
      assertThatThrownBy(
              () -> {
                assertThat(connection.rest()).isEmpty();
                throw new SocketException("ended");
              })
          .isInstanceOf(SocketException.class);
    }
  }

  @Test
  void aClientThatLeaksConnectionsBlocksNoOtherClient() throws Exception {
    var few = "matriarch.rest.pekko.http.server.max-connections = 4";
    var leaked = new ArrayDeque<LiveServer.Connection>();
    try (var other = LiveServer.start(Views.leader().view(), few);
        var kept = other.connect()) {
      for (var i = 0; i < 12; i++) {
        leaked.add(other.connect());
        kept.send("OPTIONS /primary HTTP/1.1\r\nHost: a\r\n\r\n");
        assertThat(kept.head()).as("who asks keeps the connection").startsWith("HTTP/1.1 200 ");
        assertThat(other.exchange("OPTIONS /primary HTTP/1.0\r\n\r\n")).contains(" 200 ");
      }
      assertThat(leaked.getFirst().ends()).as("the oldest is ended").isTrue();
      leaked.getLast().send("OPTIONS /primary HTTP/1.0\r\n\r\n");
      assertThat(leaked.getLast().head()).as("the newest is served").contains(" 200 ");
    } finally {
      for (var connection : leaked) {
        connection.close();
      }
    }
  }

  /** Half of them have begun a request that does not end. */
  @Tag("timing")
  @Test
  void aThousandSilentConnectionsDelayNoHealthCheck() throws Exception {
    var silent = new ArrayDeque<LiveServer.Connection>();
    try {
      var slowest = 0L;
      for (var i = 0; i < 1000; i++) {
        var connection = server.connect();
        silent.add(connection);
        if (i % 2 == 0) {
          connection.send("POST /switchover HTTP/1.1\r\nContent-Le");
        }
        if (i % 50 == 49) {
          var asked = System.nanoTime();
          assertThat(server.exchange("OPTIONS /primary HTTP/1.0\r\n\r\n")).contains(" 200 ");
          slowest = Math.max(slowest, System.nanoTime() - asked);
        }
      }
      assertThat(Duration.ofNanos(slowest)).isLessThan(Duration.ofSeconds(1));
    } finally {
      for (var connection : silent) {
        connection.close();
      }
    }
  }

  @Test
  void ordersWhoseBodiesDoNotComeTakeNoMoreMemoryAndDelayNoHealthCheck() throws Exception {
    var slow = new ArrayDeque<LiveServer.Connection>();
    try {
      for (var i = 0; i < 40; i++) {
        slow.add(server.connect());
        slow.getLast().send("POST /reload HTTP/1.1\r\nHost: a\r\nContent-Length: 60000\r\n\r\n{");
      }
      // The connections are served concurrently, so any of them may be the first beyond the limit.
      try (var readers = Executors.newVirtualThreadPerTaskExecutor()) {
        var first = new ExecutorCompletionService<String>(readers);
        for (var connection : slow) {
          var _ = first.submit(connection::head);
        }
        assertThat(first.take().get()).startsWith("HTTP/1.1 503 ");
        assertThat(server.exchange("OPTIONS /primary HTTP/1.0\r\n\r\n")).contains(" 200 ");
        readers.shutdownNow();
      }
    } finally {
      for (var connection : slow) {
        connection.close();
      }
    }
  }

  @Test
  void aHandlerThatFailsAnswers500AndTheNextCallIsServed() throws Exception {
    server.show(Views.replica().tags(Map.of("unwritable", new Object())).view());
    assertThat(server.exchange("GET /patroni HTTP/1.0\r\n\r\n")).contains(" 500 ");
    assertThat(server.exchange("GET /replica HTTP/1.0\r\n\r\n")).contains(" 500 ");
    assertThat(server.exchange("OPTIONS /replica HTTP/1.0\r\n\r\n")).contains(" 200 ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"*", "0.0.0.0", "::"})
  void aWildcardListensForBothFamilies(String wildcard) throws Exception {
    var kit = LiveServer.newKit("");
    try {
      var port = LiveServer.freePort();
      var settings =
          new RestApiSettings(
              new Endpoint(wildcard, port),
              new Endpoint("10.0.0.1", port),
              Optional.empty(),
              Allowlist.ANYWHERE,
              Optional.empty(),
              Map.of(),
              ServerTokens.ORIGINAL,
              true,
              ClientTls.DEFAULT);
      var sources = LiveServer.sources(new AtomicReference<>(Optional.empty()));
      var started =
          RestServer.start(kit.system(), () -> new RestPort(settings, Optional.empty()), sources);
      for (var loopback : loopbacks()) {
        try (var connection = new LiveServer.Connection(new Socket(loopback, port))) {
          connection.send("OPTIONS /primary HTTP/1.0\r\n\r\n");
          assertThat(connection.head()).as(loopback.toString()).contains(" 503 ");
        }
      }
      started.close();
    } finally {
      kit.shutdownTestKit();
    }
  }

  private static List<InetAddress> loopbacks() throws SocketException {
    return NetworkInterface.networkInterfaces()
        .flatMap(NetworkInterface::inetAddresses)
        .filter(InetAddress::isLoopbackAddress)
        .toList();
  }
}
