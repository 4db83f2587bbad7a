package dev.matriarch.postgres.conf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.protocol.model.Endpoint;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ConninfoTest {
  @Test
  void aRoleConnectsWithItsOwnCertificatesAndWithoutItsPasswordInSight() {
    var role =
        new Credentials(
            "repl",
            Optional.of("hidden-word"),
            new TreeMap<>(Map.of("sslmode", "verify-full", "sslcert", "/etc/my certs/repl.crt")));

    assertThat(
            Conninfo.of(
                    new Endpoint("db1", 5432),
                    role,
                    "node1",
                    Path.of("/srv/pgpass"),
                    Conninfo.STREAM)
                .format())
        .contains("user=repl", "sslmode=verify-full", "sslcert='/etc/my certs/repl.crt'")
        .contains("tcp_user_timeout=5000")
        .doesNotContain("hidden-word");
  }
}
