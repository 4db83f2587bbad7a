package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.multijvm.sweep.SweptRepository;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code restore --dump}, followed by the commands that it prints. */
@Tag("restore")
class RestoreDumpTest {
  private TestCluster cluster;

  @AfterEach
  void end() {
    cluster.close();
  }

  @Test
  void aDroppedTableIsLoadedBackIntoASecureClusterAfterAFailover() {
    cluster = TestCluster.asShipped("restore-dump", Network.Family.IPV4);
    Initialized.setUp(cluster, "--secure");
    var leader = start();
    sql(leader, "app", "CREATE TABLE orders AS SELECT 1 AS n; CREATE TABLE kept (n int)");
    var time = now(leader);
    sql(leader, "app", "DROP TABLE orders; INSERT INTO kept VALUES (2)");

    assertThatThrownBy(() -> dump(leader, time, "--table=order"))
        .hasMessageContainingAll("table order does not exist", "public.orders", "keeps the");
    var output = dump(leader, time, "--table=orders", "--force");

    var owner = cluster.others(leader).stream().filter(it -> output.contains("root on " + it));
    var standby = owner.findFirst().orElseThrow();
    assertThat(output).contains(standby + " uses the copy that it has kept", "sslmode=verify-full");
    assertThat(copies()).isEmpty();
    assertThat(standby.terminal("doctor").run())
        .contains(name(output) + ".dump")
        .doesNotContain("old data directory");

    cluster.awaitQuorum(leader, 2);
    var successor =
        cluster.others(leader).stream().filter(it -> it != standby).findFirst().orElseThrow();
    leader.operate("switchover", "--candidate", successor.name(), "--force");
    leader.crash();
    cluster.awaitPrimary(List.of(successor), TestCluster.TIMEOUT);
    run(standby, output);

    assertThat(
            sql(successor, "app", "TABLE %s.orders UNION ALL TABLE kept".formatted(name(output))))
        .isEqualTo("1\n2");
    assertThat(standby.operate("restore", "--dump", "--on=" + standby)).contains("No dump");
  }

  @Test
  void aDroppedDatabaseIsDumpedWithEtcd() {
    cluster = TestCluster.onLoopback("restore-dump-etcd", 1, TestCluster.quorumMode());
    cluster.useOwnEtcd();
    var node = start();
    sql(node, "app", "CREATE TABLE orders AS SELECT 1 AS n");
    sql(node, "app", "CREATE TABLE \"it's\" AS SELECT 2 AS n");
    sql(node, "app", "TRUNCATE \"it's\"");
    assertThat(node.operate("restore", "--list-drops"))
        .contains("app: truncated public.\"it's\"", "'--table=public.\"it'\\''s\"'");
    // The archive is searched in parts of 16 segments.
    for (var i = 0; i < 17; i++) {
      node.query("SELECT txid_current(), pg_switch_wal()");
    }
    node.execute("DROP DATABASE app");
    var drops = node.operate("restore", "--list-drops");
    assertThat(drops)
        .containsSubsequence("app: dropped the database", "truncated", "Found 2 drops");
    var words = drops.strip().lines().toList().getLast().strip().split(" ", -1);

    var output = node.operate("restore", Arrays.copyOfRange(words, 2, words.length));

    assertThat(copies()).isEmpty();
    node.killAgent();
    node.start();
    cluster.awaitHealthy();
    assertThat(output).endsWith(node.operate("restore", "--dump"));
    run(node, output);
    assertThat(sql(node, name(output), "TABLE orders")).isEqualTo("1");
  }

