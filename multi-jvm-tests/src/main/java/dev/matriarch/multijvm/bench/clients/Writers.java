package dev.matriarch.multijvm.bench.clients;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Sockets;
import dev.matriarch.testkit.RowWriter;
import dev.matriarch.testkit.Target;
import dev.matriarch.testkit.WriteLog;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** One writer on each route, each with a table of its own, for the time of one event. */
final class Writers implements AutoCloseable {
  private static final Duration ROW_PAUSE = Duration.ofMillis(20);
  private static final Duration RETRY = Duration.ofMillis(50);

  /** pgjdbc has no other way to leave a dead host. It equals libpq's timeouts. */
  private static final Duration SOCKET_TIMEOUT = Duration.ofSeconds(5);

  private record Writer(WriteLog log, AtomicInteger errors, Runnable stop) {}

  private final TestCluster hosts;
  private final JvmNode primary;
  private final Map<Route, Writer> all = new EnumMap<>(Route.class);

  Writers(TestCluster hosts, JvmNode primary) {
    this.hosts = hosts;
    this.primary = primary;
  }

  void addPsql(String dsn) {
    var errors = new AtomicInteger();
    var plan = plan(Route.LIBPQ);
    var log = WriteLog.create(primary.target(), plan.name(), _ -> {});
    var psql = new PsqlWriter(hosts, dsn, plan, log, errors::incrementAndGet);
    all.put(Route.LIBPQ, new Writer(log, errors, psql::close));
  }

  /** The URL must have parameters already. */
  void addJdbc(Route route, String url) {
    var errors = new AtomicInteger();
    var plan = plan(route);
    var log = WriteLog.create(primary.target(), plan.name(), _ -> errors.incrementAndGet());
    var complete =
        "%s&user=postgres&password=%s&socketTimeout=%d&socketFactory=%s&socketFactoryArg=%s"
            .formatted(
                url,
                NodeFile.PASSWORD,
                plan.timeout().toSeconds(),
                Sockets.class.getName(),
                hosts.network().clients());
    Target target = () -> new Target.Link(route.option(), DriverManager.getConnection(complete));
    all.put(route, new Writer(log, errors, RowWriter.reconnecting(target, plan, log)::close));
  }

  private static RowWriter.Plan plan(Route route) {
    var timeout =
        switch (route) {
          case LIBPQ, PGJDBC, VIRTUAL_IP -> SOCKET_TIMEOUT;
          // A proxy must end the session by itself.
          case HAPROXY, PGBOUNCER -> TestCluster.TIMEOUT;
        };
    return new RowWriter.Plan(route.name(), timeout, ROW_PAUSE, RETRY);
  }

  /** Waits until every writer has committed a row that it sent after this call. */
  void awaitCommits() {
    var asked = System.nanoTime();
    all.forEach((route, writer) ->
        hosts.await(
            "a commit through " + route.option(),
            TestCluster.TIMEOUT,
            () -> writer.log().firstSince(asked, it -> it.begun() > asked).isPresent()));
  }

  void resetErrors() {
    all.values().forEach(it -> it.errors().set(0));
  }

  /** What each writer saw between two moments. Call it after {@link #close}. */
  List<ClientsResults.Seen> seen(long from, long until, JvmNode newPrimary) {
    return all.entrySet().stream()
        .map(it -> {
          var log = it.getValue().log();
          return new ClientsResults.Seen(
              it.getKey(),
              log.acknowledgements().longestGap(from, until),
              it.getValue().errors().get(),
              log.lostOn(newPrimary.target()).keys().size());
        })
        .toList();
  }

  @Override
  public void close() {
    all.values().forEach(it -> it.stop().run());
  }
}
