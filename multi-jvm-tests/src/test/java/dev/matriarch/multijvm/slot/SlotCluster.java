package dev.matriarch.multijvm.slot;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.cluster.Subscriber;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import java.util.Collections;

/** What the tests of replication slots do to a cluster of three in quorum mode. */
final class SlotCluster {
  private SlotCluster() {}

  /** Creates the cluster without starting it. */
  static TestCluster of(String name, PostgresPrograms programs) {
    var cluster = TestCluster.inQuorumMode(name, 3, "postgresql.parameters.wal_level", "logical");
    cluster.nodes().forEach(it -> it.setPrograms(programs));
    return cluster;
  }

  static void start(TestCluster cluster) {
    cluster.startAll();
    whole(cluster).execute("CREATE PUBLICATION everything FOR ALL TABLES");
  }

  static JvmNode whole(TestCluster cluster) {
    var leader = cluster.awaitHealthy();
    cluster.awaitQuorum(leader, 2);
    return leader;
  }

  static void configure(TestCluster cluster, String json) {
    var answer = cluster.leader().rest().patch("/config", json, TestCluster.TIMEOUT);
    assertThat(answer.ok()).as(answer.body()).isTrue();
  }

  /** Its entry in {@code GET /slots}. */
  static JsonNode slot(JvmNode node, String name) {
    return node.rest().json("/slots").stream()
        .flatMap(JsonNode::valueStream)
        .filter(it -> it.path("name").asText().equals(name))
        .findFirst()
        .orElse(MissingNode.getInstance());
  }

  /**
   * Waits until the slot is ready on both standbys. A logical slot advances only at a record of the
   * running transactions, which a checkpoint writes.
   */
  static JvmNode awaitReady(TestCluster cluster, String name) {
    var leader = whole(cluster);
    Await.until(
        "slot %s to be ready".formatted(name),
        TestCluster.TIMEOUT,
        () -> {
          var slot = slot(leader, name);
          var isReady =
              slot.path("state").asText().equals("ready") && slot.path("ready_on").size() == 2;
          if (!isReady) {
            leader.execute("CHECKPOINT");
          }
          return isReady;
        },
        () -> leader.rest().get("/slots").body() + "\n" + cluster.state());
    return whole(cluster);
  }

  static Rest.Answer ask(String request, JvmNode leader, JvmNode candidate) {
    var body = "{\"leader\": \"%s\", \"candidate\": \"%s\"}".formatted(leader, candidate);
    return leader.rest().post(request, body, TestCluster.TIMEOUT);
  }

  static void switchOver(JvmNode leader, JvmNode candidate) {
    assertThat(ask("/switchover", leader, candidate).body())
        .isEqualTo("Successfully switched over to \"%s\"", candidate);
  }

  /** Returns the new leader; the old one stays down. */
  static JvmNode failOver(TestCluster cluster, JvmNode leader) {
    leader.crash();
    return cluster.awaitHealthy(cluster.others(leader));
  }

  /** A connection string that finds the primary. */
  static String primary(TestCluster cluster, String user, String password) {
    var ports =
        cluster.nodes().stream().map(it -> Integer.toString(it.place().postgresPort())).toList();
    return "host=%s port=%s dbname=postgres user=%s password=%s target_session_attrs=read-write connect_timeout=2"
        .formatted(
            String.join(",", Collections.nCopies(ports.size(), "127.0.0.1")),
            String.join(",", ports),
            user,
            password);
  }

  /** A running subscriber with these options of {@code CREATE SUBSCRIPTION}. */
  static Subscriber subscriber(TestCluster cluster, PostgresPrograms programs, String options) {
    var subscriber = new Subscriber(cluster, programs);
    subscriber.subscribe(primary(cluster, "postgres", NodeFile.PASSWORD), options);
    return subscriber;
  }
}
