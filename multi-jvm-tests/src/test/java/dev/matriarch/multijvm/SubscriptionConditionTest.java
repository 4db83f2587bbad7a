package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A synchronous cluster that is a logical subscriber with PostgreSQL's defaults. */
@Tag("operations")
class SubscriptionConditionTest {
  private static final String PROMISE = "no acknowledged commit would be lost";
  private static final String NO_PROMISE = "a lowered synchronous_commit could be lost";

  @Test
  void aNewSubscriptionIsProtectedOnceAndTheForecastFollowsTheSettings() {
    try (var cluster = TestCluster.inQuorumMode("subscription-condition", 3)) {
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      cluster.awaitQuorum(leader, 2);
      var standby = cluster.others(leader).getFirst();

      subscribe(cluster, leader, "orders");
      assertThat(standby.operate("events")).contains("new subscription orders");
      awaitListing(cluster, standby, PROMISE);

      leader.execute("ALTER SUBSCRIPTION orders SET (synchronous_commit = off)");
      leader.operate("switchover", "--force", "--candidate", standby.name());
      cluster.awaitQuorum(standby, 2);
      subscribe(cluster, standby, "later");
      var statement = "ALTER SUBSCRIPTION orders SET (synchronous_commit = on)";
      awaitListing(cluster, leader, statement);
      assertThat(leader.operate("list")).contains(NO_PROMISE);
      assertThat(leader.terminal("doctor", "-f", "tsv").run())
          .containsPattern("(?i)\\berror\\t.*off for subscription orders");

      standby.execute(statement);
      awaitListing(cluster, leader, PROMISE);
      leader.operate("edit-config", "--force", "-p", "synchronous_commit=off");
      assertThat(leader.operate("list")).contains(NO_PROMISE);
    }
  }

  private static void subscribe(TestCluster cluster, JvmNode primary, String name) {
    primary.execute(
        "CREATE SUBSCRIPTION %s CONNECTION '' PUBLICATION p WITH (connect = false)"
            .formatted(name));
    cluster.await(
        "the protection of " + name,
        TestCluster.TIMEOUT,
        () -> primary.rest().get("/event-log").body().contains("new subscription " + name));
    assertThat(primary.query("SELECT subname FROM pg_subscription WHERE subsynccommit = 'on'"))
        .containsExactly(name);
  }

  private static void awaitListing(TestCluster cluster, JvmNode node, String text) {
    cluster.await(
        text, TestCluster.TIMEOUT, () -> node.rest().get("/cluster").body().contains(text));
  }
}
