package dev.matriarch.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.deploy.tls.Authority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AgentTest {
  @TempDir private Path folder = Path.of("");

  /** Members by address, each with a certificate for the name of its host alone. */
  @Test
  void agentsWithCertificatesOfTheirHostsHearEachOther() throws Exception {
    var authority = Authority.root(folder, "root");
    var ports = new int[] {freePort(), freePort()};
    var one = start(authority, "db1.example.com", ports[0]);
    var other = start(authority, "db2.example.com", ports[1]);
    try {
      var found =
          one.actorSelection("pekko://matriarch@127.0.0.1:%d/user".formatted(ports[1]))
              .resolveOne(Duration.ofSeconds(20))
              .toCompletableFuture()
              .join();
      assertThat(one.settings().config().getString("pekko.remote.artery.transport"))
          .isEqualTo("tls-tcp");
      assertThat(found.path().address().getPort()).contains(ports[1]);
    } finally {
      one.terminate();
      other.terminate();
    }
  }

  private static int freePort() throws IOException {
    try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }

  private ActorSystem start(Authority authority, String host, int port)
      throws IOException, InterruptedException {
    var tls = authority.member(host);
    var file =
        Files.writeString(
            folder.resolve(host + ".yml"),
            """
            {scope: main, name: %s, restapi: {listen: 127.0.0.1}, cluster: {data_dir: %s,
              members: {%s: 127.0.0.1:%d}, tls: {certfile: %s, keyfile: %s, cafile: %s}}}\
            """
                .formatted(host, folder, host, port, tls.certFile(), tls.keyFile(), tls.caFile()));
    var source = ConfigurationSource.of(Optional.of(file));
    return switch (AgentFile.read(source)) {
      case AgentFile.Usable(var settings, var opened, var rest, _) ->
          ActorSystem.create(
              "matriarch", PekkoSetup.of(new MemberFile(source, settings, rest), opened));
      case AgentFile.Refused(var problems, _) -> throw new AssertionError(problems);
    };
  }
}
