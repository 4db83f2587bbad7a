package dev.matriarch.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("upgrade")
class SubscriptionCheckTest {
  @Test
  void whatPgUpgradeWouldRefuseOrLoseIsKnownBeforeThePrimaryStops() throws Exception {
    try (var server = OldServer.start("17.10", "", "")) {
      var host = server.host();
      for (var i = 1; i <= 11; i++) {
        host.execute(
            "CREATE SUBSCRIPTION s%d CONNECTION '' PUBLICATION p WITH (connect = false)"
                .formatted(i));
      }
      host.execute(
          """
          SELECT pg_replication_origin_create('importer');
          CREATE TABLE t ();
          INSERT INTO pg_subscription_rel SELECT oid, 't'::regclass, 'd' FROM pg_subscription WHERE subname = 's3'
          """);
      var subscriptions = new SubscriptionCheck(host.postgres, server.plan(false));

      assertThat(subscriptions.lost()).containsExactly("origin importer");
      assertThat(subscriptions.problems())
          .singleElement()
          .asString()
          .contains("s3 in the database postgres has not finished copying");
      assertThat(subscriptions.shortage(Map.of()).orElseThrow())
          .contains("max_active_replication_origins above 11");
      assertThat(subscriptions.shortage(Map.of("max_active_replication_origins", "20"))).isEmpty();

      host.execute("UPDATE pg_subscription_rel SET srsubstate = 'r'");
      assertThat(subscriptions.problems()).isEmpty();
      var next = server.createNext();
      assertThat(new PgUpgrade(server.stopFor(next), next, false).run(_ -> {})).isEmpty();
    }
  }
}
