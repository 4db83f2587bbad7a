package dev.matriarch.multijvm.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.OsProcess;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The minor version upgrade of docs/operation/upgrades.md, with two real versions. */
@Tag("clients")
class MinorUpgradeTest {
  private static final String OLD = "16.10";
  private static final String NEW = "16.14";

  @Test
  void aMinorUpgradeCostsNoClientOfPgBouncerAnError() {
    var older = PostgresPrograms.of(OLD);
    var newer = PostgresPrograms.of(NEW);
    try (var pooled = PooledCluster.of(TestCluster.inQuorumMode("pgbouncer-upgrade", 3))) {
      var nodes = pooled.cluster().nodes();
      var prefix = pooled.cluster().folder().resolve("postgresql");
      install(older, prefix);
      nodes.forEach(it -> it.setPrograms(new PostgresPrograms(prefix.resolve("bin"))));
      var leader = pooled.ready();
      assertThat(leader.query("SHOW server_version")).containsExactly(OLD);

      pooled.withoutErrors(
          () -> {
            install(newer, prefix);
            leader.operate("restart", "--rolling", "--pg-version", NEW, "--force");
          },
          "-c",
          "2",
          "-R",
          "20");

      assertThat(nodes).flatMap(it -> it.query("SHOW server_version")).containsOnly(NEW);
    }
  }

  /** Replaces the files under the running servers, as a package manager does. */
  private static void install(PostgresPrograms programs, Path prefix) {
    var source = programs.folder().resolve("..").toString();
    OsProcess.require(List.of("cp", "-aT", "--remove-destination", source, prefix.toString()));
  }
}
