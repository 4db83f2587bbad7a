package dev.matriarch.multijvm.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Routine operations: changing the configuration, a rolling restart, and reinitializing a member.
 */
@Tag("operations")
class OperateTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Duration BETWEEN_REQUESTS = Duration.ofMillis(20);

  private final TestCluster cluster = TestCluster.inQuorumMode("operate", 3);

  @AfterEach
  void end() {
    cluster.close();
  }

  @Test
  void settingsChangeServersRestartAndMembersAreReinitializedUnderTheSameLeader() {
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    leader.execute("CREATE TABLE kept AS SELECT generate_series(1, 1000) AS n");
    var others = cluster.others(leader);

    refused(others.getFirst(), "{\"postgresql\": {\"parameters\": {\"wrk_mem\": 1}}}", "wrk_mem");
    refused(leader, "{\"ttl\": \"soon\"}", "ttl");
    assertThat(leader.rest().patch("/config?expected=0", "{\"ttl\": 9}", PATIENCE).status())
        .as("somebody else came first")
        .isEqualTo(409);

    // Any member accepts the request.
    var patch =
        """
        {"postgresql": {"parameters": {"work_mem": "7MB", "max_connections": 60}}}\
        """;
    var changed = others.getFirst().rest().patch("/config", patch, PATIENCE);
    assertThat(changed.status()).as(changed.body()).isEqualTo(200);
    assertThat(changed.body()).contains("\"work_mem\":\"7MB\"", "\"synchronous_mode\"");
    for (var node : cluster.nodes()) {
      cluster.await("the new work_mem", PATIENCE, () -> shows(node, "work_mem", "7MB"));
      cluster.await(
          "what waits for a restart",
          PATIENCE,
          () ->
              node.rest()
                  .self()
                  .filter(it ->
                      it.path("pending_restart_reason")
                          .path("max_connections")
                          .path("new_value")
                          .asText()
                          .equals("60"))
                  .isPresent());
    }

    var last = others.getLast();
    var restart = "{\"schedule\": \"%s\", \"restart_pending\": true}".formatted(soon());
    assertThat(last.rest().post("/restart", restart, PATIENCE))
        .isEqualTo(new Rest.Answer(202, "Restart scheduled"));
    cluster.await(
        "the scheduled restart",
        PATIENCE,
        () ->
            last.rest()
                .self()
                .filter(it -> it.path("state").asText().equals("running"))
                .filter(it -> !it.has("pending_restart"))
                .isPresent());
    assertThat(last.query("SHOW max_connections")).containsExactly("60");
    reloadUnderLoad(leader);

    for (var node : List.of(others.getFirst(), leader)) {
      var restarted = node.rest().post("/restart", "{\"restart_pending\": true}", PATIENCE);
      assertThat(restarted)
          .as(node.toString())
          .isEqualTo(new Rest.Answer(200, "restarted successfully"));
      assertThat(node.query("SHOW max_connections")).containsExactly("60");
    }
    cluster.awaitHealthy();
    assertThat(leader.rest().post("/restart", "{\"restart_pending\": true}", PATIENCE).status())
        .as("nothing waits for one any more")
        .isEqualTo(503);
    leader.execute("CREATE UNLOGGED TABLE carts AS SELECT 1");
    var said = leader.operate("restart", "--rolling", "--force");
    assertThat(said).contains("empties these unlogged tables: postgres.public.carts.");
    leader = cluster.awaitHealthy();
    for (var node : cluster.nodes()) {
      assertThat(node.query("SHOW max_connections")).as(said).containsExactly("60");
    }

    var replica = cluster.others(leader).getFirst();
    assertThat(leader.rest().post("/reinitialize", "", PATIENCE).status()).isEqualTo(503);
    var made = replica.dataDir().resolve("made-before");
    assertThat(write(made)).isTrue();
    var begun = replica.rest().post("/reinitialize", "", PATIENCE);
    assertThat(begun).isEqualTo(new Rest.Answer(200, "reinitialize started"));
    var source = leader.name();
    cluster.await(
        "the copy in the state",
        PATIENCE,
        () ->
            replica
                .rest()
                .self()
                .filter(it -> it.path("state").asText().equals("creating replica"))
                .filter(it -> it.path("progress").path("from").asText().equals(source))
                .isPresent());
    cluster.await("new data", PATIENCE, () -> !Files.exists(made));
    assertThat(cluster.awaitHealthy()).isEqualTo(leader);
    assertThat(replica.query("SELECT count(*) FROM kept")).containsExactly("1000");
    switchesOverLater(leader, replica);
    inAPauseOperatorsHavePostgresToThemselves(replica);
  }

  /** During a pause the primary keeps running beyond its lease, even with no agent running. */
  private void inAPauseOperatorsHavePostgresToThemselves(JvmNode leader) {
    assertThat(leader.operate("pause", "--wait")).contains("the cluster is paused");
    var timeline = cluster.awaitTimeline(leader);
    var ended = cluster.others(leader).getFirst();
    var successor = cluster.others(leader).getLast();
    ended.killPostmaster();
    for (var node : cluster.nodes()) {
      assertThat(node.stop(PATIENCE)).as(node.name()).isZero();
    }
    leader.execute("INSERT INTO kept VALUES (0)");
    cluster.startAll();
    assertThat(cluster.awaitPrimary(cluster.nodes(), PATIENCE)).isEqualTo(leader);
    assertThat(cluster.awaitTimeline(leader)).isEqualTo(timeline);
    assertThat(leader.query("SELECT count(*) FROM kept")).containsExactly("1001");

    cluster.await(
        successor + " as a synchronous standby",
        PATIENCE,
        () -> cluster.withRole(leader, "quorum_standby").contains(successor));
    var said = leader.operate("switchover", "--candidate", successor.name(), "--force");
    assertThat(cluster.awaitPrimary(cluster.nodes(), PATIENCE)).as(said).isEqualTo(successor);
    assertThat(ended.isPostgresRunning()).as("what was ended by hand stays so").isFalse();
    assertThat(leader.operate("resume", "--wait")).contains("the cluster is resumed");
    assertThat(cluster.awaitHealthy()).isEqualTo(successor);

    // Maintenance mode for a single member.
    assertThat(successor.operate("maintenance", ended.name(), "on"))
        .contains("is in maintenance mode");
    assertThat(ended.rest().get("/replica").ok()).isFalse();
    assertThat(cluster.withRole(successor, "quorum_standby")).containsExactly(leader);
    successor.operate("maintenance", ended.name(), "off");
    cluster.awaitQuorum(successor, 2);
    goesOnWithoutAMajority(successor);
  }

  /** Recovers from a lost majority, and readmits the other members when they return. */
  private void goesOnWithoutAMajority(JvmNode leader) {
    var others = cluster.others(leader);
    others.forEach(JvmNode::crash);
    cluster.await("the primary's end", PATIENCE, () -> !leader.isPostgresRunning());
    assertThat(leader.stop(PATIENCE)).isZero();
    leader.setTags(Map.of("nofailover", "true"));
    assertThat(leader.operate("recover-majority", "--show")).contains("cannot become the leader");
    leader.setTags(Map.of("nofailover", "false"));
    var said = leader.operate("recover-majority", "--cluster", "trial");
    assertThat(said).doesNotContain("Warning");
    leader.start();
    cluster.await(
        "it leads alone, after: " + said,
        PATIENCE,
        () ->
            leader.isPostgresRunning()
                && leader.rest().isPrimary()
                && leader.query("SELECT pg_is_in_recovery()").equals(List.of("f")));
    leader.execute("INSERT INTO kept VALUES (-1)");
    others.forEach(JvmNode::start);
    assertThat(cluster.awaitHealthy()).isEqualTo(leader);
    assertThat(others.getFirst().query("SELECT count(*) FROM kept")).containsExactly("1002");

    others.getFirst().stop(PATIENCE);
    var body = "{\"member\": \"%s\"}".formatted(others.getFirst().name());
    cluster.await(
        "its vote is taken, once it is missed",
        PATIENCE,
        () -> leader.rest().post("/remove", body, PATIENCE).ok());
  }

  /** A reload must disturb neither SQL nor REST clients. */
  private void reloadUnderLoad(JvmNode leader) {
    var guarded = leader.guarded();
    var over = new AtomicBoolean();
    var load = CompletableFuture.supplyAsync(() -> requests(leader, over));

    leader.edit("scope: trial", "scope: another");
    var own = "    unix_socket_directories:";
    leader.edit(own, "    work_mem: 9MB\n    shared_buffers: 24MB\n" + own);
    leader.edit("password: stream", "password: other");
    leader.setTags(Map.of("rack", "r7"));
    leader.hangUp();
    cluster.await("the member's work_mem", PATIENCE, () -> shows(leader, "work_mem", "9MB"));
    assertThat(passwords(leader)).contains(":replicator:other\n");
    cluster.await("its tags", PATIENCE, () -> self(leader, "/tags/rack").equals("r7"));
    cluster.await(
        "what waits for a restart",
        PATIENCE,
        () -> !self(leader, "/pending_restart_reason/shared_buffers").isEmpty());
    cluster.await("what the agent says", PATIENCE, () -> says(leader, "scope has changed, and"));

    leader.edit("work_mem: 9MB", "work_mem: 8MB");
    leader.edit("  pgpass:", "  pg_ctl_timeout: soon\n  pgpass:");
    assertThat(leader.rest().post("/reload", "", PATIENCE))
        .isEqualTo(new Rest.Answer(202, "reload scheduled"));
    cluster.await("what is wrong", PATIENCE, () -> says(leader, "postgresql.pg_ctl_timeout is"));
    leader.edit("  pg_ctl_timeout: soon\n", "");
    leader.edit("password: other", "password: stream");
    assertThat(shows(leader, "work_mem", "9MB")).as("nothing has changed").isTrue();
    leader.hangUp();
    cluster.await("the right file", PATIENCE, () -> shows(leader, "work_mem", "8MB"));

    assertThat(passwords(leader)).contains(":replicator:stream\n");
    leader.edit("scope: another", "scope: trial");
    leader.edit("    work_mem: 8MB\n", "");
    over.set(true);
    assertThat(load.join()).isPositive();
    assertThat(leader.guarded()).as("the same PostgreSQL").isEqualTo(guarded);
  }

  /** Sends SQL over one session, and REST requests. None may fail. */
  private static int requests(JvmNode leader, AtomicBoolean over) {
    var done = 0;
    try (var connection = leader.connect();
        var statement = connection.createStatement()) {
      while (!over.get()) {
        statement.execute("INSERT INTO kept SELECT 1 WHERE false; SELECT txid_current()");
        assertThat(leader.rest().get("/primary").status()).isEqualTo(200);
        done++;
        LockSupport.parkNanos(BETWEEN_REQUESTS.toNanos());
      }
      return done;
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private static String self(JvmNode node, String path) {
    return node.rest()
        .self()
        .map(it -> it.at(path))
        .map(JsonNode::toString)
        .orElse("")
        .replace("\"", "");
  }

  private static String passwords(JvmNode node) {
    try {
      return Files.readString(node.folder().resolve("pgpass"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean says(JvmNode node, String text) {
    return node.log().stream().anyMatch(it -> it.contains(text));
  }

  private void switchesOverLater(JvmNode leader, JvmNode candidate) {
    var plan = "{\"leader\": \"%s\", \"candidate\": \"%s\", \"scheduled_at\": \"%s\"}";
    var wrong = plan.formatted(candidate.name(), leader.name(), soon());
    assertThat(leader.rest().post("/switchover", wrong, PATIENCE).status()).isEqualTo(412);
    var scheduled = new Rest.Answer(202, "Switchover scheduled");
    var tomorrow = Instant.now().plus(Duration.ofDays(1));
    var later = plan.formatted(leader.name(), candidate.name(), tomorrow);
    assertThat(candidate.rest().post("/switchover", later, PATIENCE)).isEqualTo(scheduled);
    var patched = leader.rest().patch("/config", "{\"ttl\": 6}", PATIENCE);
    assertThat(patched.status()).as(patched.body()).isEqualTo(200);
    assertThat(patched.body()).doesNotContain("scheduled");
    cluster.await("what is scheduled", PATIENCE, () -> showsSwitchover(leader));
    var now = plan.formatted(leader.name(), candidate.name(), soon());
    assertThat(candidate.rest().post("/switchover", now, PATIENCE)).isEqualTo(scheduled);
    cluster.await("the scheduled switchover", PATIENCE, () -> candidate.rest().isPrimary());
    assertThat(cluster.awaitHealthy()).isEqualTo(candidate);
    assertThat(showsSwitchover(candidate)).isFalse();
    assertThat(leader.operate("query", "-U", "postgres", "-r", "leader", "-c", "SHOW port"))
        .isEqualTo("port\n%s\n".formatted(candidate.query("SHOW port").getFirst()));
  }

  private static boolean showsSwitchover(JvmNode node) {
    return node.rest().json("/cluster").filter(it -> it.has("scheduled_switchover")).isPresent();
  }

  private static String soon() {
    return Instant.now().plusSeconds(3).toString();
  }

  private static void refused(JvmNode node, String patch, String named) {
    var answer = node.rest().patch("/config", patch, PATIENCE);
    assertThat(answer.status()).as(answer.body()).isEqualTo(400);
    assertThat(answer.body()).contains(named);
  }

  private static boolean shows(JvmNode node, String parameter, String value) {
    return node.query("SHOW " + parameter).equals(List.of(value));
  }

  private static boolean write(java.nio.file.Path file) {
    try {
      Files.writeString(file, "");
      return true;
    } catch (java.io.IOException e) {
      return false;
    }
  }
}
