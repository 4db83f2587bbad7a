package dev.matriarch.multijvm.bench.clients;

import dev.matriarch.multijvm.bench.busy.BusyCluster;
import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.bench.result.JsonLines;
import dev.matriarch.multijvm.bench.result.Results;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.VirtualIp;
import dev.matriarch.multijvm.os.Await;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Applies the events to one cluster of each system, with a writer on every route at once. */
public final class ClientsBench {
  /** For this long after a dead leader has returned, the agents double their timeouts. */
  private static final Duration MEMORY = Duration.ofSeconds(61);

  /** Before and after an event. It exceeds the time for which pgjdbc caches a host's role. */
  private static final Duration MARGIN = Duration.ofMillis(1100);

  private static final Duration REFUSAL_GOAL = Duration.ofSeconds(10);

  /**
   * What to run.
   *
   * @param runs of each event, by system
   * @param switchovers under pgbench, in all
   * @param set changes to Matriarch's dynamic configuration
   * @param suspicion Matriarch's, on which the goals for a dead host depend
   */
  public record Plan(
      Map<Product, Integer> runs, int switchovers, Map<String, String> set, Duration suspicion) {}

  private final Product product;
  private final TestCluster hosts;
  private final Installation installation;
  private final ClientsResults results;
  private final JsonLines lines;
  private final String libpq;
  private final String jdbc;
  private final String pooled;

  private ClientsBench(
      Product product,
      BusyCluster cluster,
      Installation installation,
      ClientsResults results,
      JsonLines lines) {
    this.product = product;
    hosts = cluster.hosts();
    this.installation = installation;
    this.results = results;
    this.lines = lines;
    var primary = installation.awaitReady();
    libpq = dsn(primary, "host=", "--for=libpq");
    jdbc = dsn(primary, "jdbc:", "--for=jdbc");
    pooled = dsn(primary, "jdbc:", "--for=jdbc", "--pgbouncer=6432");
  }

  private static String dsn(JvmNode node, String prefix, String... options) {
    var words =
        Stream.concat(Stream.of(options), Stream.of("--route=host-list", "--dbname=postgres"));
    var output = node.operate("dsn", words.toArray(String[]::new));
    return output.lines().filter(it -> it.startsWith(prefix)).findFirst().orElseThrow();
  }

  public static ClientsResults run(Plan plan, JsonLines lines) {
    var results = new ClientsResults(plan.suspicion());
    plan.runs()
        .forEach((product, runs) -> {
          var settings =
              ClusterSettings.defaults()
                  .with("synchronous_mode", "quorum")
                  .with(product == Product.MATRIARCH ? plan.set() : Map.of());
          System.err.printf("clients, %s: creating the cluster%n", product.option());
          try (var cluster = new BusyCluster("clients", product, settings)) {
            Installation installation =
                switch (product) {
                  case MATRIARCH -> new MatriarchInstallation(cluster);
                  case PATRONI -> new PatroniInstallation(cluster, settings);
                };
            new ClientsBench(product, cluster, installation, results, lines)
                .measure(runs, plan.switchovers());
          } catch (RuntimeException | AssertionError e) {
            System.err.printf("clients, %s: %s%n", product.option(), e);
            results.addFailure(
                "%s: failed: %s".formatted(product.option(), Results.firstLine("" + e)));
          }
        });
    return results;
  }

  private void measure(int runs, int switchovers) {
    try (var router = Router.start(hosts)) {
      var forgotten = System.nanoTime();
      var left = switchovers;
      for (var number = 1; number <= runs; number++) {
        for (var event : installation.plannedEvents()) {
          var former = measure(event, number, router);
          if (event == Event.AGENT_STOP) {
            former.start();
          }
        }
        // The series fills the minutes between the dead hosts.
        if (installation instanceof MatriarchInstallation matriarch && (number > 1 || runs == 1)) {
          var share = Math.ceilDiv(left, runs - number + 1);
          switchUnderLoad(matriarch, share);
          left -= share;
          Await.pauseUntil(forgotten);
        }
        var dead = measure(Event.DEAD_HOST, number, router);
        if (number < runs) {
          installation.boot(dead);
          installation.awaitReady();
          forgotten = System.nanoTime() + MEMORY.toNanos();
        }
      }
    }
  }

  /** Returns the former primary. */
  private JvmNode measure(Event event, int number, Router router) {
    var primary = installation.awaitReady();
    hosts.await("HAProxy to route to the primary", TestCluster.TIMEOUT, router::isSettled);
    var writers = new Writers(hosts, primary);
    Optional<VirtualIp.Watch> watch = Optional.empty();
    long from;
    long until;
    JvmNode successor;
    try (writers) {
      start(writers, primary, router);
      watch = installation.virtualIp().map(VirtualIp::watch);
      from = System.nanoTime();
      apply(event, primary);
      successor =
          hosts.awaitPrimary(
              event == Event.DEAD_HOST ? hosts.others(primary) : hosts.nodes(),
              TestCluster.TIMEOUT);
      writers.awaitCommits();
      Await.pause(MARGIN);
      writers.awaitCommits();
      until = System.nanoTime();
    } finally {
      watch.ifPresent(VirtualIp.Watch::close);
    }
    report(
        number,
        new ClientsResults.Run(
            product,
            event,
            writers.seen(from, until, successor),
            watch.map(it -> AddressMove.of(it.changes()))));
    return primary;
  }

