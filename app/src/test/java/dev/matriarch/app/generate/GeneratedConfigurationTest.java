package dev.matriarch.app.generate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult.Loaded;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GeneratedConfigurationTest {
  @TempDir private Path folder = Path.of("");

  private static AgentSettings valid(String yaml) {
    var result = SettingsLoader.parse(yaml);
    assertThat(result).isInstanceOf(Loaded.class);
    assertThat(((Loaded) result).warnings()).isEmpty();
    return ((Loaded) result).settings();
  }

  @Test
  void theSampleIsValidOnEveryHost() {
    for (var host :
        List.of(
            new ThisHost("db-7", "192.168.5.9", "192.168.5.0/24"),
            new ThisHost("db-6", "fd00:0:0:0:0:0:0:6", "fd00:0:0:0:0:0:0:0/64"),
            new ThisHost("node2", "10.0.0.2", "10.0.0.0/24"))) {
      var text = SampleConfiguration.text(host);
      var settings = valid(text);
      assertThat(settings.cluster().members())
          .hasSize(3)
          .containsEntry(new NodeId(host.name()), new Endpoint(host.address(), 7400));
      assertThat(text).contains("host replication replicator " + host.network());
    }
  }

  @Test
  void aNetworkHasOnlyTheFirstBitsOfAnAddress() {
    byte[] address = {10, (byte) 200, 77, (byte) 255};
    assertThat(ThisHost.network(address, 24)).isEqualTo("10.200.77.0/24");
    assertThat(ThisHost.network(address, 20)).isEqualTo("10.200.64.0/20");
    assertThat(ThisHost.network(address, 32)).isEqualTo("10.200.77.255/32");
    assertThat(ThisHost.network(address, 0)).isEqualTo("0.0.0.0/0");
    assertThat(ThisHost.network(InetAddress.ofLiteral("fd00:1::7").getAddress(), 64))
        .isEqualTo("fd00:1:0:0:0:0:0:0/64");
  }

  @Test
  void theSettingsOfAServerCountForTheClusterAndItsCommandsForTheMember() {
    var parameters =
        new TreeMap<>(
            Map.of("max_connections", "500", "archive_command", "push '%p'", "work_mem", "8MB"));
    var server =
        new RunningServer(
            "postgres",
            Optional.of("010"),
            "10.0.0.7, 127.0.0.1",
            5433,
            "",
            Path.of("/srv/pg"),
            Path.of("/etc/pg/postgresql.conf"),
            Path.of("/usr/lib/postgresql/15/bin"),
            parameters,
            List.of("local all all peer"),
            List.of());

    var settings =
        valid(ServerConfiguration.text(new ThisHost("db-7", "10.0.0.7", "10.0.0.0/24"), server));
    var postgres = settings.postgresql().orElseThrow();

    assertThat(settings.bootstrap().dcs().toString())
        .contains("max_connections=500", "work_mem=8MB")
        .doesNotContain("archive_command");
    assertThat(postgres.parameters()).containsExactly(Map.entry("archive_command", "push '%p'"));
    assertThat(postgres.configDir()).isEqualTo(Path.of("/etc/pg"));
    assertThat(postgres.port()).isEqualTo(5433);
    assertThat(postgres.superuser().password()).contains("010");
    assertThat(postgres.pgHba()).containsExactly("local all all peer");
  }

  @Test
  void aServerOnIpv6GetsItsAddressesInBrackets() {
    var server =
        new RunningServer(
            "postgres",
            Optional.of("secret"),
            "::1",
            5433,
            "",
            Path.of("/srv/pg"),
            Path.of("/etc/pg/postgresql.conf"),
            Path.of("/usr/lib/postgresql/15/bin"),
            new TreeMap<>(),
            List.of(),
            List.of());

    var postgres =
        valid(ServerConfiguration.text(new ThisHost("db-7", "fd00::7", "fd00::/64"), server))
            .postgresql()
            .orElseThrow();

    assertThat(postgres.listenAddresses()).isEqualTo("fd00::7,::1");
    assertThat(postgres.connectAddress()).isEqualTo(new Endpoint("fd00::7", 5433));
  }

  @Test
  void aConnectionStringIsReadAsLibpqDoes() {
    var environment = Map.of("PGHOST", "/run/pg", "PGPORT", "5433");
    assertThat(Dsn.of("", environment).words())
        .containsOnly(Map.entry("host", "/run/pg"), Map.entry("port", "5433"));
    assertThat(Dsn.of("host=db1 user = 'a b' password='it\\'s'", environment).words())
        .containsEntry("host", "db1")
        .containsEntry("port", "5433")
        .containsEntry("user", "a b")
        .containsEntry("password", "it's");
    assertThat(Dsn.of("postgresql://me:a%20+b@[::1]:6000/x?sslmode=require", Map.of()).words())
        .containsEntry("host", "::1")
        .containsEntry("port", "6000")
        .containsEntry("password", "a +b")
        .containsEntry("dbname", "x")
        .containsEntry("sslmode", "require");
    assertThat(Dsn.of("password=a\u3000b", Map.of()).word("password")).contains("a\u3000b");
    assertThatThrownBy(() -> Dsn.of("jdbc:postgresql://db1/x?user=me", Map.of()))
        .isInstanceOf(CliFailure.class);
    assertThatThrownBy(() -> Dsn.of("secret", Map.of()))
        .isInstanceOf(CliFailure.class)
        .hasMessageNotContaining("secret");
  }

  @Test
  void aFileIsMadeForThisUserAloneAndNoneIsReplaced() throws IOException {
    var file = folder.resolve("etc/node.yml");
    PrivateFiles.create(file, "name: a\n");

    assertThat(file).hasContent("name: a");
    assertThat(Files.getPosixFilePermissions(file))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    assertThatThrownBy(() -> PrivateFiles.create(file, "name: b\n")).hasMessageContaining("exists");
    assertThat(file).hasContent("name: a");
  }
}
