package dev.matriarch.multijvm.health;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The manual's Alertmanager file, on a real Alertmanager. */
@Tag("health")
class AlertmanagerTest {
  private static final Path MANUAL = Path.of("../docs/production/monitoring.md");
  private static final String MANUALS_RECEIVER = "https://hooks.example.com/alerts";

  /** Half of the minute in which an event must be reported. Alertmanager's defaults exceed it. */
  private static final Duration LIMIT = Duration.ofSeconds(29);

  private final Set<String> received = ConcurrentHashMap.newKeySet();

  @Test
  void anAlertIsSentSoonAlthoughAnotherOfItsClusterWasJustSent(@TempDir Path folder)
      throws IOException {
    var webhook = webhook();
    var port = FreePorts.next();
    var api = new Rest(new Place("127.0.0.1", port, port, port, Optional.empty()));
    try (var _ = alertmanager(folder, port, webhook.getAddress().getPort())) {
      Await.until("Alertmanager", Duration.ofMinutes(1), () -> api.get("/-/ready").ok());
      for (var name : List.of("MatriarchFailover", "MatriarchNoPrimary")) {

        new Launch(
                List.of(
                    "amtool",
                    "--alertmanager.url=http://127.0.0.1:" + port,
                    "alert",
                    "add",
                    name,
                    "scope=main"))
            .require();
        Await.until(name, LIMIT, () -> received.contains("main firing " + name));
      }
      assertThat(received).hasSize(2);
    } finally {
      webhook.stop(0);
    }
  }

  private static ChildProcess alertmanager(Path folder, int port, int webhook) throws IOException {
    var file = Files.readString(MANUAL).split("## Alertmanager", 2)[1].split("```(yaml)?", 3)[1];
    assertThat(file).containsOnlyOnce("url:").contains(MANUALS_RECEIVER);
    Files.writeString(
        folder.resolve("alertmanager.yml"),
        file.replace(MANUALS_RECEIVER, "http://127.0.0.1:" + webhook));
    return new Launch(
            List.of(
                "prometheus-alertmanager",
                "--config.file=alertmanager.yml",
                "--storage.path=data",
                "--cluster.listen-address=",
                "--web.listen-address=127.0.0.1:" + port))
        .from(folder)
        .start(folder.resolve("log"));
  }

  private HttpServer webhook() throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          var message = new ObjectMapper().readTree(exchange.getRequestBody());
          for (var alert : message.path("alerts")) {
            received.add(
                String.join(
                    " ",
                    message.at("/groupLabels/scope").asText(),
                    alert.path("status").asText(),
                    alert.at("/labels/alertname").asText()));
          }
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    server.start();
    return server;
  }
}
