package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.TestCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A synchronous cluster that is a logical subscriber with PostgreSQL's defaults. */
@Tag("operations")
class SubscriptionConditionTest {
  @Test
  void listNamesTheSubscriptionAndTheStatementThatProtectsIt() {
    try (var cluster = TestCluster.inQuorumMode("subscription-condition", 3)) {
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      var standby = cluster.others(leader).getFirst();

      leader.execute(
          "CREATE SUBSCRIPTION orders CONNECTION '' PUBLICATION p WITH (connect = false)");

      cluster.await(
          "the condition",
          TestCluster.TIMEOUT,
          () -> standby.operate("list").contains("for subscription orders in database postgres"));
      assertThat(standby.operate("list"))
          .contains("ALTER SUBSCRIPTION orders SET (synchronous_commit = on)");
    }
  }
}
