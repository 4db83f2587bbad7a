package dev.matriarch.multijvm.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * A takeover of Patroni 5 with sites, priorities and settings by role. The member on the other site
 * has the highest priority, and must win neither failover.
 */
@Tag("patroni")
class SitesAndRolesTest {
  private static final ClusterSettings SETTINGS =
      ClusterSettings.small(PatroniMember.TTL_MIN)
          .with("retry_timeout", "5")
          .with("postgresql.parameters.archive_mode", "'on'");

  /** Older versions have neither sites nor these keys, and a skipped test counts as a failure. */
  @TestFactory
  Stream<DynamicTest> fromPatroni5() {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    assumeTrue(PatroniMember.isPossible(), "there is no Patroni here: apt-get install patroni");
    return PatroniMember.major() < 5
        ? Stream.empty()
        : Stream.of(
            DynamicTest.dynamicTest(
                "a leader dies under each agent, with the same logins and no gap in the archive",
                SitesAndRolesTest::takeOver));
  }

  private static void takeOver() throws IOException {
    try (var cluster = MixedCluster.ofPatroni(SETTINGS, SitesAndRolesTest::site)) {
      new Story(cluster, cluster.servers(), cluster.servers().directory("archive")).play();
    }
  }

  private static String site(JvmNode node) {
    return node.name().equals("node3")
        ? "site: dc2\ntags: {failover_priority: 2}\n"
        : "site: dc1\ntags: {failover_priority: 1}\n";
  }

  private record Story(MixedCluster cluster, TestCluster servers, Path archive) {
    void play() throws IOException {
      var patroni = servers.node(1);
      var ours = servers.node(2);
      if (!patroni.rest().isPrimary()) {
        cluster.switchOver(servers.leader(), patroni);
      }
      configureByRole(patroni);
      patroni.execute("CREATE ROLE reader LOGIN; CREATE TABLE visits (at timestamptz)");
      awaitLogins(patroni);
      checkBeforeTakeover(patroni, ours);

      cluster.replaceByOurs(ours);
      awaitLogins(patroni);
      patch(patroni, "{\"fence_first\": true}");
      cluster.await(
          "the report of a key that only Patroni may know",
          () ->
              ours.rest()
                  .get("/cluster")
                  .body()
                  .contains("in etcd, fence_first is not a known key"));
      patch(patroni, "{\"fence_first\": null}");
      lose(patroni, ours);
      assertThat(admitsReader(ours)).as("the new primary admits the reader").isFalse();
      cluster.startPatroni(patroni);
      awaitLogins(ours);
      assertThat(ours.rest().get("/cluster").body())
          .doesNotContain("configuration_problem", "members_differ");

      lose(ours, patroni);
      cluster.startOurs(ours);
      awaitLogins(patroni);
      archiveAll(patroni);
      assertThat(patroni.query("SELECT count(*) FROM visits")).containsExactly("5");
      assertNoGap(patroni);
    }

    /** Only etcd has these keys: neither member's file does. */
    private void configureByRole(JvmNode leader) throws IOException {
      var hba =
          new ArrayList<>(List.of("host all reader all reject", "host all all samenet trust"));
      hba.addAll(NodeFile.hba(leader.place()));
      var command = "cp %%p %1$s/.%%f && mv %1$s/.%%f %1$s/%%f".formatted(archive);
      var keys =
          Map.of("pg_hba_primary", hba, "parameters_primary", Map.of("archive_command", command));
      patch(leader, new ObjectMapper().writeValueAsString(Map.of("postgresql", keys)));
    }

    private static void patch(JvmNode leader, String json) {
      var answer = leader.rest().patch("/config", json, TestCluster.TIMEOUT);
      assertThat(answer.ok()).as(answer.toString()).isTrue();
    }

    private static void checkBeforeTakeover(JvmNode leader, JvmNode next) {
      patch(leader, "{\"postgresql\": {\"pg_hba_witness\": [\"local all all reject\"]}}");
      var refused = next.launch(List.of("--validate-config", next.file().toString())).run();
      assertThat(refused)
          .contains("in etcd: postgresql.pg_hba_witness is not a known key")
          .doesNotContain("pg_hba_primary", "is valid");
      patch(leader, "{\"postgresql\": {\"pg_hba_witness\": null}}");
    }

    /** Sites and priorities decide only among standbys with the same WAL. */
    private void lose(JvmNode leader, JvmNode successor) {
      archiveAll(leader);
      leader.execute("INSERT INTO visits VALUES (now())");
      var others = servers.others(leader);
      cluster.await(
          "the same WAL everywhere",
          () ->
              others.stream()
                  .allMatch(it ->
                      it.query("SELECT pg_last_wal_replay_lsn()")
                          .equals(leader.query("SELECT pg_current_wal_lsn()"))));
      cluster.crash(leader);
      cluster.await("a new primary", () -> servers.primary(others).isPresent());
      assertThat(servers.primary(others)).contains(successor);
    }

    private void archiveAll(JvmNode primary) {
      primary.execute("INSERT INTO visits VALUES (now())");
      var last = primary.query("SELECT pg_walfile_name(pg_switch_wal())").getFirst();
      cluster.await(last + " in the archive", () -> Files.exists(archive.resolve(last)));
    }

    private void assertNoGap(JvmNode primary) throws IOException {
      try (var files = Files.list(archive)) {
        var names = files.map(it -> it.getFileName().toString()).toList();
        var segments =
            names.stream()
                .filter(it -> it.matches("[0-9A-F]{24}"))
                .map(it -> Long.parseLong(it.substring(16), 16))
                .sorted()
                .distinct()
                .toList();
        assertThat(segments)
            .as("of %s", names)
            .isEqualTo(
                LongStream.rangeClosed(segments.getFirst(), segments.getLast()).boxed().toList());
        var timeline = servers.awaitTimeline(primary);
        assertThat(names)
            .contains("%08X.history".formatted(timeline - 1), "%08X.history".formatted(timeline));
      }
    }

    private void awaitLogins(JvmNode primary) {
      cluster.await(
          "the reader on the standbys only",
          () ->
              servers.others(primary).stream().allMatch(this::admitsReader)
                  && !admitsReader(primary));
    }

    private boolean admitsReader(JvmNode node) {
      try (var _ = node.place().connect(Optional.of(servers.network().clients()), "user=reader")) {
        return true;
      } catch (SQLException e) {
        if (!"28000".equals(e.getSQLState())) {
          throw new IllegalStateException(e);
        }
        return false;
      }
    }
  }
}
