package dev.matriarch.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.config.pem.ClientTls;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SettingsRequest;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** What a client without a login sees of secrets, and what happens when it writes that back. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class GuardedApiTest {
  private static final String LDAP = "host all all all ldap ldapbindpasswd=XX";
  private static final Map<String, Object> CONFIG =
      Map.of(
          "postgresql", Map.of("pg_hba", List.of(LDAP), "parameters", Map.of("app.token", "XX")));
  private static final RestApiSettings.Login ADMIN = new RestApiSettings.Login("admin", "word");
  private final ActorTestKit kit = LiveServer.newKit("");
  private final HttpClient http = HttpClient.newHttpClient();
  private final List<SettingsRequest> proposed = new CopyOnWriteArrayList<>();
  private final RestServer server;
  private final URI address;
  private volatile boolean requiresTls;

  GuardedApiTest() throws IOException {
    var at = new Endpoint("127.0.0.1", LiveServer.freePort());
    var settings =
        new RestApiSettings(
            at,
            at,
            Optional.of(ADMIN),
            RestApiSettings.Allowlist.ANYWHERE,
            Optional.empty(),
            Map.of(),
            RestApiSettings.ServerTokens.ORIGINAL,
            true,
            ClientTls.DEFAULT);
    var view = Views.replica().config(CONFIG).trouble("could not use password=XX").view();
    var sources =
        LiveServer.sources(
            () -> Optional.of(view),
            request -> {
              proposed.add((SettingsRequest) request);
              return CompletableFuture.completedFuture(
                  new OperatorAnswer(OperatorAnswer.Result.DONE, "{}"));
            });
    server =
        RestServer.start(
            kit.system(),
            () -> new RestPort(settings, Optional.empty(), Optional.empty(), requiresTls),
            sources);
    address = URI.create("http://" + at.format());
  }

  @BeforeEach
  void reset() {
    proposed.clear();
    requiresTls = false;
  }

  @AfterAll
  void stop() {
    server.close();
    http.shutdownNow();
    kit.shutdownTestKit();
  }

  private String get(String path) throws Exception {
    try (var lines =
        http.send(
                HttpRequest.newBuilder(URI.create(address + path)).build(),
                HttpResponse.BodyHandlers.ofLines())
            .body()) {
      return path.equals("/events")
          ? lines.filter(it -> it.startsWith("data: {")).findFirst().orElseThrow()
          : lines.collect(Collectors.joining("\n"));
    }
  }

  private String asAdmin(String method, String path, String body) throws Exception {
    return http.send(
            HttpRequest.newBuilder(address.resolve(path))
                .header("Authorization", BasicAuth.header(ADMIN))
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build(),
            HttpResponse.BodyHandlers.ofString())
        .body();
  }

  @Test
  void secretsNeedALogin() throws Exception {
    for (var path :
        List.of(
            "/config",
            "/compatible/config",
            "/events",
            "/patroni",
            "/cluster",
            "/metrics",
            "/replica")) {
      assertThat(get(path)).as(path).contains("(hidden)").doesNotContain("XX");
    }
    assertThat(asAdmin("GET", "/config", "")).contains(LDAP);
  }

  @Test
  void anEventShowsItsRequesterOnlyToALoginAndNoSecretToAnyone() throws Exception {
    asAdmin("PATCH", "/config?reason=ticket+7%0Apassword=XX", "{\"ttl\": 21, \"note\": \"XX\"}");
    asAdmin("POST", "/doctor", "");
    asAdmin("POST", "/unknown", "");
    assertThat(asAdmin("GET", "/event-log", ""))
        .contains("\"user\": \"admin\"", "ttl=21", "ticket 7 password=(hidden)")
        .doesNotContain("XX", "/doctor", "/unknown");
    assertThat(get("/event-log"))
        .contains("PATCH /config on db2 was accepted", "\"requesters_hidden\": true")
        .contains("A request to change the configuration was accepted on db2")
        .doesNotContain("admin", "127.0.0.1", "ttl", "ticket");
    requiresTls = true;
    asAdmin("POST", "/reload", "");
    assertThat(asAdmin("GET", "/event-log?limit=1", ""))
        .contains("POST /reload on db2 was refused")
        .doesNotContain("127.0.0.1", "PATCH");
    assertThat(get("/event-log?limit=-1")).startsWith("limit must be");
  }

  @Test
  void writingBackWhatWasShownKeepsTheSecrets() throws Exception {
    var shown = SettingsChange.JSON.readTree(get("/config?format=versioned"));
    var edited = shown.path("settings").toString().replace("[", "[\"local all all peer\",");
    asAdmin("PUT", "/config?expected=" + shown.path("settings_version").asText(), edited);
    asAdmin("PATCH", "/config", edited);
    assertThat(proposed)
        .hasSize(2)
        .allSatisfy(it -> {
          assertThat(it.json()).isEqualTo(edited.replace("(hidden)", "XX"));
          assertThat(it.expected()).contains(SettingsChange.version(CONFIG));
        });
  }

  @Test
  void aChangedLineNeedsItsSecretAgain() throws Exception {
    assertThat(asAdmin("PUT", "/config", get("/config").replace("host ", "hostssl ")))
        .contains("postgresql.pg_hba has a changed value", "nothing was changed");
    assertThat(proposed).isEmpty();
  }

  @Test
  void tlsCannotBeRequiredWithoutCertificates() throws Exception {
    assertThat(asAdmin("PATCH", "/config", "{\"security\": {\"restapi_tls\": true}}"))
        .contains("apply-tls");
    assertThat(proposed).isEmpty();
  }

  @Test
  void whereTlsIsRequiredPlainHttpServesOnlyTheStatus() throws Exception {
    assertThat(get("/events")).contains("pg_hba");
    requiresTls = true;
    for (var path : List.of("/config", "//config/x", "/compatible//config")) {
      assertThat(get(path)).startsWith("this request requires TLS");
    }
    assertThat(asAdmin("PATCH", "/config", "{\"ttl\": 20}"))
        .startsWith("this request requires TLS");
    assertThat(get("/events")).contains("db1").doesNotContain("pg_hba", "settings_version");
  }
}
