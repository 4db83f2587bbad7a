package dev.matriarch.app.setup.handback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DistributionServiceTest {
  private static final String CLUSTERS =
      """
      15 main 5432 down postgres /var/lib/postgresql/15/main /var/log/postgresql/postgresql-15-main.log
      17 main 5433 down postgres /var/lib/postgresql/17/main /var/log/postgresql/postgresql-17-main.log
      """;

  @ParameterizedTest
  @CsvSource({
    "/var/lib/postgresql/matriarch, 15, main,    15-matriarch, 1",
    "/var/lib/postgresql/matriarch, 17, shop,    17-shop,      1",
    "/var/lib/postgresql/matriarch, 18, main,    18-main,      1",
    "/var/lib/postgresql/matriarch, 18, my-shop, 18-matriarch, 1",
    "/var/lib/postgresql/15/main,   15, shop,    15-main,      0"
  })
  void debianGetsAClusterOfTheDatasVersionAndKeepsItsOwn(
      Path dataDir, int major, String scope, String instance, int rivals) {
    var service =
        DistributionService.Debian.of(
            Path.of("/etc/postgresql"), CLUSTERS, dataDir, major, scope, 5432);

    assertThat(service.unit()).isEqualTo("postgresql@%s.service".formatted(instance));
    assertThat(service.rivals()).hasSize(rivals);
    assertThat(service.freePort()).isEqualTo(5434);
  }

  @Test
  void aUnitThatIsMaskedOrRunsAnotherServerIsRefused() {
    var unit = "postgresql-17.service";
    DistributionService.requireFree(unit, "MainPID=0\nLoadState=loaded", Optional.empty());
    DistributionService.requireFree(unit, "MainPID=7\nLoadState=loaded", Optional.of("7"));

    assertThatThrownBy(() -> DistributionService.requireFree(unit, "MainPID=7", Optional.empty()))
        .hasMessageContaining("is running another server");
    assertThatThrownBy(
            () -> DistributionService.requireFree(unit, "LoadState=masked", Optional.empty()))
        .hasMessageContaining("systemctl unmask " + unit);
  }

  @Test
  void aPortThatIsInUseIsRefused() throws IOException {
    var data = Path.of("/srv/data");
    var debian =
        DistributionService.Debian.of(
            data, CLUSTERS.replace("down", "online"), data, 17, "main", 5432);
    assertThatThrownBy(() -> debian.requireFreePort("127.0.0.1", 5432))
        .hasMessageContaining("`systemctl stop postgresql@15-main`");

    var redHat = new DistributionService.RedHat("postgresql.service", data, data);
    try (var other = new ServerSocket(FreePorts.next(), 1, InetAddress.getLoopbackAddress())) {
      redHat.requireFreePort("192.0.2.1,127.0.0.2", other.getLocalPort());
      assertThatThrownBy(() -> redHat.requireFreePort("*", other.getLocalPort()))
          .hasMessageContaining("could not bind to port");
    }
  }

  @Test
  void aValueThatOnlyDebianRejectsFailsTheCheck(@TempDir Path root) throws IOException {
    Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwxr-xr-x"));
    var file = root.resolve("postgresql.conf.plain");
    var plan = new HostPlan(root);
    DistributionService.Debian.of(root, "", root, 17, "main", 5432).check(plan, file);

    Files.writeString(file, "data_directory = '/srv'\ncheckpoint_completion_target = '.9'\n");
    plan.changeFiles();

    Files.writeString(file, "data_directory = '/srv'\ncheckpoint_completion_target = .9\n");
    assertThatThrownBy(plan::changeFiles).hasMessageContaining("invalid line 2");
  }

  @Test
  void redHatsUnitGetsTheDataDirectoryAsText(@TempDir Path root) {
    var plan = new HostPlan(root);
    var data = Path.of("/srv/100% \"full\"");

    new DistributionService.RedHat("postgresql-17.service", data, data).register(plan);
    plan.changeFiles();

    assertThat(root.resolve("etc/systemd/system/postgresql-17.service.d/pgdata.conf"))
        .hasContent("[Service]\nEnvironment=\"PGDATA=/srv/100%% \\\"full\\\"\"\n");
  }
}
