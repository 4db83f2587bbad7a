package dev.matriarch.multijvm.bench.busy;

import dev.matriarch.multijvm.bench.result.JsonLines;
import dev.matriarch.multijvm.bench.result.Results;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Pgbench;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.testkit.RowWriter;
import dev.matriarch.testkit.Target;
import dev.matriarch.testkit.WriteLog;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** Applies the disturbances to one cluster of each system, one system after the other. */
public final class BusyBench {
  private static final Duration ROW_PAUSE = Duration.ofMillis(50);

  /**
   * What to run.
   *
   * @param runs of each disturbance, by system
   * @param time how long a load lasts
   * @param set changes to Matriarch's dynamic configuration
   */
  public record Plan(
      Map<Product, Integer> runs,
      List<Disturbance> disturbances,
      Size size,
      Duration time,
      boolean hasCapabilities,
      Map<String, String> set) {}

  private final Plan plan;
  private final Product product;
  private final BusyCluster cluster;
  private final BusyResults results;
  private final JsonLines lines;
  private final WriteLog log;
  private final Set<Long> lost = new HashSet<>();

  private BusyBench(
      Plan plan, Product product, BusyCluster cluster, BusyResults results, JsonLines lines) {
    this.plan = plan;
    this.product = product;
    this.cluster = cluster;
    this.results = results;
    this.lines = lines;
    log = WriteLog.create(cluster.awaitHealthyPrimary().target());
  }

  public static BusyResults run(Plan plan, JsonLines lines) {
    var results = new BusyResults();
    plan.runs()
        .forEach((product, runs) -> {
          var settings =
              plan.size().cluster().with(product == Product.MATRIARCH ? plan.set() : Map.of());
          System.err.printf("busy, %s: creating the cluster and its tables%n", product.option());
          try (var cluster = new BusyCluster("busy", product, settings)) {
            if (!plan.hasCapabilities()) {
              cluster.hosts().nodes().forEach(JvmNode::dropCapabilities);
            }
            switch (product) {
              case MATRIARCH -> cluster.hosts().startAll();
              case PATRONI -> cluster.startPatroni(settings);
            }
            Pgbench.createTables(
                cluster.hosts(), cluster.awaitHealthyPrimary(), plan.size().scale());
            new BusyBench(plan, product, cluster, results, lines).measure(runs);
          } catch (SQLException | RuntimeException | AssertionError e) {
            fail(results, product.option(), e);
          }
        });
    return results;
  }

  private static void fail(BusyResults results, String what, Throwable cause) {
    System.err.printf("busy, %s: %s%n", what, cause);
    results.addFailure("%s: failed: %s".formatted(what, Results.firstLine("" + cause)));
  }

  private void measure(int runs) throws SQLException {
    var primary = cluster.awaitHealthyPrimary();
    try (var router = Router.start(cluster.hosts())) {
      for (var number = 1; number <= runs; number++) {
        for (var disturbance : plan.disturbances()) {
          primary = measure(disturbance, number, primary, router);
        }
      }
    }
  }

  /** Returns the primary afterwards. The next run starts from it, so no failover goes unseen. */
  private JvmNode measure(Disturbance disturbance, int number, JvmNode primary, Router router)
      throws SQLException {
    var hosts = cluster.hosts();
    hosts.await("HAProxy to route to the primary", TestCluster.TIMEOUT, router::isSettled);
    var clients = Optional.of(hosts.network().clients());
    var begun = System.nanoTime();
    try (var direct = session("direct", primary.place().connect(clients));
        var proxied = session("proxied", router.primary().connect(clients))) {
      var error = disturb(disturbance, primary);
      Await.pause(disturbance.aftermath());
      cluster.awaitHealthyPrimary();
      var directKept = commits(direct);
      var proxiedKept = commits(proxied);
      var after = directKept ? primary : cluster.awaitHealthyPrimary();
      if (error.isPresent() && directKept) {
        // Only the end of the server's sessions excuses a load that failed.
        var name = "%s, %s, run %d".formatted(product.option(), disturbance.option(), number);
        fail(results, name, error.get());
      } else {
        report(
            number,
            new Observation(
                product,
                disturbance,
                !after.equals(primary),
                directKept,
                proxiedKept,
                newlyLost(after),
                longestCommit(direct, begun)));
      }
      return after;
    }
  }

  private Optional<Throwable> disturb(Disturbance disturbance, JvmNode primary) {
    try (var disturber = new Disturber(cluster, primary, plan.size(), plan.time())) {
      disturber.apply(disturbance);
      return Optional.empty();
    } catch (SQLException | RuntimeException | AssertionError e) {
      return Optional.of(e);
    }
  }

  /** A session that waits for each commit however long it takes, and never reconnects. */
  private RowWriter session(String name, Connection connection) {
    var pace = new RowWriter.Plan(name, Duration.ZERO, ROW_PAUSE, Duration.ZERO);
    return RowWriter.once(new Target.Link(name, connection), pace, log);
  }

  /** Whether the session commits another row. One that hangs for a minute is lost as well. */
  private boolean commits(RowWriter session) {
    var asked = System.nanoTime();
    BooleanSupplier committed =
        () ->
            log.firstSince(asked, it -> it.writer().equals(session.name()) && it.begun() > asked)
                .isPresent();
    try {
      Await.until(
          "a commit", TestCluster.TIMEOUT, () -> committed.getAsBoolean() || !session.isRunning());
    } catch (AssertionError hangs) {
      return false;
    }
    return committed.getAsBoolean();
  }

  private Duration longestCommit(RowWriter session, long since) {
    return log.acknowledgements().all().stream()
        .filter(it -> it.writer().equals(session.name()) && it.begun() > since)
        .map(it -> Duration.ofNanos(it.acknowledged() - it.begun()))
        .max(Duration::compareTo)
        .orElse(Duration.ZERO);
  }

  private int newlyLost(JvmNode primary) {
    var before = lost.size();
    lost.addAll(log.lostOn(primary.target()).keys());
    return lost.size() - before;
  }

  private void report(int number, Observation seen) {
    results.add(seen);
    var line = new LinkedHashMap<String, Object>();
    line.put("kind", "run");
    line.put("scenario", "busy");
    line.put("system", product.option());
    line.put("disturbance", seen.disturbance().option());
    line.put("run", number);
    line.put("failover", seen.failover());
    line.put("session_kept", seen.directKept());
    line.put("haproxy_session_kept", seen.proxiedKept());
    line.put("lost", seen.lostRows());
    line.put("longest_commit_ms", seen.longestCommit().toMillis());
    lines.print(line);
  }
}
