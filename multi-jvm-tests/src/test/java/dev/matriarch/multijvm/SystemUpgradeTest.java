package dev.matriarch.multijvm;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The manual's procedure for an upgrade of the operating system. */
@Tag("operations")
class SystemUpgradeTest {
  private static final String CONDITION = "collation_changed";

  @Test
  void upgradedStandbysStayAsideAndTheIndexesAreReportedUntilTheyAreRebuilt() {
    try (var cluster = TestCluster.inQuorumMode("system-upgrade", 3)) {
      cluster.startAll();
      var old = cluster.awaitHealthy();
      cluster.awaitQuorum(old, 2);
      // The hosts share their libraries, so the catalog gets an older version instead.
      old.execute(
          """
          CREATE COLLATION german (provider = icu, locale = 'de', version = '1.1');
          CREATE TABLE names (name text COLLATE german PRIMARY KEY)
          """);

      var standbys = cluster.others(old);
      for (var standby : standbys) {
        old.operate("maintenance", standby.name(), "on", "--drain");
        standby.stop(TIMEOUT);
        standby.crash();
        standby.start();
        cluster.await(
            "the agent of " + standby,
            TIMEOUT,
            () -> standby.rest().metric("matriarch_members_joined").orElse(0.0) >= 2);
        assertThat(standby.isPostgresRunning()).isFalse();
        old.operate("restart", "--force", "trial", standby.name());
        old.execute("INSERT INTO names VALUES ('%s')".formatted(standby));
        assertThat(standby.rest().get("/replica").status()).isEqualTo(503);
      }

      var next = standbys.getFirst();
      standbys.forEach(it -> old.operate("maintenance", it.name(), "off"));
      cluster.awaitQuorum(old, 2);
      old.operate("switchover", "--force", "--candidate", next.name());
      old.operate("maintenance", old.name(), "on");
      cluster.await(
          "the condition", TIMEOUT, () -> conditions(next).contains(next + ": has another glibc"));
      assertThat(next.terminal("list").run())
          .contains("ALTER COLLATION public.german REFRESH VERSION");
      next.execute("REINDEX DATABASE postgres");
      next.execute("ALTER COLLATION public.german REFRESH VERSION");
      cluster.await("its end", TIMEOUT, () -> !conditions(next).contains(CONDITION));

      old.crash();
      old.start();
      next.operate("maintenance", old.name(), "off");
      assertThat(cluster.awaitHealthy().query("TABLE names")).hasSize(2);
    }
  }

  private static String conditions(JvmNode node) {
    return node.rest().get("/cluster").body();
  }
}
