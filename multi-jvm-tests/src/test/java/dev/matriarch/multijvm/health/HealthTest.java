package dev.matriarch.multijvm.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.health.Breakage.Effect;
import dev.matriarch.testkit.RowWriter;
import dev.matriarch.testkit.WriteLog;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Takes one cluster through the {@link Breakages} whose names match {@code health.cases}. */
@Tag("health")
class HealthTest {
  static final RowWriter.Plan WRITER =
      new RowWriter.Plan(
          "application", Duration.ofSeconds(3), Duration.ofMillis(200), Duration.ofMillis(500));

  private final List<String> failures = new ArrayList<>();

  @Test
  void greenMeansThatClientsAreServed() {
    var wanted = System.getProperty("health.cases", ".*");
    var cases = Breakages.ALL.stream().filter(it -> it.name().matches(wanted)).toList();
    assertThat(cases).as("the cases that match %s", wanted).isNotEmpty();
    try (var cluster = TestCluster.asShipped("health", Network.Family.IPV4)) {
      var watched = WatchedCluster.start(cluster);
      var log = WriteLog.create(watched.direct(cluster.leader()));
      var prometheus = new Prometheus(watched);
      var commands = new Commands(cluster);
      commands.ignorePresentFindings(cluster.node(1));
      new Comparison(new Scene(watched, log), prometheus, commands).awaitGreen();
      try (var _ =
          RowWriter.inTurn(cluster.nodes().stream().map(watched::direct).toList(), WRITER, log)) {
        cases.forEach(it -> run(it, new Comparison(new Scene(watched, log), prometheus, commands)));
      }
    }
    assertThat(failures).isEmpty();
  }

  private void run(Breakage breakage, Comparison comparison) {
    var scene = comparison.scene();
    var watched = scene.watched;
    step(breakage.name(), () -> breakAndCompare(breakage, scene, comparison));
    var isRepaired =
        step(
            breakage.name() + ", repaired",
            () -> {
              scene.close();
              comparison.awaitGreen();
              assertThat(scene.log.lostOn(watched.direct(watched.cluster().leader())).keys())
                  .as("lost rows")
                  .isEmpty();
              return "";
            });
    if (!isRepaired) {
      // The remaining cases need a healthy cluster.
      watched.cluster().nodes().forEach(JvmNode::crash);
      watched.startServices();
      watched.cluster().awaitHealthy();
      comparison.awaitGreen();
    }
  }

  private static String breakAndCompare(Breakage breakage, Scene scene, Comparison comparison)
      throws SQLException {
    try (var session = scene.watched.direct(scene.primary).connect()) {
      var since = Instant.now();
      breakage.injection().apply(scene);
      var seen = comparison.awaitAgreement(breakage.cause(), breakage.effect(), since);
      if (breakage.effect() == Effect.PRIMARY_STAYS || breakage.effect() == Effect.CONGESTION) {
        assertThatCode(() -> scene.log.write(session, "open session"))
            .as("a commit in a session from before the fault%n%s", seen)
            .doesNotThrowAnyException();
      } else if (breakage.effect() == Effect.COMMITS_WAIT) {
        assertThatCode(() -> session.ask("SELECT count(*) FROM trial"))
            .as("a read in a session from before the fault%n%s", seen)
            .doesNotThrowAnyException();
      }
      return seen;
    }
  }

  /** Prints the result at once, because the whole test takes long. */
  private boolean step(String name, Callable<String> work) {
    var began = Instant.now();
    try {
      print("passed", name, began, work.call());
      return true;
    } catch (Exception | AssertionError e) {
      print("FAILED", name, began, e + "\n");
      failures.add(name + ": " + e);
      return false;
    }
  }

  private static void print(String result, String name, Instant began, String details) {
    System.out.printf(
        "%s %s (%d s from %tT)%n%s",
        result,
        name,
        Duration.between(began, Instant.now()).toSeconds(),
        began.toEpochMilli(),
        details);
  }
}
