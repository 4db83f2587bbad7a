package dev.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.data.CrashRecovery;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class DataDirectoryModeTest {
  @Test
  void widenedPermissionsPreventNeitherCrashRecoveryNorAStart() throws Exception {
    try (var host = new TestHost("a")) {
      LongSupplier deadline = () -> HostClock.bootMillis() + 600_000;
      var data = host.dataDir();
      assertThat(host.postgres.initialise(host.dynamic(), deadline, _ -> {}))
          .isInstanceOf(Outcome.Done.class);
      var tools = host.postgres.resources().tools().found().orElseThrow();
      assertThat(new PgStop(data, PgStop.Mode.IMMEDIATE, TestHost.PATIENCE).run())
          .isInstanceOf(Outcome.Done.class);

      Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxr-xr-x"));
      assertThat(new CrashRecovery(tools.binaries(), tools.user(), data, TestHost.PATIENCE).run())
          .isInstanceOf(Outcome.Done.class);

      Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxrwx---"));
      var role = new PgConf.ServerRole.Primary();
      assertThat(host.postgres.start(tools, host.dynamic(), role, false, deadline, _ -> {}))
          .isInstanceOf(Outcome.Done.class);
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(data)))
          .isEqualTo("rwxr-x---");
    }
  }
}
