package dev.matriarch.app.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.sun.net.httpserver.HttpServer;
import com.typesafe.config.ConfigFactory;
import dev.matriarch.actors.certificate.CertificateStore;
import dev.matriarch.app.Matriarch;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Connection;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.configuration.AgentFile;
import dev.matriarch.app.tls.AgentTls;
import dev.matriarch.app.tls.Authority;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.config.source.TlsRequirementFile;
import dev.matriarch.http.ApiClient;
import dev.matriarch.http.RestServer;
import dev.matriarch.http.control.AuditEntry;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.protocol.certificate.CertificateFacts;
import dev.matriarch.protocol.certificate.CertificateLedger;
import dev.matriarch.protocol.certificate.Revocation;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** The REST port with the member's certificate, and the clients of the commands and agents. */
@Tag("operations")
final class RestSecurityTest {
  private static final String SECURE = "bootstrap: {dcs: {security: {restapi_tls: true}}}";
  private static final String NAMED = "subjectAltName=IP:127.0.0.1";
  private static final String LOGIN = "authentication: {username: admin, password: word}";
  private final Path folder;
  private final Authority ca;
  private final int port;
  private final URI address;
  private final AtomicInteger reloads = new AtomicInteger();
  private final ListAppender<ILoggingEvent> audit = new ListAppender<>();
  private final List<Runnable> cleanup = new ArrayList<>();

  private record Started(AgentTls tls, RestSecurity rest) {}

  RestSecurityTest(@TempDir Path folder) throws Exception {
    this.folder = folder;
    ca = Authority.root(folder, "ca");
    ca.member("db1", 90, NAMED);
    try (var free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    address = URI.create("http://127.0.0.1:" + port);
    var logger = (Logger) LoggerFactory.getLogger(AuditEntry.LOGGER);
    logger.setLevel(ch.qos.logback.classic.Level.INFO);
    logger.addAppender(audit);
    audit.start();
    cleanup.add(() -> logger.detachAppender(audit));
  }

  @AfterEach
  void stop() {
    cleanup.forEach(Runnable::run);
  }

  private Path member(String rest, String more) throws IOException {
    return Files.writeString(
        folder.resolve("db1.yml"),
        """
        scope: main
        name: db1
        cluster:
          data_dir: %1$s
          members: {db1: "127.0.0.1:7400"}
          tls: {certfile: %1$s/db1.crt, keyfile: %1$s/db1.key, cafile: %1$s/ca.crt}
        restapi: {listen: "127.0.0.1:%2$d", %3$s}
        %4$s
        """
            .formatted(folder, port, rest, more));
  }

  private Started start(Path path) throws IOException {
    var source = ConfigurationSource.of(Optional.of(path));
    var read = (AgentFile.Usable) AgentFile.read(source);
    var rest =
        new RestSecurity(
            new MemberFile(source, read.settings(), read.rest()), read.tls(), Optional::empty);
    var system =
        ActorSystem.create(
            "rest",
            ConfigFactory.parseMap(Map.of("pekko.actor.provider", "local"))
                .withFallback(ConfigFactory.load()));
    cleanup.add(system::terminate);
    cleanup.add(RestServer.start(() -> system, rest::port, RestTlsTest.agent(reloads))::close);
    return new Started(read.tls().orElseThrow(), rest);
  }

  private AgentClient client(Path file) {
    var client =
        TargetCluster.agents(
            new Connection(Optional.of(file), List.of()), Matriarch.commandLine().getCommandSpec());
    cleanup.add(client::close);
    return client;
  }

  private AgentClient remote(String ctl) throws IOException {
    return client(
        Files.writeString(
            folder.resolve("ctl.yml"),
            "restapi: {connect_address: '127.0.0.1:%d'}\nctl: {%s}".formatted(port, ctl)));
  }

  private AgentClient holderOf(String name) throws IOException {
    return remote("cacert: ca.crt, certfile: %1$s.crt, keyfile: %1$s.key".formatted(name));
  }

  private AgentClient operator(String name, String issuer) throws Exception {
    ca.openssl(
        ("req -x509 -config request.cnf -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj"
                + " /OU=operator/CN=%1$s -addext extendedKeyUsage=clientAuth -keyout %1$s.key -out"
                + " %1$s.crt -CA %2$s.crt -CAkey %2$s.key")
            .formatted(name, issuer)
            .split(" "));
    return holderOf(name);
  }

  private AgentClient.Reply reload(AgentClient client) {
    return client.post(Optional.of(address), "/reload", Map.of());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ", certfile: DIR/db1.crt, keyfile: DIR/db1.key"})
  void onlyAnUnrevokedOperatorsCertificateOfTheClusterIsALogin(String https) throws Exception {
    var agent = start(member(LOGIN + https.replace("DIR", folder.toString()), SECURE));
    var alice = operator("alice", "ca");
    assertThat(reload(alice).status()).isEqualTo(202);
    Authority.root(Files.createDirectory(folder.resolve("other")), "ca");
    assertThat(reload(operator("bob", "other/ca")).status()).isEqualTo(401);
    assertThat(
            holderOf("db1")
                .post(Optional.of(URI.create("https://127.0.0.1:" + port)), "/reload", Map.of())
                .status())
        .isEqualTo(401);
    var deadline = Instant.now().plusSeconds(60);
    while (new CertificateStore(folder).operators().all().isEmpty()) {
      assertThat(Instant.now()).as("the login is stored").isBefore(deadline);
      LockSupport.parkNanos(10_000_000);
    }
    assertThat(new CertificateStore(folder).operators().all())
        .isEqualTo(agent.tls().store().operators().all())
        .extracting(CertificateFacts::commonName)
        .containsExactly("alice");
    agent
        .tls()
        .store()
        .merge(
            CertificateLedger.revoking(
                Set.of(
                    Revocation.ofOperator("alice", Set.of(), Instant.now().getEpochSecond() + 1))));
    assertThat(reload(alice).status()).as("on the open connection").isEqualTo(403);
    assertThat(reloads).hasValue(1);
    assertThat(audit.list)
        .extracting(
            it -> it.getFormattedMessage().replace("POST /reload requested from 127.0.0.1 ", ""))
        .containsExactly(
            "(authenticated as operator alice); result: 202 reload scheduled",
                "(not authenticated); result: 401 no auth header received",
            "(not authenticated); result: 401 no auth header received",
                "(not authenticated); result: 403 the certificate of operator alice is revoked");
  }

