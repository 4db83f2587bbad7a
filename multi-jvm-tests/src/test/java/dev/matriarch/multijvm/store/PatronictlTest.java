package dev.matriarch.multijvm.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.OsProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * One script, given to Patroni's {@code patronictl} on a Patroni cluster and then to ours on our
 * cluster. Exit statuses, prompts and messages must be equal; tables and diffs are left out.
 */
@Tag("patroni")
class PatronictlTest {
  private static final ClusterSettings SETTINGS =
      ClusterSettings.small(PatroniMember.TTL_MIN).with("retry_timeout", "5");
  private static final String REMOVAL = "trial\nYes I am aware\n";

  /** What an invocation printed. */
  private record Run(int status, String out, String err) {}

  private record Transcript(List<String> steps, Set<String> listKeys) {}

  @Test
  void scriptsGetFromOursWhatTheyGetFromPatronis() throws Exception {
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    assumeTrue(PatroniMember.isPossible(), "there is no Patroni here: apt-get install patroni");
    try (var cluster = TestCluster.onLoopback("patronictl", 2, SETTINGS)) {
      var ours = Distribution.program().resolveSibling("patronictl").toString();

      var expected = onPatroni(cluster, ours);
      var actual = onMatriarch(cluster, ours);

      assertThat(String.join("\n", actual.steps())).isEqualTo(String.join("\n", expected.steps()));
      assertThat(actual.listKeys()).contains("Member", "TL").containsAll(expected.listKeys());
    }
  }

  private static Transcript onPatroni(TestCluster cluster, String ours) throws Exception {
    var folder = Files.createDirectory(cluster.folder().resolve("patroni"));
    var etcd = EtcdServers.onLoopback(folder);
    var members = new ArrayList<PatroniMember>();
    for (var node : cluster.nodes()) {
      var yaml =
          PatroniMember.file(node.name(), node.place(), folder, etcd.hosts(), SETTINGS)
              .replace("  pgpass:", callbacks(folder, node));
      members.add(PatroniMember.with(node.name(), node.place(), folder, yaml));
    }
    members.forEach(PatroniMember::start);
    var script = new Script(cluster, PatroniMember.program("patronictl"), folder, ".patroni.yml");
    var transcript = script.run();

    var ourProgram = new Script(cluster, ours, folder, ".patroni.yml");
    members.get(cluster.number(ourProgram.replica) - 1).stop();
    assertThat(ourProgram.invoke(ourProgram.replica, "", "list").out())
        .as("etcd has the addresses of the other agents")
        .contains("Leader");
    members.get(cluster.number(ourProgram.leader) - 1).stop();
    var removed = ourProgram.invoke(ourProgram.leader, REMOVAL, "remove trial");
    assertThat(removed.status()).as(removed.err()).isZero();
    var allKeys = "{\"key\": \"AA==\", \"range_end\": \"AA==\"}";
    assertThat(
            new Rest(etcd.places().getFirst())
                .post("/v3/kv/range", allKeys, TestCluster.TIMEOUT)
                .body())
        .contains("revision")
        .doesNotContain("kvs");
    script.step(REMOVAL, "remove trial");
    etcd.kill(1);
    return transcript;
  }

  private static Transcript onMatriarch(TestCluster cluster, String ours) throws Exception {
    for (var node : cluster.nodes()) {
      node.edit("  pgpass:", callbacks(cluster.folder(), node));
    }
    cluster.startAll();
    var script = new Script(cluster, ours, cluster.folder(), ".yml");
    var transcript = script.run();
    assertThat(script.errors)
        .anyMatch(
            it -> it.contains("MB) is kept as %s.<time>".formatted(script.replica.dataDir())));

    assertThat(script.invoke(script.leader, REMOVAL, "remove trial").err()).contains("is running");
    cluster.nodes().forEach(JvmNode::crash);
    script.step(REMOVAL, "remove trial");
    assertThat(script.errors.getLast()).contains("also on " + script.replica.name());
    assertThat(script.invoke(script.replica, REMOVAL, "remove trial").status()).isZero();
    for (var node : cluster.nodes()) {
      Files.move(node.dataDir(), node.folder().resolve("old"));
    }
    cluster.startAll();
    script.awaitReplica();
    assertThat(cluster.awaitTimeline(cluster.leader())).as("a new cluster").isEqualTo(1);
    return transcript;
  }

  /** The replacement for the line {@code pgpass} of a member's file. */
  private static String callbacks(Path folder, JvmNode node) throws IOException {
    var log = folder.resolve(node.name()).resolve("callbacks");
    var script = folder.resolve(node.name() + ".sh");
    Files.writeString(script, "#!/bin/sh\necho \"$@\" >>%s\n".formatted(log));
    Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
    return "  callbacks: {on_stop: %1$s, on_restart: %1$s}\n  pgpass:".formatted(script);
  }

  private static final class Script {
    private final TestCluster cluster;
    private final String program;
    private final Path folder;
    private final String suffix;
    private final JvmNode leader;
    private final JvmNode replica;
    private final List<String> steps = new ArrayList<>();
    private final List<String> errors = new ArrayList<>();

