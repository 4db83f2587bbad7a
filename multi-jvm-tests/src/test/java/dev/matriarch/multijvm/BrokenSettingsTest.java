package dev.matriarch.multijvm;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster whose WAL archive hangs, and that is given settings with which no server starts. */
@Tag("operations")
class BrokenSettingsTest {
  /**
   * Unless the hanging command is canceled, each step takes {@link JvmNode#PG_CTL_TIMEOUT} or never
   * ends.
   */
  private static final Duration PROMPT = JvmNode.PG_CTL_TIMEOUT.dividedBy(2);

  /** Hangs while the file exists, which is beside the nodes' directories. */
  private static final String HANGS = "test -e ../../hangs && sleep 1000; ";

  private static final TestCluster CLUSTER =
      TestCluster.onLoopback(
          "broken-settings",
          3,
          TestCluster.quorumMode()
              // A switched WAL segment looks like a lag of 16 MB until the standbys report again.
              .with("maximum_lag_on_failover", "1GB")
              .with("postgresql.parameters.archive_mode", "'on'")
              .with("postgresql.parameters.archive_command", HANGS + "true")
              .with("postgresql.parameters.restore_command", HANGS + "false"));

  @BeforeAll
  static void start() {
    CLUSTER.startAll();
  }

  @AfterAll
  static void end() {
    CLUSTER.close();
  }

  @Test
  void neitherASwitchoverNorAFailoverWaitsForTheArchive() throws IOException {
    var first = CLUSTER.awaitHealthy();
    CLUSTER.awaitQuorum(first, 2);
    var hangs = Files.createFile(CLUSTER.folder().resolve("hangs"));
    try {
      first.execute("CREATE TABLE kept AS SELECT 1 AS id; SELECT pg_switch_wal()");

      var order = "{\"leader\": \"%s\"}".formatted(first);
      var answer = first.rest().post("/switchover", order, PROMPT);
      assertThat(answer.status()).as(answer.body() + CLUSTER.state()).isEqualTo(200);
      CLUSTER.await("both standbys to stream", PROMPT, () -> CLUSTER.isHealthy(CLUSTER.nodes()));
      var second = CLUSTER.leader();
      assertThat(second).isNotEqualTo(first);
      CLUSTER.awaitQuorum(second, 2);
      second.execute("INSERT INTO kept VALUES (2)");

      second.crash();
      var rest = CLUSTER.others(second);
      CLUSTER.await("a primary with a standby", PROMPT, () -> CLUSTER.isHealthy(rest));
      assertThat(CLUSTER.leader().query("SELECT id FROM kept ORDER BY id"))
          .containsExactly("1", "2");
    } finally {
      Files.delete(hangs);
      CLUSTER.startAll();
    }
  }

  @Test
  void aMissingLibraryIsRefused() {
    var answer = set(CLUSTER.awaitHealthy(), "shared_preload_libraries", "\"not_installed\"");

    assertThat(answer.status()).isEqualTo(400);
    assertThat(answer.body()).contains("could not access file \"not_installed\"");
  }

  @Test
  void aRequestBeyondALimitIsRefusedAndTheLeaderStays() {
    var leader = CLUSTER.awaitHealthy();
    var rest = CLUSTER.others(leader).getFirst().rest();
    var deep = "{\"a\":".repeat(990) + "1" + "}".repeat(990);
    assertThat(rest.patch("/config", deep, TIMEOUT).body()).contains("32 levels");
    var large = "\"%s\"".formatted("x".repeat(40_000));
    assertThat(rest.patch("/config", "{\"one\": %s}".formatted(large), TIMEOUT).status())
        .isEqualTo(200);
    assertThat(rest.patch("/config", "{\"two\": %s}".formatted(large), TIMEOUT).body())
        .contains("the limit is 61440", "nothing was changed");
    assertThat(rest.patch("/config", "{\"one\": null}", TIMEOUT).status()).isEqualTo(200);
    assertThat(rest.patch("/config", "{\"max_connections\": 300}", TIMEOUT).body())
        .contains("edit-config -p max_connections=VALUE");
    assertThat(CLUSTER.leader()).isEqualTo(leader);
  }

  @Test
  void patchesThatArriveTogetherAreAllMerged() {
    var rest = CLUSTER.awaitHealthy().rest();
    var keys = List.of("tool1", "tool2", "tool3", "tool4");
    try (var clients = Executors.newVirtualThreadPerTaskExecutor()) {
      var answers =
          keys.stream()
              .map("{\"%s\": 1}"::formatted)
              .map(it ->
                  CompletableFuture.supplyAsync(() -> rest.patch("/config", it, TIMEOUT), clients))
              .toList();
      assertThat(answers).allSatisfy(it -> assertThat(it.join().status()).isEqualTo(200));
    }
    assertThat(rest.json("/config").orElseThrow().fieldNames()).toIterable().containsAll(keys);
  }

  @Test
  void theListNamesTheMemberThatOverridesAParameter() {
    var leader = CLUSTER.awaitHealthy();
    var standby = CLUSTER.others(leader).getFirst();
    standby.execute("ALTER SYSTEM SET work_mem = '5MB'");
    try {
      assertThat(set(leader, "work_mem", "\"9MB\"").status()).isEqualTo(200);
      CLUSTER.await("the problem", TIMEOUT, () -> showsOverride(leader));
      assertThat(leader.operate("list"))
          .containsPattern(standby.name() + ".*ALTER SYSTEM overrides the configured work_mem");
    } finally {
      standby.execute("ALTER SYSTEM RESET work_mem");
    }
    CLUSTER.await("its end", TIMEOUT, () -> !showsOverride(leader));
  }

