package dev.matriarch.app.agent;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import dev.matriarch.app.configuration.AgentFile;
import dev.matriarch.app.configuration.MemberTls;
import dev.matriarch.app.tls.Authority;
import dev.matriarch.config.pem.PemContext;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.http.ApiClient;
import dev.matriarch.http.PeerCalls;
import dev.matriarch.protocol.model.NodeId;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Members on etcd call each other over HTTPS, with certificates from a private CA. */
final class MemberTlsTest {
  private static final NodeId OTHER = new NodeId("db2");

  @TempDir private Path folder = Path.of("");
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final Logger logger = (Logger) LoggerFactory.getLogger(PeerCalls.class);
  private final HttpsServer other =
      HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

  MemberTlsTest() throws IOException {}

  /** The other member requires a client certificate. */
  @BeforeEach
  void start() throws IOException, InterruptedException {
    var authority = Authority.root(folder, "ca");
    var files = authority.member("member", 9, "subjectAltName=IP:127.0.0.1");
    var own =
        new PemContext.Own(
            new PemContext.Named("certfile", files.certFile()),
            new PemContext.Named("keyfile", files.keyFile()),
            Optional.empty());
    var ca = new PemContext.Named("cafile", authority.certificate());
    var context =
        ((PemContext.Usable) PemContext.read(Optional.of(own), Optional.of(ca))).context();
    other.setHttpsConfigurator(
        new HttpsConfigurator(context) {
          @Override
          public void configure(HttpsParameters connection) {
            var parameters = context.getDefaultSSLParameters();
            parameters.setNeedClientAuth(true);
            connection.setSSLParameters(parameters);
          }
        });
    other.createContext(
        "/patroni",
        exchange -> {
          var body = "{\"state\": \"running\"}".getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    other.start();
    log.start();
    logger.addAppender(log);
  }

  @AfterEach
  void end() {
    logger.detachAppender(log);
    other.stop(0);
  }

  private ConfigurationSource write(String restApi, String ctl) throws IOException {
    var text =
        """
        scope: main
        name: db1
        etcd3: {hosts: "127.0.0.1:2379"}
        restapi: {listen: "127.0.0.1:8008"%s}
        ctl: {%s}
        postgresql:
          listen: 127.0.0.1:5432
          data_dir: DIR/data
          authentication:
            superuser: {username: postgres, password: secret}
            replication: {username: replicator, password: secret}
        """
            .formatted(restApi, ctl)
            .replace("DIR", folder.toString());
    return ConfigurationSource.of(Optional.of(Files.writeString(folder.resolve("db1.yml"), text)));
  }

  private Map<NodeId, String> apis() {
    return Map.of(OTHER, "https://127.0.0.1:%d/patroni".formatted(other.getAddress().getPort()));
  }

  /** The first handshakes of a JVM may take longer than a call waits. */
  private static IntStream attempts() {
    return IntStream.range(0, 20);
  }

  private boolean isAnswered(PeerCalls calls) {
    return attempts().anyMatch(_ -> calls.ask(apis()).containsKey(OTHER));
  }

  private List<String> logged(String part) {
    synchronized (log) {
      return log.list.stream()
          .map(ILoggingEvent::getFormattedMessage)
          .filter(it -> it.contains(part))
          .toList();
    }
  }

  @Test
  void aFailureIsLoggedOnceAndAReloadOfCtlEndsIt() throws IOException {
    var source = write("", "");
    var read = (AgentFile.Usable) AgentFile.read(source);
    var file = new MemberFile(source, read.settings(), read.rest());
    try (var client = new ApiClient(file::memberTls)) {
      var calls = new PeerCalls(client);
      assertThat(attempts().anyMatch(_ -> calls.ask(apis()).isEmpty() && !logged("PKIX").isEmpty()))
          .isTrue();
      assertThat(calls.ask(apis())).isEmpty();
      assertThat(logged("PKIX")).singleElement().asString().contains("member db2", "ctl.cacert");

      write("", "cacert: DIR/ca.crt, certfile: DIR/member.crt, keyfile: DIR/member.key");
      assertThat(file.reload()).isTrue();

      assertThat(isAnswered(calls)).isTrue();
      assertThat(logged("is working again")).hasSize(1);
    }
  }

  @Test
  void theTlsFilesOfTheRestApiReplaceUnreadableOnesOfCtl() throws IOException {
    var source =
        write(
            ", certfile: DIR/member.crt, keyfile: DIR/member.key, cafile: DIR/ca.crt,"
                + " verify_client: required",
            "certfile: DIR/missing.crt");
    var read = (AgentFile.Usable) AgentFile.read(source);

    assertThat(read.warnings())
        .anyMatch(it -> it.contains("over HTTPS") && it.contains("ctl.certfile"));
    try (var client = new ApiClient(MemberTls.of(read.settings())::context)) {
      assertThat(isAnswered(new PeerCalls(client))).isTrue();
    }
  }
}
