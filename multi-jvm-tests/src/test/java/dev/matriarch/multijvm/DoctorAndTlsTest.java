package dev.matriarch.multijvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.trial.Trial;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code doctor} and {@code apply-tls} on one running cluster. */
@Tag("operations")
class DoctorAndTlsTest {
  private static final Duration ANSWER = Duration.ofSeconds(60);
  private static final TestCluster CLUSTER =
      TestCluster.onLoopback(
          "doctor-and-tls",
          3,
          TestCluster.quorumMode()
              .with("suspicion", "2")
              .with("postgresql.parameters.archive_mode", "'on'")
              .with("postgresql.parameters.archive_command", "'/bin/true'"));

  @BeforeAll
  static void start() {
    CLUSTER.startAll();
    CLUSTER.awaitQuorum(CLUSTER.awaitHealthy(), 2);
  }

  @AfterAll
  static void end() {
    CLUSTER.close();
  }

  @Test
  void doctorFindsAWrongPasswordAndAFailingArchiveThatTheRunningClusterHides() {
    var leader = CLUSTER.awaitHealthy();
    var standby = CLUSTER.others(leader).getFirst();
    var password = "password: " + NodeFile.REPLICATION_PASSWORD;
    standby.edit(password, "password: mistyped");
    try {
      archiveWith(leader, "/bin/false", "last_failed_wal IS NOT NULL");

      assertThatThrownBy(() -> leader.operate("doctor", "-f", "tsv"))
          .hasMessageContainingAll(
              standby.name() + "\tlogins\terror\tthe replication role could not log in",
              standby.name() + "\tconfiguration\twarning\tthe configuration file has changed",
              leader.name() + "\tarchive\terror\tcould not archive",
              leader.name() + "\tlogins\tok\tthe replication role can log in to " + standby.name(),
              standby.name() + "\tports\tok\tthe agent port of " + leader.name(),
              standby.name() + "\trestart\tok",
              standby.name() + "\ttakeover\t");
    } finally {
      standby.edit("password: mistyped", password);
      archiveWith(leader, "/bin/true", "last_archived_time > last_failed_time");
    }
  }

  private static void archiveWith(JvmNode leader, String command, String until) {
    leader.execute("ALTER SYSTEM SET archive_command = '%s'".formatted(command));
    leader.execute("SELECT pg_reload_conf()");
    CLUSTER.await(
        "the reload",
        TestCluster.TIMEOUT,
        () -> leader.query("SHOW archive_command").contains(command));
    leader.execute("SELECT pg_create_restore_point('test'), pg_switch_wal()");
    var question = "SELECT %s FROM pg_stat_archiver".formatted(until);
    CLUSTER.await(until, TestCluster.TIMEOUT, () -> leader.query(question).contains("t"));
  }

  @Test
  void tlsIsTurnedOnAndItsCaIsReplacedUnderWritesWithoutAFailover() throws IOException {
    var leader = CLUSTER.awaitHealthy();
    var standby = CLUSTER.others(leader).getFirst();
    certify("old", 30, Optional.empty());
    certify("new", 60, Optional.empty());
    try (var trial = Trial.on(CLUSTER)) {
      var timeline = CLUSTER.timeline();
      var servers = CLUSTER.nodes().stream().map(JvmNode::guarded).toList();
      var session = trial.writes().lastOf(leader).orElseThrow().session();

      configure(standby);
      var alone = standby.rest().post("/restart-agent", "", ANSWER);
      assertThat(alone.body()).contains("matriarch apply-tls");
      CLUSTER.others(standby).forEach(DoctorAndTlsTest::configure);
      assertThat(leader.operate("apply-tls", "--force"))
          .contains("Resumed the cluster", "TLS between the agents is on");
      CLUSTER.awaitHealthy();
      assertThat(CLUSTER.nodes()).allMatch(it -> daysLeft(it, "certfile") == 29);

      reloadAll(it -> trust(it, "old", "new"));
      reloadAll(it -> certify(it.name(), 60, Optional.of("new")));
      reloadAll(it -> trust(it, "new"));
      assertThat(CLUSTER.nodes())
          .allMatch(it -> daysLeft(it, "certfile") == 59 && daysLeft(it, "cafile") == 59);
      // Only new connections prove that the new certificates work.
      standby.killAgent();
      standby.start();

      trial.verify();
      assertThat(CLUSTER.leader()).isEqualTo(leader);
      assertThat(CLUSTER.timeline()).isEqualTo(timeline);
      assertThat(CLUSTER.nodes()).map(JvmNode::guarded).isEqualTo(servers);
      assertThat(trial.writes().firstOfLaterSession(session)).as("new connections").isEmpty();
      var findings = new ObjectMapper().readTree(leader.operate("doctor", "-f", "json"));
      assertThat(findings.findValuesAsText("Finding"))
          .contains("node1, node2, node3 accept each other's certificates")
          .noneMatch(it -> it.contains("paused") || it.contains("has not loaded"));
    }
  }

  private static void configure(JvmNode node) {
    certify(node.name(), 30, Optional.of("old"));
    trust(node, "old");
    node.edit(
        "\ncluster:\n",
        "\ncluster:\n  tls: {certfile: %1$s.crt, keyfile: %1$s.key, cafile: %1$s.ca}\n"
            .formatted(path(node.name())));
  }

  private static void reloadAll(Consumer<JvmNode> change) {
    for (var node : CLUSTER.nodes()) {
      var mark = node.logMark();
      change.accept(node);
      node.hangUp();
      CLUSTER.await(
          "the new files on " + node,
          TestCluster.TIMEOUT,
          () ->
              node.logSince(mark).stream()
                  .anyMatch(it -> it.contains("loaded the new cluster.tls files")));
    }
  }

  private static long daysLeft(JvmNode node, String file) {
    var expiry =
        node.rest()
            .get("/metrics")
            .body()
            .lines()
            .filter(it -> it.contains("file=\"cluster.tls.%s\"".formatted(file)))
            .map(it -> Instant.ofEpochSecond(Long.parseLong(it.substring(it.indexOf(' ') + 1))))
            .findFirst();
    return Duration.between(Instant.now(), expiry.orElseThrow()).toDays();
  }

  private static Path path(String name) {
    return CLUSTER.folder().resolve(name);
  }

  private static void trust(JvmNode node, String... authorities) {
    try {
      var bundle = new StringBuilder();
      for (var it : authorities) {
        bundle.append(Files.readString(path(it + ".crt")));
      }
      Files.writeString(path(node.name() + ".ca"), bundle);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void certify(String name, int days, Optional<String> authority) {
    var signer = authority.map(it -> " -CA %1$s.crt -CAkey %1$s.key".formatted(path(it)));
    var command =
        "openssl req -x509 -noenc -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=%s -days %d -keyout %3$s.key -out %3$s.crt"
            .formatted(name, days, path(name));
    OsProcess.require(List.of((command + signer.orElse("")).split(" ")));
  }
}
