package dev.matriarch.multijvm.bench.footprint;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Makes a site large. Each unit of the scale adds 20 databases of 500 files, 200 roles, 100 access
 * rules and 10 slots.
 */
record Growth(Site site, int scale) {
  private static final String EACH =
      "DO $$ BEGIN FOR n IN 1..%d LOOP EXECUTE format('%s', n); END LOOP; END $$";

  void grow() {
    var leader = site.primary();
    configure(leader, Map.of("postgresql", Map.of("parameters", slotLimit())));
    var nodes = site.hosts().nodes();
    await("a pending restart", nodes, "count(*) = 1 FROM pg_settings WHERE pending_restart");
    for (var node :
        Stream.concat(site.hosts().others(leader).stream(), Stream.of(leader)).toList()) {
      site.cluster().command(leader, "restart", "--force", "trial", node.name()).require();
      var _ = site.primary();
    }
    leader = site.primary();
    addCatalog(leader);
    addRulesAndSlots(site.primary());
  }

  private Map<String, Object> slotLimit() {
    return Map.of("max_replication_slots", 10 * scale + 10);
  }

  /** A new database has about 300 files. A copy of its files writes hardly any WAL. */
  private void addCatalog(JvmNode leader) {
    leader.executeSlow(EACH.formatted(200 * scale, "CREATE ROLE role%s LOGIN"));
    var psql = PostgresPrograms.usual().folder() + "/psql";
    var template = "postgresql://postgres@%s/template1".formatted(leader.place().postgres());
    leader
        .onHost(List.of(psql, "-Xc", EACH.formatted(200, "CREATE TABLE table%s (n int)"), template))
        .with(Map.of("PGPASSWORD", NodeFile.PASSWORD))
        .require();
    var copies =
        IntStream.rangeClosed(1, 20 * scale)
            .mapToObj("CREATE DATABASE db%d STRATEGY file_copy"::formatted);
    leader.executeSlow(copies.toArray(String[]::new));
  }

  private void addRulesAndSlots(JvmNode leader) {
    var rules =
        new ArrayList<>(
            leader.query(
                "SELECT l FROM regexp_split_to_table(pg_read_file('pg_hba.conf'), '\\n') l WHERE l"
                    + " ~ '^[a-z]'"));
    IntStream.rangeClosed(1, 100 * scale)
        .mapToObj(it ->
            "host db%d role%d 10.9.%d.%d/32 scram-sha-256"
                .formatted(it % (20 * scale) + 1, it, it / 250, it % 250 + 1))
        .forEach(rules::add);
    var slots =
        IntStream.rangeClosed(1, 10 * scale)
            .boxed()
            .collect(Collectors.toMap("slot%d"::formatted, _ -> Map.of("type", "physical")));
    configure(leader, Map.of("postgresql", Map.of("pg_hba", rules), "slots", slots));
    var nodes = site.hosts().nodes();
    if (site.product() == Product.PATRONI) {
      nodes.forEach(site.cluster()::removeOwnAccessRules);
    }
    await("the rules", nodes, "count(*) > %d FROM pg_hba_file_rules".formatted(100 * scale));
    await("the slots", nodes, "count(*) >= %d FROM pg_replication_slots".formatted(10 * scale));
  }

  private void configure(JvmNode leader, Map<String, Object> patch) {
    var file = site.hosts().folder().resolve("patch.json");
    UncheckedFiles.write(file, new ObjectMapper().valueToTree(patch).toString());
    site.cluster().command(leader, "edit-config", "--force", "--apply", "" + file).require();
  }

  private void await(String what, List<JvmNode> nodes, String query) {
    site.hosts()
        .await(
            what,
            TestCluster.TIMEOUT,
            () ->
                nodes.stream()
                    .allMatch(it -> it.tryQuery("SELECT " + query).equals(Optional.of("t"))));
  }
}
