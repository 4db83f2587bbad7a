package dev.matriarch.multijvm;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The manual's procedure for an upgrade of the operating system. */
@Tag("operations")
class SystemUpgradeTest {
  private static final String CONDITION = "collation_changed";

  @Test
  void upgradedStandbysStayAsideAndTheIndexesAreReportedUntilTheyAreRebuilt() throws IOException {
    try (var cluster =
        TestCluster.inQuorumMode(
            "system-upgrade", 3, "synchronous_mode_strict", "after_first_standby")) {
      cluster.startAll();
      var old = cluster.awaitHealthy();
      cluster.awaitQuorum(old, 2);
      // The hosts share their libraries, so a file makes one report an older version instead.
      for (var node : cluster.nodes()) {
        Files.createFile(olderIcu(node));
      }
      old.execute(
          """
          ALTER FUNCTION pg_collation_actual_version RENAME TO installed_version;
          CREATE FUNCTION pg_catalog.pg_collation_actual_version(oid) RETURNS text STRICT LANGUAGE sql AS $$
            SELECT CASE WHEN collprovider = 'i' AND (pg_stat_file('older-icu', true)).size = 0
              THEN '1.1' ELSE installed_version($1) END FROM pg_collation WHERE oid = $1 $$;
          CREATE COLLATION german (provider = icu, locale = 'de', version = '1.1');
          CREATE TABLE names (name text COLLATE german PRIMARY KEY)
          """);

      var standbys = cluster.others(old);
      for (var standby : standbys) {
        old.operate("maintenance", standby.name(), "on", "--drain");
        standby.stop(TIMEOUT);
        standby.crash();
        Files.delete(olderIcu(standby));
        standby.start();
        cluster.await(
            "the agent of " + standby,
            TIMEOUT,
            () -> standby.rest().metric("matriarch_members_joined").orElse(0.0) >= 2);
        assertThat(standby.isPostgresRunning()).isFalse();
        old.operate("restart", "--force", "trial", standby.name());
        old.execute("INSERT INTO names VALUES ('%s')".formatted(standby));
        assertThat(standby.rest().get("/replica").status()).isEqualTo(503);
        old.operate("maintenance", standby.name(), "off");
        cluster.awaitQuorum(old, 2);
      }

      var next = standbys.getFirst();
      for (var standby : standbys) {
        cluster.await(
            "the bar of " + standby,
            TIMEOUT,
            () -> conditions(old).contains(standby + " cannot be promoted"));
        assertThat(standby.rest().get("/replica").status()).isEqualTo(503);
        assertThat(standby.rest().get("/read-only").status()).isEqualTo(503);
      }
      assertThat(old.terminal("list").run())
          .contains("cannot be promoted: the collation version of ICU", "(last leader: 1.1)");
      assertThatThrownBy(() -> old.operate("switchover", "--force"))
          .hasMessageContaining("only an operator can promote it");
      old.operate("switchover", "--force", "--candidate", next.name());
      cluster.await(
          "reads on the other upgraded host",
          TIMEOUT,
          () -> standbys.getLast().rest().get("/replica").status() == 200);
      old.operate("maintenance", old.name(), "on");
      cluster.await(
          "the condition", TIMEOUT, () -> conditions(next).contains(next + ": has another glibc"));
      assertThat(next.terminal("list").run())
          .contains("ALTER COLLATION public.german REFRESH VERSION");
      next.execute("REINDEX DATABASE postgres");
      next.execute("ALTER COLLATION public.german REFRESH VERSION");
      cluster.await("its end", TIMEOUT, () -> !conditions(next).contains(CONDITION));

      old.crash();
      Files.delete(olderIcu(old));
      old.start();
      next.operate("maintenance", old.name(), "off");
      assertThat(cluster.awaitHealthy().query("TABLE names")).hasSize(2);
    }
  }

  private static Path olderIcu(JvmNode node) {
    return node.dataDir().resolve("older-icu");
  }

  private static String conditions(JvmNode node) {
    return node.rest().get("/cluster").body();
  }
}
