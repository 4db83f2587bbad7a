package dev.matriarch.app.agent;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.matriarch.actors.event.EventLog;
import dev.matriarch.app.Matriarch;
import dev.matriarch.app.configuration.AgentFile;
import dev.matriarch.app.tls.Authority;
import dev.matriarch.app.tls.Expiry;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.pem.PemContext;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.http.RestServer;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.exchange.Identity;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLSocket;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The REST port with certificates, as it is served from a member's file. */
final class RestTlsTest {
  @TempDir private static Path folder = Path.of("");

  private final AtomicInteger reloads = new AtomicInteger();
  private final ActorSystem system =
      ActorSystem.create(
          "rest",
          ConfigFactory.parseMap(Map.of("pekko.actor.provider", "local"))
              .withFallback(ConfigFactory.load()));

  @AfterEach
  void end() {
    system.terminate();
  }

  private static Path write(int port, String more) throws IOException {
    return Files.writeString(
        folder.resolve("node.yml"),
        """
        scope: main
        name: db1
        cluster: {data_dir: %1$s, members: {db1: "127.0.0.1:7400"}}
        restapi:
          listen: 127.0.0.1:%2$d
          certfile: %1$s/%3$s
        ctl: {cacert: %1$s/ca.crt, certfile: %1$s/admin.crt, keyfile: %1$s/admin.key}
        """
            .formatted(folder, port, more));
  }

  static AgentAccess agent(AtomicInteger reloads) {
    return new AgentAccess(
        new Identity("test", "main", new NodeId("db1")),
        Optional::empty,
        () -> Duration.ZERO,
        () -> CompletableFuture.completedFuture(Optional.empty()),
        () -> DynamicSettingsReader.read(Map.of()).settings(),
        request -> CompletableFuture.failedFuture(new AssertionError(request)),
        reloads::incrementAndGet,
        () -> CompletableFuture.completedStage(OperatorAnswer.notPossible("no launcher")),
        Optional.empty(),
        Map::of,
        () -> CompletableFuture.completedStage(Answer.text(501, "no host checks")),
        _ -> CompletableFuture.completedFuture(OperatorAnswer.agentIsStarting()),
        _ -> CompletableFuture.completedFuture(Answer.text(404, "no certificates")),
        new EventLog(_ -> {}));
  }

  /** The subject of the port's certificate, and the answer. */
  private record Answered(String by, String text) {}

  private static Answered ask(int port, Optional<PemContext.Own> own, String request)
      throws IOException {
    var ca = new PemContext.Named("ca", folder.resolve("ca.crt"));
    var context = ((PemContext.Usable) PemContext.read(own, Optional.of(ca))).context();
    try (var socket =
        (SSLSocket)
            context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(10_000);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      var text = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return new Answered(socket.getSession().getPeerPrincipal().getName(), text);
    }
  }

  /** Runs a command that must fail, and returns its standard error. */
  private static String command(String... words) {
    var said = new StringWriter();
    assertThat(Matriarch.commandLine().setErr(new PrintWriter(said)).execute(words)).isEqualTo(1);
    return said.toString();
  }

  @Test
  void probesWorkOrdersNeedACertificateAndRenewedOnesCountFromTheNextReloadOn() throws Exception {
    var authority = Authority.root(folder, "ca");
    authority.member("one", 9, "subjectAltName=IP:127.0.0.1");
    authority.member("two");
    var admin = authority.member("admin");
    var command = "pkcs8 -topk8 -v2 aes-256-cbc -passout pass:word -in one.key -out sealed.key";
    authority.openssl(command.split(" "));
    int port;
    try (var free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    var first =
        "one.crt\n  keyfile: %1$s/sealed.key\n  keyfile_password: word\n  cafile: %1$s/ca.crt"
                .formatted(folder)
            + "\n  verify_client: optional";
    var source = ConfigurationSource.of(Optional.of(write(port, first)));
    var read = (AgentFile.Usable) AgentFile.read(source);
    var file = new MemberFile(source, read.settings(), read.rest());
    var server = RestServer.start(() -> system, file::restPort, agent(reloads));

    var probe = "OPTIONS /primary HTTP/1.0\r\n\r\n";
    var order = "POST /reload HTTP/1.0\r\nContent-Length: 0\r\n\r\n";
    assertThat(ask(port, Optional.empty(), probe).text()).startsWith("HTTP/1.").contains(" 503 ");
    assertThat(
            ask(port, Optional.empty(), "GET /config HTTP/1.1\r\nConnection: close\r\n\r\n").by())
        .isEqualTo("CN=one");
    assertThat(ask(port, Optional.empty(), order).text()).contains(" 403 ").endsWith("required");
    assertThat(reloads).hasValue(0);
    var own =
        new PemContext.Own(
            new PemContext.Named("certfile", admin.certFile()),
            new PemContext.Named("keyfile", admin.keyFile()),
            Optional.empty());
    assertThat(ask(port, Optional.of(own), order).text()).contains(" 202 ");
    assertThat(reloads).hasValue(1);

    var address = "https://127.0.0.1:" + port;
    assertThat(command("list", "-c", folder.resolve("node.yml").toString()))
        .contains(address, "HTTP status 503");
    assertThat(command("list", "--url", address)).contains("TLS handshake failed", "ctl.cacert");
    assertThat(command("-k", "list", "--url", address)).contains("HTTP status 503");

    write(port, "two.crt\n  keyfile: " + folder.resolve("one.key"));
    assertThat(file.reload()).isFalse();
    assertThat(ask(port, Optional.empty(), probe).by()).as("not its key").isEqualTo("CN=one");
    assertThat(file.restExpiries())
        .extracting(Expiry::key)
        .containsExactly("restapi.certfile", "restapi.cafile");
    var expiry = file.restExpiries().getFirst().at();
    write(port, "two.crt\n  keyfile: " + folder.resolve("two.key"));
    assertThat(file.reload()).isTrue();
    assertThat(file.restExpiries().getFirst().at()).isAfter(expiry.plus(Duration.ofDays(80)));
    assertThat(ask(port, Optional.empty(), probe).by()).isEqualTo("CN=two");
    assertThat(ask(port, Optional.empty(), order).text()).contains(" 202 ");
    server.close();
  }
}
