package dev.matriarch.app.container;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.yaml.snakeyaml.Yaml;

/**
 * The configuration of a container that has no file of its own. It follows the variables of the
 * official PostgreSQL image; the {@code PATRONI_*} variables override it.
 */
public record ImageDefaults(String host, Map<String, String> environment) {
  public static final String VOLUME = "/var/lib/postgresql";
  public static final String DATA_DIR = VOLUME + "/matriarch";
  public static final String AGENT_DIR = VOLUME + "/agent";
  public static final String BOOTSTRAP_COMMAND = "/usr/lib/matriarch/container/bootstrap";

  private static final List<String> HBA =
      List.of(
          "local all all trust",
          "host all all all scram-sha-256",
          "host replication all all scram-sha-256");

  String text() {
    var dataDir = Path.of(variable("PGDATA").orElse(DATA_DIR));
    var roles = Map.of("superuser", superuser(), "replication", Map.of("username", "replicator"));
    return new Yaml()
        .dumpAsMap(
            Map.of(
                "scope", "main",
                "name", host,
                "cluster",
                    Map.of("listen", "*:7400", "data_dir", "" + dataDir.resolveSibling("agent")),
                "restapi", listener(8008, Map.of("authentication", Map.of("username", "admin"))),
                "postgresql",
                    listener(5432, Map.of("data_dir", "" + dataDir, "authentication", roles)),
                "bootstrap", bootstrap()));
  }

  private Map<String, Object> listener(int port, Map<String, Object> otherKeys) {
    var keys = new HashMap<>(otherKeys);
    keys.put("listen", "*:" + port);
    keys.put("connect_address", host + ":" + port);
    return keys;
  }

  private Map<String, String> superuser() {
    var keys = new HashMap<String, String>();
    keys.put("username", variable("POSTGRES_USER").orElse("postgres"));
    if (variable("PATRONI_SUPERUSER_PASSWORD_FILE").isEmpty()) {
      variable("POSTGRES_PASSWORD").ifPresent(it -> keys.put("password", it));
    }
    return keys;
  }

  private Map<String, Object> bootstrap() {
    var postgres = new HashMap<String, Object>(Map.of("use_pg_rewind", true));
    // Rules in the dynamic configuration would replace those of the variable.
    if (variable("PATRONI_BOOTSTRAP_PG_HBA").isEmpty()) {
      postgres.put("pg_hba", HBA);
    }
    return Map.of(
        "method", "image",
        "image", Map.of("command", BOOTSTRAP_COMMAND),
        "dcs", Map.of("synchronous_mode", "quorum", "postgresql", postgres));
  }

  private Optional<String> variable(String name) {
    return Optional.ofNullable(environment.get(name)).filter(it -> !it.isEmpty());
  }

  @Override
  public String toString() {
    return "the defaults of " + host;
  }
}
