package dev.matriarch.multijvm.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The cluster subscribes to another server, so a background worker writes throughout. */
@Tag("upgrade")
class UpgradeSubscriberTest {
  private static final String ROWS = "SELECT count(*) || ' ' || sum(n) FROM t";

  @Test
  void aSubscriptionContinuesWithoutAGapOrADuplicate() throws IOException {
    try (var upgraded =
        new UpgradedCluster(
            TestCluster.onLoopback("upgrade-subscriber", 3, UpgradedCluster.strict()),
            UpgradedCluster.UPGRADABLE_17,
            "18")) {
      var cluster = upgraded.cluster;
      var leader = upgraded.start();
      var programs = PostgresPrograms.of(UpgradedCluster.UPGRADABLE_17);
      var data = cluster.folder().resolve("publisher").toString();
      var port = FreePorts.next();
      var publisher = "host=127.0.0.1 port=%d user=postgres dbname=postgres".formatted(port);
      OsProcess.require(List.of("install", "-d", "-o", "postgres", "-g", "postgres", data));
      upgraded.asOwner(programs.path("initdb"), "--auth=trust", "--no-sync", data);
      upgraded.asOwner(
          programs.path("pg_ctl"),
          "start",
          "--pgdata=" + data,
          "--log=%s/log".formatted(data),
          "--options=-p %d -h 127.0.0.1 -k '' -F --wal_level=logical --dynamic_shared_memory_type=mmap"
              .formatted(port));
      UnaryOperator<String> onPublisher =
          sql -> upgraded.asOwner(programs.path("psql"), "-XAtqc", sql, publisher).strip();
      // Without a key, a row that is applied twice stays.
      var _ = onPublisher.apply("CREATE TABLE t (n bigserial); CREATE PUBLICATION p FOR TABLE t");
      leader.execute("CREATE TABLE t (n bigint)");
      leader.execute("CREATE SUBSCRIPTION s CONNECTION '%s' PUBLICATION p".formatted(publisher));
      cluster.await(
          "the copy of the table",
          TestCluster.TIMEOUT,
          () ->
              leader
                  .tryQuery("SELECT srsubstate FROM pg_subscription_rel")
                  .equals(Optional.of("r")));
      var inserts =
          "DO $$ BEGIN WHILE to_regclass('ended') IS NULL LOOP INSERT INTO t DEFAULT VALUES;"
              + " COMMIT; PERFORM pg_sleep(0.02); END LOOP; END $$";
      upgraded.beginWrites();

      try (var _ =
          new Launch(List.of(programs.path("psql"), "-Xc", inserts, publisher))
              .start(cluster.logs().resolve("inserts.log"))) {
        cluster.await(
            "the first rows",
            TestCluster.TIMEOUT,
            () -> leader.tryQuery("SELECT count(*) > 0 FROM t").equals(Optional.of("t")));
        assertThat(leader.operate("upgrade", "--to", "18", "--force")).contains("Success");
        var _ = onPublisher.apply("CREATE TABLE ended ()");
        upgraded.requireIntact(18);
      }

      for (var node : cluster.nodes()) {
        cluster.await(
            "the publisher's rows on " + node,
            TestCluster.TIMEOUT,
            () -> node.tryQuery(ROWS).equals(Optional.of(onPublisher.apply(ROWS))));
      }
      upgraded.asOwner(programs.path("pg_ctl"), "stop", "--mode=immediate", "--pgdata=" + data);
    }
  }
}
