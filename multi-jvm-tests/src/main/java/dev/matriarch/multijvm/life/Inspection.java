package dev.matriarch.multijvm.life;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.multijvm.chaos.ClusterHealth;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.cluster.Subscriber;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** Compares the state of the cluster with what it reports. It repairs nothing. */
record Inspection(TestCluster cluster, Terminal terminal) {
  /** Includes the time after which an agent gives up on a replica and clones it. */
  private static final Duration RECOVERY = Duration.ofMinutes(3);

  /**
   * The check {@code services} and PgBouncer's patch level are about the machine that runs the
   * test, not about a member.
   */
  private static final Pattern COMPLAINT =
      Pattern.compile(
          "^[^\t]*\t(?!services)\\w+\t(error|warning|unknown)\t(?!.*authentication bypasses)");

  /** Waits until all members stream and vote, and have a copy of the subscriber's slot. */
  void awaitWhole() {
    var health = new ClusterHealth(cluster, Mode.QUORUM);
    Supplier<Optional<String>> missing =
        () -> health.missing().or(this::missingSlot).or(this::missingPooler);
    Await.until(
        "a whole cluster",
        RECOVERY.plus(cluster.copyTime()),
        () -> missing.get().isEmpty(),
        () -> "condition: " + missing.get().orElse(""));
  }

  private Optional<String> missingSlot() {
    var slots = cluster.primary(cluster.nodes()).flatMap(it -> it.rest().json("/slots"));
    var isReady =
        slots.stream()
            .flatMap(JsonNode::valueStream)
            .anyMatch(it ->
                it.path("name").asText().equals(Subscriber.SLOT)
                    && it.path("ready_on").size() == cluster.dataNodes().size() - 1);
    return isReady ? Optional.empty() : Optional.of("the subscriber's slot is ready: " + slots);
  }

  private Optional<String> missingPooler() {
    return cluster.dataNodes().stream()
        .filter(it -> !it.rest().get("/pgbouncer").ok())
        .findFirst()
        .map("the PgBouncer of %s routes to the primary"::formatted);
  }

  /** Ends the current WAL segment, and waits until it and all earlier ones are archived. */
  void awaitArchived(JvmNode leader) {
    leader.execute("SELECT pg_logical_emit_message(false, 'life', '')");
    var segment = leader.query("SELECT pg_walfile_name(pg_switch_wal() - 1)").getFirst();
    var pending =
        "SELECT name FROM pg_ls_archive_statusdir() WHERE name LIKE '%%.ready' AND name <= '%s.ready'"
            .formatted(segment);
    Await.until(
        "the archiving of " + segment, TestCluster.TIMEOUT, () -> leader.query(pending).isEmpty());
  }

  /** Nothing is broken, so {@code doctor} must pass once the agents have noticed that. */
  void awaitDoctorGreen(JvmNode node) {
    awaitDoctor(node, "doctor to pass", List::isEmpty);
  }

  /** Something is broken, so {@code doctor} must fail with a finding that matches the pattern. */
  void awaitDoctorRed(JvmNode node, String finding) {
    var pattern = Pattern.compile(finding);
    awaitDoctor(
        node, "doctor to report: " + finding, it -> it.stream().anyMatch(pattern.asPredicate()));
  }

  private void awaitDoctor(JvmNode node, String what, Predicate<List<String>> expected) {
    var runs = new ArrayList<List<String>>();
    Await.until(
        what,
        TestCluster.TIMEOUT.plus(cluster.copyTime()),
        () -> {
          runs.add(complaints(node));
          return expected.test(runs.getLast());
        },
        () -> String.join("\n", runs.getLast()));
  }

  private List<String> complaints(JvmNode node) {
    var output = terminal.attempt(node, "doctor -f tsv");
    if (!output.contains("\tok\t")) {
      throw new AssertionError("doctor checked nothing: " + output);
    }
    return output.lines().filter(COMPLAINT.asPredicate()).toList();
  }

  /** Waits until a member's forecast promises a failover without loss, or until it does not. */
  void awaitForecast(JvmNode node, boolean promisesFailover) {
    Supplier<String> forecast =
        () ->
            node.rest()
                .json("/cluster")
                .map(it -> it.at("/if_leader_lost/text").asText())
                .orElse("");
    Await.until(
        "a forecast of " + (promisesFailover ? "a failover" : "no failover"),
        TestCluster.TIMEOUT,
        () ->
            forecast
                .get()
                .matches(
                    promisesFailover
                        ? ".* would be promoted, and no acknowledged commit would be lost(; its"
                            + " cache .*)?"
                        : ".* no (automatic )?failover.*"),
        forecast);
  }
}
