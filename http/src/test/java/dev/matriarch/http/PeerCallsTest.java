package dev.matriarch.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.sun.net.httpserver.HttpServer;
import dev.matriarch.actors.etcd.LeaderNote;
import dev.matriarch.config.settings.RestApiSettings.Login;
import dev.matriarch.http.exchange.TlsOffer;
import dev.matriarch.protocol.etcd.state.Continuity;
import dev.matriarch.protocol.etcd.state.PeerAnswer;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PeerCallsTest {
  /** As Patroni 3.0 answers; it calls a primary "master". */
  private static final String LEADER =
      """
      {"state": "running", "role": "master", "server_version": 150018,
       "xlog": {"location": 67109136}, "timeline": 2,
       "database_system_identifier": "7722151431769460183",
       "patroni": {"version": "3.0.2", "scope": "main"}}
      """;

  private static final String STANDBY =
      """
      {"state": "running", "role": "replica", "timeline": 2,
       "xlog": {"received_location": 67109136, "replayed_location": 67109000, "paused": false},
       "tags": {"nofailover": true, "failover_priority": 2}}
      """;

  private static PeerAnswer answer(String body) throws JsonProcessingException {
    return PeerCalls.answer(new JsonMapper().readTree(body));
  }

  @Test
  void aPrimaryIsKnownByEitherName() throws JsonProcessingException {
    assertThat(answer(LEADER).primary()).isTrue();
    assertThat(answer(LEADER.replace("master", "primary")).primary()).isTrue();
    assertThat(answer(LEADER.replace("running", "stopped")).primary()).isFalse();
    assertThat(answer(STANDBY).primary()).isFalse();
  }

  @Test
  void aStandbyHasWhatItReceivedAndItsTags() throws JsonProcessingException {
    var answer = answer(STANDBY);

    assertThat(answer.running()).isTrue();
    assertThat(answer.position()).contains(new Position(2, new Lsn(67_109_136)));
    assertThat(answer.tags().mayLead()).isFalse();
  }

  /** The member's other WAL positions may predate its fencing. */
  @Test
  void aFencedMemberIsRankedByItsMeasuredPosition() throws JsonProcessingException {
    var fenced =
        STANDBY.replace(
            "\"tags\"",
            "\"matriarch\": {\"fenced\": {\"timeline\": 2, \"location\": 67109200}}, \"tags\"");

    assertThat(answer(fenced).fenced()).isTrue();
    assertThat(answer(fenced).position()).contains(new Position(2, new Lsn(67_109_200)));
    assertThat(answer(STANDBY).fenced()).isFalse();
  }

  @Test
  void aMemberThatReportsNoWalHasNoPosition() throws JsonProcessingException {
    assertThat(answer("{\"state\": \"starting\"}").position()).isEmpty();
    assertThat(answer("[]").running()).isFalse();
  }

  /** For example, a member that cannot reach etcd. Patroni members do not report this. */
  @Test
  void aMemberThatReportsItCannotLeadBlocksNoCandidate() throws JsonProcessingException {
    var cutOff = STANDBY.replace("\"tags\"", "\"matriarch\": {\"could_lead\": false}, \"tags\"");

    assertThat(answer(cutOff).running()).isFalse();
    assertThat(answer(cutOff).position()).isPresent();
    assertThat(answer(cutOff.replace("false}", "true}")).running()).isTrue();
  }

  /**
   * Its required watchdog is missing. Matriarch sets the same field, but also reports {@code
   * could_lead}.
   */
  @Test
  void aPatroniMemberWithAFailedWatchdogBlocksNoCandidate() throws JsonProcessingException {
    var failed = STANDBY.replace("\"tags\"", "\"watchdog_failed\": true, \"tags\"");
    var ours = failed.replace("\"tags\"", "\"matriarch\": {\"could_lead\": true}, \"tags\"");

    assertThat(answer(failed).running()).isFalse();
    assertThat(answer(ours).running()).isTrue();
  }

  @Test
  void aMemberReportsWhetherItsDataHasCaughtUp() throws JsonProcessingException {
    var copy = STANDBY.replace("\"tags\"", "\"matriarch\": {\"caught_up\": false}, \"tags\"");

    assertThat(answer(STANDBY).continuity()).isEqualTo(Continuity.UNKNOWN);
    assertThat(answer(copy).continuity()).isEqualTo(Continuity.RECREATED);
    assertThat(answer(copy.replace("false}", "true}")).continuity())
        .isEqualTo(Continuity.CAUGHT_UP);
  }

  @Test
  void theSystemIdentifierIsReadIfPresent() throws JsonProcessingException {
    assertThat(answer(LEADER).systemIdentifier()).contains("7722151431769460183");
    assertThat(answer(STANDBY).systemIdentifier()).isEmpty();
  }

  @Test
  @Tag("timing")
  void theFailsafeRequestHasPatronisFormatAndItsAcceptanceIsRecognized() throws IOException {
    var seen = new CopyOnWriteArrayList<String>();
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/failsafe",
        exchange -> {
          var request =
              new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
          seen.add(
              exchange.getRequestMethod()
                  + exchange.getRequestHeaders().getFirst("Authorization")
                  + request);
          var accepts = seen.size() == 1;
          var body =
              (accepts ? "Accepted" : "Running as a leader").getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(accepts ? 200 : 500, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    server.start();
    var api = "http://127.0.0.1:%d/patroni".formatted(server.getAddress().getPort());
    var note =
        new LeaderNote(
            new NodeId("a"),
            Optional.of(new Endpoint("10.0.0.1", 5432)),
            "http://10.0.0.1:8008/patroni",
            Map.of("b", new Lsn(7)));
    try (var client = new ApiClient()) {
      var calls = new PeerCalls(client, () -> Optional.of(new Login("u", "p")));

      assertThat(calls.requestFailsafe(Map.of(new NodeId("b"), api), note))
          .containsOnly(new NodeId("b"));
      assertThat(calls.requestFailsafe(Map.of(new NodeId("b"), api), note)).isEmpty();
      assertThat(seen.getFirst())
          .isEqualTo(
              "POSTBasic dTpw{\"name\": \"a\", \"conn_url\": \"postgres://10.0.0.1:5432/postgres\","
                  + " \"api_url\": \"http://10.0.0.1:8008/patroni\", \"slots\": {\"b\": 7}}");
    } finally {
      server.stop(0);
    }
  }

  @Test
  @Tag("timing")
  void membersThatAnsweredAreAskedAgainAfterTheWaitForOneThatDidNot() throws IOException {
    var requests = new AtomicInteger();
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/patroni",
        exchange -> {
          var body =
              (requests.incrementAndGet() == 1 ? STANDBY : LEADER).getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    server.start();
    var port = server.getAddress().getPort();
    try (var client = new ApiClient()) {
      var answers =
          new PeerCalls(client)
              .ask(
                  Map.of(
                      new NodeId("there"),
                      "http://127.0.0.1:%d/patroni".formatted(port),
                      new NodeId("odd"),
                      "not an address"));

      assertThat(answers).containsOnlyKeys(new NodeId("there"));
      assertThat(answers.values()).allMatch(PeerAnswer::primary);
    } finally {
      server.stop(0);
    }
  }

  @Test
  void aMemberWhoseHostNameHasAnUnderscoreIsAskedByItsAddress() throws Exception {
    var resolved = new CopyOnWriteArrayList<String>();
    ApiClient.Resolver resolver =
        host -> {
          resolved.add(host);
          return InetAddress.getLoopbackAddress();
        };
    try (var server = LiveServer.start(Views.replica().view());
        var client = new ApiClient(Optional::empty, () -> TlsOffer.NONE, resolver)) {
      var member = new NodeId("db2");
      var api = "http://pg_1:%d/patroni".formatted(server.port());

      var calls = new PeerCalls(client);
      var apis = Map.of(member, api, new NodeId("without"), "");

      // A server's first answer may take longer than a call waits.
      var answered = IntStream.range(0, 20).anyMatch(_ -> calls.ask(apis).containsKey(member));

      assertThat(answered).isTrue();
      assertThat(resolved).containsOnly("pg_1");
    }
  }

  @Test
  void aMemberThatStaysSlowIsHeard() throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(CompletableFuture.delayedExecutor(2_200, TimeUnit.MILLISECONDS));
    server.createContext(
        "/patroni",
        exchange -> {
          var body = STANDBY.getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    server.start();
    var api = "http://127.0.0.1:%d/patroni".formatted(server.getAddress().getPort());
    try (var client = new ApiClient()) {
      var calls = new PeerCalls(client);
      var apis = Map.of(new NodeId("slow"), api);

      assertThat(IntStream.range(0, 15).anyMatch(_ -> !calls.ask(apis).isEmpty())).isTrue();
    } finally {
      server.stop(0);
    }
  }
}
