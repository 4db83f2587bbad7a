package dev.matriarch.postgres.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.protocol.model.Endpoint;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class InterruptibleSocketsTest {

  @Test
  void anInterruptEndsTheWaitForASilentServer() throws Exception {
    try (var silent = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      var server = new Endpoint("127.0.0.1", silent.getLocalPort());
      var plain = new TlsOptions(Map.of("sslmode", "disable"));
      var ended = new CompletableFuture<Object>();
      var login =
          BlockingWork.start(
              "login",
              () -> TcpLogin.open(server, "postgres", plain, new Properties()),
              ended::complete,
              ended::complete);
      silent.setSoTimeout(60_000);
      try (var session = silent.accept()) {
        assertThat(session.getInputStream().read()).isZero();
        login.interrupt();
        assertThat(ended).succeedsWithin(Duration.ofMinutes(1)).isInstanceOf(SQLException.class);
      }
    }
  }
}