  @Test
  void noCopyOutlivesItsDumpOrReplacesTheData() {
    cluster = TestCluster.onLoopback("restore-dump-ends", 1, TestCluster.quorumMode());
    // An agent that runs as root does not pass peer authentication.
    cluster
        .node(1)
        .edit("- local all all peer", "- local all all trust\n    - host app all all reject");
    var node = start();
    sql(node, "app", "CREATE TABLE orders AS SELECT 1 AS n");
    var time = now(node);

    assertThatThrownBy(() -> dump(node, time, "--table=none")).hasMessageContaining("keeps the");
    assertThat(copies()).hasSize(1);
    assertThat(node.terminal("doctor").run()).doesNotContain("old data directory");
    assertThatThrownBy(() -> node.operate("restore", "--replace-data", "--force"))
        .hasMessageContaining("no restore is in progress");
    node.killAgent();
    node.start();
    cluster.await("the deletion of the copy", TestCluster.TIMEOUT, () -> copies().isEmpty());
    cluster.awaitHealthy();
    assertThatThrownBy(() -> node.operate("restore", "--dump"))
        .hasMessageContaining("the agent was restarted");

    var begin = "{\"step\": \"begin\", \"to\": \"%s\", \"database\": \"app\"}".formatted(time);
    assertThat(node.rest().post("/dump", begin, TestCluster.TIMEOUT).ok()).isTrue();
    assertThat(node.rest().post("/dump", "{\"step\": \"abort\"}", TestCluster.TIMEOUT).body())
        .contains("it was aborted");
    assertThat(copies()).isEmpty();

    var output = dump(node, time, "--table=orders");
    assertThat(output).contains("The superuser could not log in", "local socket");
    run(node, output);
    assertThat(sql(node, "app", "TABLE %s.orders".formatted(name(output)))).isEqualTo("1");

    var psql = commands(node.operate("restore", "--to", time)).getFirst();
    assertThat(
            node.onHost(List.of("sh", "-c", psql + " -XAtc 'TABLE orders'"))
                .from(Path.of("/"))
                .require())
        .isEqualToIgnoringWhitespace("1");
    node.operate("restore", "--abort");
  }

  private JvmNode start() {
    SweptRepository.of(cluster, "newest");
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    leader.operate("backup");
    // pgBackRest records the end of a backup in whole seconds.
    var second = Instant.now().getEpochSecond();
    cluster.await(
        "the next second", TestCluster.TIMEOUT, () -> Instant.now().getEpochSecond() > second);
    leader.execute("CREATE DATABASE app");
    return leader;
  }

  private static String dump(JvmNode node, String time, String... options) {
    var words = new ArrayList<>(List.of("--to", time, "--dump", "--database=app"));
    words.addAll(List.of(options));
    var output = node.operate("restore", words.toArray(String[]::new));
    System.out.println(output);
    return output;
  }

  /** Loads the dump and deletes it. */
  private static void run(JvmNode node, String output) {
    assertThat(commands(output)).hasSize(2);
    commands(output).forEach(it -> node.onHost(List.of("sh", "-c", it)).require());
  }

  private static List<String> commands(String output) {
    return output.lines().filter(it -> it.matches("  (runuser|rm) .*")).toList();
  }

  private static String name(String output) {
    return Pattern.compile("restored_\\d+_\\d+")
        .matcher(output)
        .results()
        .findFirst()
        .orElseThrow()
        .group();
  }

  private static String sql(JvmNode node, String database, String sql) {
    var port = Integer.toString(node.place().postgresPort());
    var psql = List.of("psql", "-XAtq", "-h", node.folder().toString(), "-p", port, "-c", sql);
    var words = new ArrayList<>(List.of("runuser", "-u", "postgres", "--"));
    words.addAll(psql);
    return node.onHost(words)
        .with(Map.of("PGDATABASE", database))
        .from(Path.of("/"))
        .require()
        .strip();
  }

  private static String now(JvmNode primary) {
    return primary.query("SELECT clock_timestamp()::text").getFirst();
  }

  private List<Path> copies() {
    return cluster.nodes().stream()
        .flatMap(it -> UncheckedFiles.list(it.folder()).stream())
        .filter(it -> it.toString().endsWith(".restore-dump"))
        .toList();
  }
}
