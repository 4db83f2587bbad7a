package dev.matriarch.app.cli.transport;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.doctor.CertificateChecks;
import dev.matriarch.app.doctor.Finding;
import dev.matriarch.app.doctor.HostReport;
import dev.matriarch.app.doctor.MemberAgents;
import dev.matriarch.app.doctor.MemberAgents.Agent;
import dev.matriarch.protocol.operator.AgentRolloutRules;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.settings.Security;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Which agents have to restart.
 *
 * @param on whether the files have {@code cluster.tls}
 * @param restarts in this order
 */
record TlsPlan(boolean on, List<Agent> restarts) {
  /**
   * The plan for a cluster, also for one in which an earlier attempt stopped halfway.
   *
   * @throws CliFailure unless all agents would reach each other afterwards
   */
  static TlsPlan of(MemberAgents agents, Map<String, HostReport> reports) {
    if (!agents.missing().isEmpty()) {
      throw refusal(
          "the REST API of %s is unreachable. Start the agent, or add its address with --url."
              .formatted(String.join(", ", agents.missing())));
    }
    var tls = new TreeMap<String, HostReport.Tls>();
    reports.forEach((name, report) ->
        tls.put(name, report.tls().orElseThrow(() -> refusal(unreadable(name, report)))));
    var errors =
        CertificateChecks.betweenAgents(tls).stream()
            .filter(it -> it.status() == Finding.Status.ERROR)
            .map(it -> it.text() + ". " + it.hint())
            .toList();
    if (!errors.isEmpty()) {
      throw refusal(String.join("\n", errors));
    }
    var on = tls.values().stream().anyMatch(it -> it.files().isPresent());
    var pending =
        agents.answering().stream()
            .filter(it -> Objects.requireNonNull(tls.get(it.name())).inUse() != on)
            .toList();
    return new TlsPlan(on, AgentRolloutRules.tlsOrder(pending, TlsPlan::isPrimary, tls.size()));
  }

  private static boolean isPrimary(Agent agent) {
    return agent.status().hasRole(PgRole.PRIMARY);
  }

  private static String unreadable(String name, HostReport report) {
    return report.findings().stream()
        .filter(it -> it.member().equals(name))
        .filter(it -> it.status() == Finding.Status.ERROR || it.status() == Finding.Status.UNKNOWN)
        .map(it -> "  %s. %s".formatted(it.text(), it.hint()))
        .collect(
            Collectors.joining("\n", "could not read cluster.tls of %s:\n".formatted(name), ""));
  }

  private static CliFailure refusal(String reason) {
    return new CliFailure(reason + "\nNothing was changed.");
  }

  void requireAllowedBy(Security security) {
    AgentRolloutRules.tlsObstacle(on, security)
        .ifPresent(it -> {
          throw refusal(it);
        });
  }

  String names() {
    return restarts.stream().map(Agent::name).collect(Collectors.joining(", "));
  }
}
