package dev.matriarch.actors.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("upgrade")
class RehearsalTest {
  /** Prints the estimate and the real duration. */
  @Test
  void largeObjectsAndTransactionsArePartOfTheEstimate() throws Exception {
    try (var server = OldServer.start("15", "", "")) {
      var host = server.host().postgres;
      server.host().execute("SELECT count(lo_create(0)) FROM generate_series(1, 60000)");
      var size = CatalogSize.of(host);
      assertThat(size.largeObjects()).isEqualTo(60_000);
      assertThat(size.transactionBytes()).isPositive();
      assertThat(size.shortages(server.directories(), true)).isEmpty();
      assertThat(new CatalogSize(0, 1L << 50, 0).shortages(server.directories(), false)).hasSize(1);

      var notes = new ArrayList<String>();
      var estimate = new Rehearsal(host, server.plan(false), notes::add).run();

      assertThat(notes).isEmpty();
      assertThat(estimate.parcelBytes()).isGreaterThan(size.transactionBytes());
      UpgradeDirectories.deleteAll(host);
      var next = server.createNext();
      var real =
          Rehearsal.time(() -> new PgUpgrade(server.stopFor(next), next, false).run(_ -> {}));
      System.out.printf("estimated %s as %s, and took %s%n", estimate.total(), estimate, real);
    }
  }

  /** By its path, test_decoding is not among the plugins that are allowed by default. */
  @Test
  void theOutputPluginsAreTriedWithTheSettingOfTheCluster() throws Exception {
    var plugin = "$libdir/test_decoding";
    try (var server =
        OldServer.start("17", ", output_plugin_libraries: '%s, missing'".formatted(plugin), "")) {
      server
          .host()
          .execute("SELECT pg_create_logical_replication_slot('s', '%s')".formatted(plugin));
      assertThat(new LogicalConsumers(server.host().postgres, server.plan(false)).plugins())
          .containsExactly(plugin);

      assertThat(
              MemberCheck.ofPlugins(
                  server.createNext(), server.directories(), List.of("missing", plugin)))
          .singleElement()
          .asString()
          .contains("cannot use the output plugin missing");
    }
  }
}
