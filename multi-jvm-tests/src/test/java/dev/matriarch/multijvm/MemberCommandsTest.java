package dev.matriarch.multijvm;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Changes of the members, on the files of {@code matriarch init}. */
@Tag("clients")
class MemberCommandsTest {
  @Test
  void membersChangeWithoutAnEditOrARestartElsewhere() {
    assumeTrue(Network.isPossible(), "network namespaces need root");
    try (var cluster = TestCluster.initialized("member-commands", Network.Family.IPV4)) {
      cluster.startAll();
      var first = cluster.awaitHealthy();
      cluster.awaitQuorum(first, 2);
      first.execute("CREATE TABLE kept AS SELECT 1");
      var absent = cluster.others(first).getFirst();
      var third = cluster.others(first).getLast();
      var dir = "--dir=" + Initialized.directory(cluster);
      var haproxy = Initialized.directory(cluster).resolve("client/haproxy.cfg");

      // One member misses the arrival of the next leader.
      absent.stop(TIMEOUT);
      var added = cluster.addHost();
      assertThat(first.operate("member", "add", added.place().host(), dir))
          .contains("postgresql-", "matriarch install node4");
      assertThatThrownBy(() -> first.operate("member", "remove", third.name(), "--force"))
          .hasMessageContaining("no quorum");
      Initialized.join(cluster, added, first);
      added.start();
      cluster.awaitHealthy(cluster.others(absent));
      cluster.awaitQuorum(first, 2);
      first.operate("switchover", "--candidate", added.name(), "--force");

      // It returns at another address, with a file that does not name the leader.
      var old = absent.place().host();
      cluster.move(absent);
      first.operate("member", "set-address", absent.name(), absent.place().host(), dir, "--force");
      var etc = "--to=" + absent.folder().resolve("etc");
      var renewed = Initialized.directory(cluster).resolve(absent.name());
      absent.launch(List.of("install", "--certificates", etc, "" + renewed)).require();
      absent.edit(old + ":", absent.place().host() + ":");
      absent.start();
      assertThat(cluster.awaitHealthy()).isEqualTo(added);
      assertThat(first.operate("show-config"))
          .contains(absent.place().host() + "/32", added.place().host() + "/32")
          .doesNotContain(old + "/32");
      assertThat(haproxy)
          .hasContent(first.operate("print-config", "haproxy", "--haproxy-bind=127.0.0.1"));

      third.crash();
      cluster.move(third);
      first.operate("member", "replace", third.name(), third.place().host(), dir, "--force");
      Initialized.join(cluster, third, first);
      third.start();
      cluster.awaitHealthy();
      assertThat(haproxy)
          .hasContent(first.operate("print-config", "haproxy", "--haproxy-bind=127.0.0.1"));

      // The two vacated addresses do not keep a restarted agent out of the Pekko cluster.
      third.stop(TIMEOUT);
      third.start();
      cluster.awaitHealthy();

      // A removed member stays out, although every file names it.
      first.stop(TIMEOUT);
      absent.operate("member", "remove", first.name(), "--force");
      first.start();
      cluster.await(
          "the removed agent to be rejected",
          TIMEOUT,
          () ->
              added.log().stream()
                  .anyMatch(it -> it.contains("rejected the TLS certificate of CN=" + first)));
      assertThat(absent.operate("print-config", "haproxy"))
          .contains(added.place().postgres(), third.place().postgres())
          .doesNotContain(first.place().postgres());
      assertThat(absent.terminal("doctor").run())
          .contains(added.name())
          .doesNotContain(first.place().host() + ":", "has changed");

      cluster.awaitQuorum(added, 2);
      added.crash();
      assertThat(cluster.awaitHealthy(List.of(absent, third)).query("TABLE kept"))
          .containsExactly("1");
    }
  }

  @Test
  void aMemberThatWasRemovedFromTheFilesDoesNotKeepARestartedAgentOut() {
    assumeTrue(Network.isPossible(), "network namespaces need root");
    try (var cluster = TestCluster.initialized("removed-from-files", Network.Family.IPV4)) {
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 2);
      var standby = cluster.others(leader).getFirst();
      var removed = cluster.others(leader).getLast();
      var entry = "    %s: %s\n".formatted(removed, removed.place().agent());

      // The standby rejoins first, so the Pekko cluster outlives the restarts of both agents.
      standby.stop(TIMEOUT);
      standby.edit(entry, "");
      standby.start();
      cluster.await(
          "the standby to rejoin",
          TIMEOUT,
          () -> standby.rest().metric("matriarch_members_joined").orElse(0.0) >= 2);

      removed.stop(TIMEOUT);
      leader.operate("member", "remove", removed.name(), "--force");
      leader.edit(entry, "");
      leader.operate("restart-agent", leader.name(), "--force");

      assertThat(cluster.awaitHealthy(List.of(leader, standby))).isEqualTo(leader);
    }
  }

  @Test
  void lostHostsFollowASurvivorThatTheyHadRemoved() {
    assumeTrue(Network.isPossible(), "network namespaces need root");
    try (var cluster = TestCluster.initialized("removed-survivor", Network.Family.IPV4)) {
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 2);
      var survivor = cluster.others(leader).getFirst();
      survivor.stop(TIMEOUT);
      leader.operate("member", "remove", survivor.name(), "--force");
      cluster.others(survivor).forEach(JvmNode::crash);

      assertThat(survivor.operate("recover-majority", "--cluster", "trial"))
          .contains("install a new key");
      var directory = Initialized.directory(cluster);
      survivor.operate("certificate", "renew", "" + directory, survivor.name());
      survivor.operate(
          "install",
          "--certificates",
          "--to=" + survivor.folder().resolve("etc"),
          "" + directory.resolve(survivor.name()));
      survivor.start();
      cluster.await(
          "the end of the promotion",
          TIMEOUT,
          () -> survivor.tryQuery("SELECT pg_current_wal_lsn()").isPresent());
      survivor.execute("CREATE TABLE recovered AS SELECT 1");

      for (var lost : cluster.others(survivor)) {
        lost.start();
        cluster.await(
            "the new table on " + lost,
            TIMEOUT,
            () -> lost.tryQuery("TABLE recovered").isPresent());
      }
      assertThat(cluster.awaitHealthy()).isEqualTo(survivor);
    }
  }
}