  private void start(Writers writers, JvmNode primary, Router router) {
    writers.addPsql(libpq);
    writers.addJdbc(Route.PGJDBC, jdbc);
    writers.addJdbc(Route.HAPROXY, url(router.primary().postgres()));
    var pgbouncer = installation.pgbouncer(hosts.others(primary).getFirst());
    writers.addJdbc(Route.PGBOUNCER, pooled.replaceFirst("//[^/]+", "//" + pgbouncer.postgres()));
    installation.virtualIp().ifPresent(_ -> writers.addJdbc(Route.VIRTUAL_IP, url(VirtualIp.IPV4)));
    writers.awaitCommits();
    Await.pause(MARGIN);
    writers.resetErrors();
  }

  private static String url(String address) {
    return "jdbc:postgresql://%s/postgres?connectTimeout=1".formatted(address);
  }

  private void apply(Event event, JvmNode primary) {
    switch (event) {
      case SWITCHOVER -> switchOver(primary);
      case RESTART -> post(primary, "/restart", "{}");
      case AGENT_STOP -> primary.stop(TestCluster.TIMEOUT);
      case ROLLING_RESTART -> primary.operate("restart", "--rolling", "--force");
      case LONG_TRANSACTION -> switchOverInVain(primary);
      case DEAD_HOST -> hosts.powerOff(primary);
    }
  }

  private static void switchOver(JvmNode primary) {
    post(primary, "/switchover", request(primary));
  }

  private static String request(JvmNode leader) {
    return "{\"leader\": \"%s\"}".formatted(leader.name());
  }

  private void switchOverInVain(JvmNode primary) {
    var from = Optional.of(hosts.network().clients());
    try (var connection = installation.pgbouncer(primary).connect(from, "user=postgres");
        var statement = connection.createStatement()) {
      statement.execute("BEGIN");
      var answer = primary.rest().post("/switchover", request(primary), REFUSAL_GOAL);
      if (answer.status() != 412) {
        throw new IllegalStateException(
            "the switchover was not refused within %d s: %s"
                .formatted(REFUSAL_GOAL.toSeconds(), answer));
      }
      statement.execute("COMMIT");
    } catch (SQLException e) {
      throw new IllegalStateException("the long transaction failed: " + e.getMessage(), e);
    }
  }

  private static void post(JvmNode node, String path, String json) {
    var answer = node.rest().post(path, json, TestCluster.TIMEOUT);
    if (!answer.ok()) {
      throw new IllegalStateException("POST %s on %s: %s".formatted(path, node, answer));
    }
  }

  private void switchUnderLoad(MatriarchInstallation matriarch, int switchovers) {
    if (switchovers == 0) {
      return;
    }
    var primary = matriarch.awaitReady();
    primary.execute("DROP TABLE IF EXISTS pooled");
    try (var load = matriarch.load()) {
      for (var done = 0; done < switchovers; done++) {
        switchOver(primary);
        primary = matriarch.awaitReady();
      }
      var result = load.finish();
      result.errors().forEach(System.err::println);
      var stored = Long.parseLong(primary.query("SELECT count(*) FROM pooled").getFirst());
      // pgbench adds a line of its own to those of the clients.
      var failed = result.errors().stream().filter(it -> !it.contains("Run was aborted")).toList();
      report(
          new ClientsResults.Series(
              switchovers,
              result.transactions(),
              failed.size(),
              result.slowest(),
              Math.max(0, result.transactions() - stored)));
    }
  }

  private void report(ClientsResults.Series series) {
    results.add(series);
    var line = line("series");
    line.put("switchovers", series.switchovers());
    line.put("transactions", series.transactions());
    line.put("failed", series.failed());
    line.put("slowest_ms", series.slowest().toMillis());
    line.put("lost", series.lostRows());
    lines.print(line);
  }

  private void report(int number, ClientsResults.Run run) {
    results.add(run);
    for (var seen : run.routes()) {
      var line = line("run");
      line.put("event", run.event().option());
      line.put("run", number);
      line.put("route", seen.route().option());
      line.put("pause_ms", seen.pause().toMillis());
      line.put("errors", seen.errors());
      line.put("lost", seen.lostRows());
      run.address()
          .filter(_ -> seen.route() == Route.VIRTUAL_IP)
          .ifPresent(it -> {
            line.put("address_absent_ms", it.absent().toMillis());
            line.put("on_two_hosts", it.onTwoHosts());
          });
      lines.print(line);
    }
  }

  private Map<String, Object> line(String kind) {
    var line = new LinkedHashMap<String, Object>();
    line.put("kind", kind);
    line.put("scenario", "clients");
    line.put("system", product.option());
    return line;
  }
}
