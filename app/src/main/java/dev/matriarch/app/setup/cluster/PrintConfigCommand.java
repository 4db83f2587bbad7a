package dev.matriarch.app.setup.cluster;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.client.Connection;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.response.ClusterReport;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code print-config}: another program's configuration for the running cluster. */
@Command(
    name = "print-config",
    description = "Print the configuration of HAProxy or Prometheus for the current members.")
public final class PrintConfigCommand extends ClusterCommand {
  private static final int EXPORTER_PORT = 9187;

  private enum Program {
    HAPROXY,
    PROMETHEUS
  }

  @Parameters(paramLabel = "PROGRAM", description = "haproxy or prometheus.")
  private Program program = Program.HAPROXY;

  @Option(
      names = "--pgbouncer",
      paramLabel = "PORT",
      description =
          "For haproxy: the port of the members' PgBouncers (default: that of pgbouncer.socket).")
  private Optional<Integer> pgbouncer = Optional.empty();

  @Option(
      names = "--exporter",
      description = "For prometheus: also scrape postgres_exporter on the members' port 9187.")
  private boolean withExporter;

  @Mixin private final HaproxyBind.Choice bind = new HaproxyBind.Choice();

  @Override
  public Integer call() {
    if (bind.given().isPresent() && program != Program.HAPROXY) {
      throw new CliFailure("--haproxy-bind requires haproxy");
    }
    if (pgbouncer.filter(it -> program != Program.HAPROXY || it < 1 || it > 65_535).isPresent()) {
      throw new CliFailure("--pgbouncer requires haproxy, and a port from 1 to 65535");
    }
    if (withExporter && program != Program.PROMETHEUS) {
      throw new CliFailure("--exporter requires prometheus");
    }
    try (var agents = agents()) {
      var cluster = agents.cluster();
      var members = cluster.members();
      // A file without this member would route no client to it after a failover.
      for (var member : members) {
        if (member.knownApiUrl().isEmpty()) {
          throw new CliFailure(
              "%s is unreachable and its address is unknown. Start its agent, or remove the member."
                  .formatted(member.name()));
        }
      }
      out()
          .print(
              switch (program) {
                case HAPROXY -> haproxy(members, agents);
                case PROMETHEUS ->
                    prometheus(cluster.scope(), members)
                        + (withExporter ? exporterJob(cluster.scope(), members) : "");
              });
      out().flush();
    }
    return 0;
  }

  private String haproxy(List<ClusterReport.Member> members, AgentClient agents) {
    var servers = members.stream().flatMap(it -> HaproxyConfiguration.Server.of(it).stream());
    var port =
        pgbouncer
            .or(() -> agents.config().flatMap(HaproxyConfiguration::pgBouncerPort))
            .or(() -> assumedPgBouncerPort(members));
    var configuration = new HaproxyConfiguration(servers.toList());
    return configuration.text(port, bind.given().orElseGet(() -> defaultBind(configuration)));
  }

  /** In a container of its own, HAProxy has no clients on loopback. */
  private HaproxyBind defaultBind(HaproxyConfiguration configuration) {
    if (configuration.isInComposeProject()) {
      return HaproxyBind.ALL;
    }
    err()
        .println(
            "This file listens on 127.0.0.1. For a load balancer, add --haproxy-bind ADDRESS.");
    return HaproxyBind.LOOPBACK;
  }

  private Optional<Integer> assumedPgBouncerPort(List<ClusterReport.Member> members) {
    var port = HaproxyConfiguration.assumedPgBouncerPort(members);
    port.ifPresent(it ->
        err()
            .printf(
                "Port 5002 routes to port %d. If PgBouncer uses another one, add --pgbouncer"
                    + " PORT.%n",
                it));
    return port;
  }

  private static String prometheus(String scope, List<ClusterReport.Member> members) {
    var text =
        new StringBuilder(
            """
            global: {scrape_interval: 5s, evaluation_interval: 5s}
            alerting:
              alertmanagers:      # without an Alertmanager, alerts notify nobody
                - static_configs: [{targets: ['localhost:9093']}]
            rule_files: [/etc/prometheus/matriarch-alerts.yml]      # a copy of alerts.yml
            scrape_configs:
              - job_name: matriarch
                honor_labels: true      # the agents report the same scope and name
            """);
    if (members.stream().anyMatch(PrintConfigCommand::usesHttps)) {
      text.append(
          "    tls_config: {ca_file: /etc/prometheus/matriarch-ca.crt}      # the REST API's CA\n");
    }
    text.append("    static_configs:\n");
    for (var member : members) {
      text.append("      - targets: [%s]\n".formatted(quoted(api(member).format())));
      text.append(
          "        labels: {scope: %s, name: %s%s}\n"
              .formatted(
                  quoted(scope),
                  quoted(member.name()),
                  usesHttps(member) ? ", __scheme__: https" : ""));
    }
    return text.toString();
  }

  /** Each scrape measures all databases, so it is less frequent than the agents'. */
  private static String exporterJob(String scope, List<ClusterReport.Member> members) {
    var text =
        new StringBuilder(
            """
              - job_name: matriarch-postgres
                scrape_interval: 30s
                static_configs:
            """);
    for (var member : members) {
      member
          .postgres()
          .map(it -> new Endpoint(it.host(), EXPORTER_PORT))
          .ifPresent(it ->
              text.append("      - targets: [%s]\n".formatted(quoted(it.format())))
                  .append(
                      "        labels: {scope: %s, name: %s}\n"
                          .formatted(quoted(scope), quoted(member.name()))));
    }
    return text.toString();
  }

  private static String quoted(String text) {
    return "'" + text.replace("'", "''") + "'";
  }

  private static boolean usesHttps(ClusterReport.Member member) {
    return member.apiUrl().orElseThrow().startsWith("https:");
  }

  private static Endpoint api(ClusterReport.Member member) {
    return Connection.endpoint(Connection.address(member.apiUrl().orElseThrow()));
  }
}