  @Test
  void aCertificateThatExpiresOrCannotBeLoadedIsACondition() throws IOException {
    var source = ConfigurationSource.of(Optional.of(member(LOGIN, SECURE)));
    var read = (AgentFile.Usable) AgentFile.read(source);
    var file = new MemberFile(source, read.settings(), read.rest());
    var upkeep =
        new ProcessUpkeep(
            file, read.tls(), new RestSecurity(file, read.tls(), Optional::empty), new Problems());
    assertThat(upkeep.certificateProblem(Instant.now())).isEmpty();
    assertThat(upkeep.certificateProblem(Instant.now().plus(Duration.ofDays(85))))
        .get()
        .asString()
        .contains("certificate_problem", "cluster.tls.certfile: a certificate expires");
    Files.writeString(folder.resolve("db1.crt"), "truncated");
    read.tls().orElseThrow().reload();
    assertThat(upkeep.certificateProblem(Instant.now()))
        .get()
        .asString()
        .contains("could not load the new cluster.tls files");
  }

  @Test
  void commandsAndAgentsUseTlsBesidePlainHealthChecks() throws Exception {
    var file = member(LOGIN, SECURE + "\netcd3: {host: '127.0.0.1:%d'}".formatted(port));
    Files.writeString(
        file,
        Files.readString(file).replaceFirst("members: .*", "listen: 127.0.0.1:7400")
            + """
            postgresql:
              listen: 127.0.0.1:5432
              data_dir: %s/data
              authentication:
                superuser: {username: postgres, password: secret}
                replication: {username: replicator, password: secret}
            """
                .formatted(folder));
    var agent = start(file);
    assertThat(reload(client(file)).status()).isEqualTo(202);
    assertThat(reload(remote("cacert: ca.crt, " + LOGIN)).status()).isEqualTo(202);
    try (var peer = agent.rest().client()) {
      assertThat(
              peer.post(
                      address,
                      "/reload",
                      "",
                      Optional.of(new RestApiSettings.Login("admin", "word")))
                  .join())
          .isEqualTo(new ApiClient.Reply.NotJson(202, "reload scheduled"));
    }
    var withoutCa = remote(LOGIN);
    assertThat(withoutCa.status(address)).isPresent();
    assertThatThrownBy(() -> reload(withoutCa)).hasMessageContaining("ctl.cacert");
    assertThat(audit.list).hasSize(3);
  }

  @Test
  void aNewCertificateIsServedWithoutARestart() throws Exception {
    var agent = start(member(LOGIN, SECURE));
    assertThat(reload(remote("cacert: ca.crt, " + LOGIN)).status()).isEqualTo(202);
    ca.member("db1", 90, "subjectAltName=DNS:db1");
    agent.tls().reload();
    agent.rest().refresh();
    assertThatThrownBy(() -> reload(remote("cacert: ca.crt, " + LOGIN)))
        .hasMessageContaining("No subject alternative names");
    assertThat(reload(client(member(LOGIN, SECURE))).status())
        .as("members do not compare addresses")
        .isEqualTo(202);
  }

  @Test
  void onlyLocalFilesForbidALoginInClearText() throws Exception {
    var older = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    var logins = new AtomicInteger();
    older.createContext(
        "/",
        exchange -> {
          if (exchange.getRequestHeaders().containsKey("Authorization")) {
            logins.incrementAndGet();
          }
          exchange.sendResponseHeaders(202, -1);
          exchange.close();
        });
    older.start();
    cleanup.add(() -> older.stop(0));
    var file = member(LOGIN, "");
    assertThat(reload(client(file)).status()).isEqualTo(202);
    assertThat(reload(remote("cacert: ca.crt, " + LOGIN)).status()).isEqualTo(202);
    Files.createDirectory(folder.resolve("control"));
    assertThat(reload(client(file)).status()).isEqualTo(202);
    Files.write(new TlsRequirementFile(folder).path(), TlsRequirementFile.encode(true));
    assertThatThrownBy(
            () -> client(file).post(address, "/reload", Map.of(), Duration.ofMillis(300)))
        .isInstanceOf(CliFailure.class);
    assertThat(logins).hasValue(3);
  }
}
