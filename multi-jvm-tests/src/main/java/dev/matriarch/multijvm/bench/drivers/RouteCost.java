package dev.matriarch.multijvm.bench.drivers;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.drivers.RoutedCluster;
import dev.matriarch.multijvm.os.Choice;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Runs pgbench on a plain server, on the cluster's primary, and through HAProxy. */
final class RouteCost {
  /** Each target adds one thing to the one before it. */
  enum Target implements Choice {
    PLAIN,
    QUORUM,
    DIRECT
  }

  /** One client shows the latency, and many the throughput. */
  enum Workload implements Choice {
    ONE_READER("--select-only", 1),
    ONE_WRITER("--skip-some-updates", 1),
    READERS("--select-only", 16),
    WRITERS("--skip-some-updates", 16);

    private final String script;
    private final int clients;

    Workload(String script, int clients) {
      this.script = script;
      this.clients = clients;
    }
  }

  record Rate(Target target, Workload workload, double perSecond) {}

  private static final int PLAIN_PORT = 5433;
  private static final Pattern TPS = Pattern.compile("(?m)^tps = ([0-9.]+)");

  private final RoutedCluster cluster;
  private final String plain;

  private RouteCost(RoutedCluster cluster, String plain) {
    this.cluster = cluster;
    this.plain = plain;
  }

  /** Starts the plain server, which ends with the cluster, and creates pgbench's tables in both. */
  static RouteCost prepare(RoutedCluster cluster) {
    var primary = cluster.awaitReady();
    primary.execute("GRANT CREATE ON SCHEMA public TO " + RoutedCluster.ROLE);
    startPlainServer(cluster, primary);
    // In libpq's strings, the last value of a key applies.
    var plain = cluster.dsn("libpq", "--route=direct") + " port=" + PLAIN_PORT;
    var cost = new RouteCost(cluster, plain);
    cost.pgbench(Target.PLAIN, "--initialize", "--quiet", "--scale=4");
    cost.pgbench(Target.QUORUM, "--initialize", "--quiet", "--scale=4");
    return cost;
  }

  /** It has PostgreSQL's defaults, with the primary's certificate and shared buffers. */
  private static void startPlainServer(RoutedCluster cluster, JvmNode primary) {
    var hosts = cluster.hosts();
    var programs = PostgresPrograms.usual();
    var data = hosts.directory("plain").resolve("data");
    hosts
        .asPostgres(
            programs.path("initdb"), "--auth=trust", "--username=" + RoutedCluster.ROLE, "" + data)
        .require();
    var settings =
        primary.query(
            """
            SELECT format('%s = %L', name, current_setting(name)) FROM pg_settings
            WHERE name IN ('ssl', 'ssl_cert_file', 'ssl_key_file', 'shared_buffers')
            """);
    UncheckedFiles.write(
        data.resolve("postgresql.auto.conf"),
        "%s\nport = %d\nunix_socket_directories = ''\n"
            .formatted(String.join("\n", settings), PLAIN_PORT));
    var log = data.resolve("server.log").toString();
    hosts
        .asPostgres(programs.path("pg_ctl"), "start", "--pgdata=" + data, "--log=" + log)
        .inside(Optional.of(hosts.network().clients()))
        .require();
  }

  /** The targets alternate, so that a slow minute of the machine affects all of them. */
  List<Rate> measure() {
    System.err.println("drivers, matriarch: throughput and latency");
    var rates = new ArrayList<Rate>();
    for (var workload : Workload.values()) {
      for (var target : Target.values()) {
        var output =
            pgbench(
                target,
                workload.script,
                "--client=" + workload.clients,
                "--protocol=extended",
                "--no-vacuum",
                "--time=3");
        var rate = TPS.matcher(output).results().findFirst().orElseThrow().group(1);
        rates.add(new Rate(target, workload, Double.parseDouble(rate)));
      }
    }
    return rates;
  }

  /** The members' addresses change between the runs. */
  private String withoutHaproxy() {
    var primary = cluster.awaitReady().place();
    return "%s host=%s port=%d"
        .formatted(cluster.dsn("libpq", "--route=direct"), primary.host(), primary.postgresPort());
  }

  private String pgbench(Target target, String... options) {
    var command = new ArrayList<>(List.of(PostgresPrograms.usual().path("pgbench")));
    command.addAll(List.of(options));
    command.add(
        switch (target) {
          case PLAIN -> plain;
          case QUORUM -> withoutHaproxy();
          case DIRECT -> cluster.dsn("libpq", "--route=direct");
        });
    return new Launch(command)
        .inside(Optional.of(cluster.hosts().network().clients()))
        .with(Map.of("PGPASSWORD", RoutedCluster.PASSWORD))
        .require();
  }
}
