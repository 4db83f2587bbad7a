package dev.matriarch.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.postgres.TestPrograms;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("upgrade")
class UpgradeTrialTest {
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
      var estimate = new UpgradeTrial(host, server.plan(false), notes::add).run();

      assertThat(notes).isEmpty();
      assertThat(estimate.parcelBytes()).isGreaterThan(size.transactionBytes());
      UpgradeDirectories.deleteAll(host);
      var next = server.createNext();
      var real =
          UpgradeTrial.time(() -> new PgUpgrade(server.stopFor(next), next, false).run(_ -> {}));
      System.out.printf("estimated %s as %s, and took %s%n", estimate.total(), estimate, real);
    }
  }

  @Test
  void theWarningsOfPgUpgradeAreShownWithTheirLists() throws Exception {
    try (var server = OldServer.start("17.10", "", "")) {
      var host = server.host().postgres;
      server
          .host()
          .execute(
              "CREATE TABLE users (name text COLLATE pg_c_utf8); CREATE UNIQUE INDEX folded ON"
                  + " users (lower(name))");

      var notes = new ArrayList<String>();
      var _ = new UpgradeTrial(host, server.plan(false), notes::add).run();
      UpgradeDirectories.deleteAll(host);
      var next = server.createNext();
      notes.addAll(new PgUpgrade(server.stopFor(next), next, false).run(_ -> {}));

      assertThat(notes)
          .hasSize(2)
          .allSatisfy(it ->
              assertThat(it)
                  .startsWith("pg_upgrade warns: Your installation contains")
                  .contains("Unicode", "public.folded")
                  .doesNotContain("Checking"));
      assertThat(next.directory().resolve("pg_upgrade_output.d")).doesNotExist();
    }
  }

  @Test
  void loginTriggersAndTimeoutsDoNotApplyToTheUpgrade() throws Exception {
    try (var server = OldServer.start("18", "", "")) {
      var host = server.host().postgres;
      server
          .host()
          .execute(
              """
              CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql
                AS 'BEGIN RAISE EXCEPTION ''not an application''; END';
              CREATE EVENT TRIGGER refuse ON login EXECUTE FUNCTION refuse();
              ALTER ROLE postgres SET transaction_timeout = '1ms'
              """);
      var notes = new ArrayList<String>();
      var _ = new UpgradeTrial(host, server.plan(false), notes::add).run();
      assertThat(notes).isEmpty();
    }
  }

  /** As with an old version of PostGIS, whose newer library lacks a function. */
  @Test
  void theFunctionsOfTheInstalledExtensionsAreLookedUp() throws Exception {
    try (var server = OldServer.start("17.10", "", "")) {
      server
          .host()
          .execute(
              """
              CREATE EXTENSION hstore;
              UPDATE pg_proc SET prosrc = 'removed' WHERE proname = 'akeys';
              UPDATE pg_proc SET probin = 'gone' WHERE proname LIKE 'ghstore%'
              """);

      assertThat(MemberCheck.ofLibraries(server.createNext(), server.directories()))
          .satisfiesExactly(
              it -> assertThat(it).contains("could not find function \"removed\"", "ALTER EXT"),
              it -> assertThat(it).contains("could not access file \"gone\""));
    }
  }

  /** pg_cron can be created only in the database that its setting names. */
  @Test
  void theCopyOfTheSchemaCanHavePgCronInAnotherDatabase() throws Exception {
    assumeTrue(
        Files.exists(TestPrograms.unpacked("postgresql", "15").resolve("../lib/pg_cron.so")),
        "without pg_cron for PostgreSQL 15");
    try (var server =
        OldServer.start("15", ", shared_preload_libraries: pg_cron, cron.database_name: app", "")) {
      var host = server.host().postgres;
      var work = server.directories().createDirectory(server.directories().work());
      var copy =
          new ScratchCluster(
              Programs.of(host, 15), ServerFacts.of(host), server.directories().next(), work);
      copy.create(Optional.empty());
      var script =
          Files.writeString(
              work.resolve("schema.sql"),
              "CREATE DATABASE app;\n\\connect app\nCREATE EXTENSION pg_cron;\n");

      assertThat(copy.runScript(script)).isEmpty();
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
