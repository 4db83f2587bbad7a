package dev.matriarch.routing.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("clients")
class LoginFilesTest {
  @Test
  void verificationUsesTheStandbysAuthoritiesAndLeavesTlsEnabled() throws IOException {
    try (var host = new TestHost("a")) {
      var pem = Files.writeString(host.agent.cluster().servedFile(), "first");
      var company = Files.writeString(host.root().resolve("company.crt"), "");
      var text =
          Files.readString(host.root().resolve("agent.yml"))
              .replace(
                  "cluster:\n",
                  "cluster:\n  tls: {certfile: %s, keyfile: %1$s, cafile: %1$s}\n".formatted(pem))
              .replace("username: repl,", "username: repl, sslrootcert: %s,".formatted(company));
      var agent = ((SettingsResult.Loaded) SettingsLoader.parse(text)).settings();
      assertThat(write(host, agent, host.dynamic()).values())
          .containsOnlyKeys("tcp_keepidle", "tcp_keepintvl", "tcp_keepcnt");

      assertThat(write(host, agent, PooledServer.secure()).values())
          .containsEntry("server_tls_ca_file", company.toString());

      var turnedOff = write(host, agent, host.dynamic());
      assertThat(turnedOff.values())
          .containsEntry("server_tls_sslmode", "prefer")
          .containsEntry("client_tls_sslmode", "prefer")
          .containsEntry("client_tls_key_file", pem.toString());
      Files.writeString(pem, "renewed");
      assertThat(write(host, agent, host.dynamic())).isNotEqualTo(turnedOff);
    }
  }

  private static LoginFiles.Written write(
      TestHost host, AgentSettings agent, DynamicSettings dynamic) throws IOException {
    var files = LoginFiles.of(agent);
    var found = (PostgresInstallation.Search.Found) host.postgres.resources().tools().find();
    var _ =
        files.write(
            agent,
            dynamic,
            true,
            new OperatorFile(Map.of(), true, false, Set.of()),
            new StatementIsolation(new TreeMap<>()),
            Optional.empty(),
            found.tools().user());
    return files.written();
  }
}