    /**
     * Waits for a leader and a replica.
     *
     * @param folder has the members' folders and files
     * @param suffix of a file's name
     */
    Script(TestCluster cluster, String program, Path folder, String suffix) {
      this.cluster = cluster;
      this.program = program;
      this.folder = folder;
      this.suffix = suffix;
      awaitReplica();
      leader = cluster.leader();
      replica = cluster.others(leader).getFirst();
    }

    Transcript run() throws Exception {
      var listKeys = keys("list -f json");
      var query = "query -U postgres -d postgres ";
      var select = " -c SELECT(pg_is_in_recovery())r,(NULL)n";
      step("", query + select.strip());
      step("", query + "--format json -m REPLICA" + select);
      step("", query + "-c SELECT(missing)");
      step("\ny\n\n", "restart trial REPLICA");
      var callbacks = folder.resolve(replica.name()).resolve("callbacks");
      await("a callback", () -> callbacks.toFile().length() > 0);
      steps.add(Files.readString(callbacks));
      step("", "restart trial -r standby --pg-version 10.1 --force");
      step("", "restart trial node9 --force");
      var later = LocalDate.now(ZoneId.systemDefault()).plusDays(2) + "T02:00";
      step(later + "\ny\n\n", "restart trial REPLICA");
      await(
          "the schedule", () -> leader.rest().get("/cluster").body().contains("scheduled_restart"));
      step("y\n", "flush trial restart -r replica");
      step("y\n", "reload trial LEADER");
      step("n\n", "edit-config -p work_mem=8MB");
      step("", "pause --wait");
      step("", "list");
      // Patroni's own answer to this varies on a busy host.
      if (!program.equals(PatroniMember.program("patronictl"))) {
        stopReplica();
        assertThat(invoke(leader, "", "restart trial REPLICA --force").out())
            .contains("Maintenance mode: on", "Success: restart on member " + replica.name());
      }
      step("", "resume");
      await(
          "the end of the pause",
          () -> !replica.rest().get("/patroni").body().contains("pause\":"));
      step("REPLICA\ny\n", "reinit trial --wait");
      awaitReplica();
      step("\nREPLICA\n\ny\n", "switchover");
      await("the history", () -> leader.rest().get("/history").body().startsWith("[["));
      steps.add(keys("history -f json").toString());
      return new Transcript(steps, listKeys);
    }

    private void await(String what, BooleanSupplier condition) {
      cluster.await(what, TestCluster.TIMEOUT, condition);
    }

    private void awaitReplica() {
      await(
          "a leader and a replica",
          () ->
              cluster.primary(cluster.nodes()).flatMap(it -> it.rest().json("/cluster")).stream()
                  .anyMatch(it -> it.findValues("timeline").size() == 2 && streams()));
    }

    private boolean streams() {
      return cluster.nodes().stream()
          .anyMatch(it -> it.rest().get("/patroni").body().contains("\"sync_state\""));
    }

    private void stopReplica() throws IOException {
      var pidFile = folder.resolve(replica.name()).resolve("data/postmaster.pid");
      OsProcess.signal("INT", Long.parseLong(Files.readAllLines(pidFile).getFirst()));
      await("the stop", () -> Files.notExists(pidFile) && !replica.rest().get("/health").ok());
    }

    private Set<String> keys(String words) throws Exception {
      var keys = new TreeSet<String>();
      for (var row : new ObjectMapper().readTree(invoke(leader, "", words).out())) {
        row.fieldNames().forEachRemaining(keys::add);
      }
      return keys;
    }

    void step(String input, String words) throws Exception {
      var run = invoke(leader, input, words);
      errors.add(run.err());
      var text =
          run.out()
              .replace(leader.name(), "LEADER")
              .replace(replica.name(), "REPLICA")
              .replaceAll("\\d{4}-\\d\\d-\\d\\d[T ][\\d:.+-]+", "TIME")
              // Patroni 5.0 has reworded this prompt, and ours has the words of 4.1.
              .replace("perform switchover in cluster", "switchover cluster")
              .replaceAll("(status code=\\d+), .*", "$1")
              .lines()
              .filter(it -> it.contains("Maintenance") || !it.matches("([-+|@ ].*)?"))
              .collect(Collectors.joining("\n"));
      steps.add("$ %s%n%s%nexit status %d".formatted(words, text, run.status()));
    }

    Run invoke(JvmNode on, String input, String words) throws Exception {
      var file = folder.resolve(on.name() + suffix);
      var command = new ArrayList<>(List.of(program, "-c", file.toString()));
      command.addAll(List.of(named(words).split(" ", -1)));
      var err = folder.resolve("stderr");
      var builder = new ProcessBuilder(command).redirectError(err.toFile());
      builder.environment().put("PGPASSWORD", NodeFile.PASSWORD);
      builder.environment().put("MATRIARCH_JAVA_HOME", System.getProperty("java.home"));
      var process = builder.start();
      try (var in = process.getOutputStream()) {
        in.write(named(input).getBytes(UTF_8));
      }
      var out = new String(process.getInputStream().readAllBytes(), UTF_8);
      return new Run(process.waitFor(), out, Files.readString(err));
    }

    private String named(String text) {
      return text.replace("LEADER", leader.name()).replace("REPLICA", replica.name());
    }
  }
}