  /** A standby that is restarted before its primary keeps the higher value, and says so. */
  @Test
  void aRollingRestartLowersALimitOnAllMembers() {
    var leader = CLUSTER.awaitHealthy();
    assertThat(set(leader, "max_locks_per_transaction", "40").status()).isEqualTo(200);
    var standby = CLUSTER.others(leader).getFirst();
    assertThat(standby.rest().post("/restart", "", TIMEOUT).status()).isEqualTo(200);
    assertThat(standby.query("SHOW max_locks_per_transaction")).doesNotContain("40");
    CLUSTER.awaitHealthy();
    CLUSTER.await(
        "three pending restarts",
        TIMEOUT,
        () ->
            leader
                .rest()
                .json("/cluster")
                .filter(it -> it.findValues("pending_restart").size() == 3)
                .isPresent());

    var said = leader.operate("restart", "--rolling", "--pending", "--force");

    assertThat(CLUSTER.awaitHealthy()).as(said).isEqualTo(leader);
    for (var node : CLUSTER.nodes()) {
      assertThat(node.query("SHOW max_locks_per_transaction")).as(said).containsExactly("40");
    }
  }

  /** No trial opens the log. */
  @Test
  void anAcceptedValueThatFailsTheStartCostsNoMember() {
    var leader = CLUSTER.awaitHealthy();
    CLUSTER.await(
        "a record of each start",
        TIMEOUT,
        () ->
            CLUSTER.nodes().stream()
                .allMatch(it -> Files.exists(it.stateDir().resolve("control/started-with"))));
    try {
      assertThat(set(leader, "log_directory", "\"/proc/none\"").status()).isEqualTo(200);
      assertThat(set(leader, "logging_collector", "\"on\"").status()).isEqualTo(200);
      for (var node : List.of(CLUSTER.others(leader).getFirst(), leader)) {
        CLUSTER.await(
            "the change",
            TIMEOUT,
            () ->
                node.query(
                        "SELECT pending_restart FROM pg_settings WHERE name = 'logging_collector'")
                    .contains("t"));

        var answer = node.rest().post("/restart", "", TIMEOUT);

        assertThat(answer.status()).as(answer.body()).isEqualTo(200);
        assertThat(CLUSTER.awaitHealthy()).isEqualTo(leader);
        assertThat(node.query("SHOW matriarch.previous").getFirst()).contains("logging_collector");
      }
      CLUSTER.await(
          "the report",
          TIMEOUT,
          () -> leader.rest().json("/cluster").toString().contains("with the previous log"));
    } finally {
      set(leader, "logging_collector", "null");
      set(leader, "log_directory", "null");
    }
  }

  private static boolean showsOverride(JvmNode node) {
    var cluster = node.rest().json("/cluster").orElseThrow().toString();
    return cluster.contains("ALTER SYSTEM overrides the configured work_mem");
  }

  @Test
  void aServerThatWouldNotStartIsLeftRunning() {
    CLUSTER.awaitHealthy();
    var before = CLUSTER.nodes().stream().map(JvmNode::guarded).toList();
    CLUSTER.nodes().forEach(it -> it.execute("ALTER SYSTEM SET shared_preload_libraries = gone"));
    try {
      assertThatThrownBy(() -> CLUSTER.leader().operate("restart", "--force"))
          .hasMessageContainingAll("was not restarted", "could not access file \"gone\"");
      assertThat(CLUSTER.nodes().stream().map(JvmNode::guarded)).isEqualTo(before);
    } finally {
      CLUSTER.nodes().forEach(it -> it.execute("ALTER SYSTEM RESET shared_preload_libraries"));
    }
  }

  /**
   * A trial start misses this error: the server opens its sockets after it has created shared
   * memory.
   */
  @Test
  void theRestartStopsAtTheFirstStandbyThatDoesNotComeBack() throws IOException {
    var leader = CLUSTER.awaitHealthy();
    var first = CLUSTER.others(leader).getFirst();
    var rest = CLUSTER.others(first);
    var before = rest.stream().map(JvmNode::guarded).toList();
    CLUSTER.nodes().forEach(it -> it.execute("ALTER SYSTEM SET unix_socket_directories = '/gone'"));
    try {
      assertThatThrownBy(() -> leader.operate("restart", "--force"))
          .hasMessageContainingAll(
              "could not start PostgreSQL again", "could not create lock file \"/gone/");
      assertThat(rest.stream().map(JvmNode::guarded)).isEqualTo(before);
    } finally {
      for (var node : CLUSTER.nodes()) {
        var file = node.dataDir().resolve("postgresql.auto.conf");
        var lines = Files.readAllLines(file);
        Files.write(file, lines.stream().filter(it -> !it.contains("/gone")).toList());
      }
    }
  }

  private static Rest.Answer set(JvmNode node, String name, String json) {
    var patch = "{\"postgresql\": {\"parameters\": {\"%s\": %s}}}".formatted(name, json);
    return node.rest().patch("/config", patch, TIMEOUT);
  }
}
