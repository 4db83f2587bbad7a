package dev.matriarch.multijvm.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.store.EtcdServers;
import dev.matriarch.multijvm.trial.Trial;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A chain of three members in strict mode loses each of them in turn. */
@Tag("topology")
class CascadeTest {
  private static final ClusterSettings STRICT =
      TestCluster.quorumMode().with("synchronous_mode_strict", "true");

  @Test
  void commitsContinueAndNoMemberIsCloned() {
    try (var cluster = TestCluster.onLoopback("cascade", 3, STRICT)) {
      loseEachInTurn(cluster);
    }
  }

  @Test
  void theSameHoldsWithEtcd() {
    assumeTrue(Network.isPossible() && EtcdServers.isPossible(), "needs root, iproute2 and etcd");
    try (var cluster = TestCluster.onVirtualNetwork("cascade-etcd", 3, STRICT)) {
      var etcd = EtcdServers.start(List.of(4), cluster.network()::join, cluster.folder());
      cluster.useEtcd(etcd.hosts());
      loseEachInTurn(cluster);
    }
  }

  private static void loseEachInTurn(TestCluster cluster) {
    cluster.startAll();
    try (var trial = Trial.on(cluster)) {
      var leader = cluster.leader();
      var parent = cluster.others(leader).getFirst();
      var child = cluster.others(leader).getLast();
      var marks = cluster.nodes().stream().collect(Collectors.toMap(it -> it, JvmNode::logMark));

      child.setTags(Map.of("replicatefrom", parent.name()));
      child.hangUp();
      awaitStream(cluster, parent, child);
      assertThat(cluster.withRole(leader, "quorum_standby")).containsExactly(parent);
      cluster.await(
          "the tree",
          TestCluster.TIMEOUT,
          () -> leader.rest().get("/explain").body().contains("it streams from " + parent));
      assertThat(leader.operate("topology")).contains("| + " + parent, "|   + " + child);

      child.crash();
      trial.awaitRow();
      child.start();
      awaitStream(cluster, parent, child);

      parent.crash();
      trial.awaitRow();
      awaitStream(cluster, leader, child);
      cluster.await(
          "the reason",
          TestCluster.TIMEOUT,
          () ->
              leader
                  .rest()
                  .get("/cluster")
                  .body()
                  .contains("streams from the leader instead of " + parent));
      parent.start();
      awaitStream(cluster, parent, child);

      leader.crash();
      trial.awaitRow();
      leader.start();
      trial.verify();
      marks.forEach((node, mark) ->
          assertThat(node.logSince(mark)).noneMatch(it -> it.contains("creating a replica")));
    }
  }

  private static void awaitStream(TestCluster cluster, JvmNode source, JvmNode standby) {
    var sender =
        "SELECT pid FROM pg_stat_replication WHERE state = 'streaming' AND application_name LIKE '%s%%'"
            .formatted(standby);
    cluster.await(
        "%s streaming from %s".formatted(standby, source),
        TestCluster.TIMEOUT,
        () -> source.tryQuery(sender).isPresent());
  }
}
