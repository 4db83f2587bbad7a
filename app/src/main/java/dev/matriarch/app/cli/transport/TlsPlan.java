package dev.matriarch.app.cli.transport;

import dev.matriarch.app.cli.client.CliFailure;
import dev.matriarch.app.doctor.CertificateChecks;
import dev.matriarch.app.doctor.Finding;
import dev.matriarch.app.doctor.MemberAgents;
import dev.matriarch.app.doctor.MemberAgents.Agent;
import dev.matriarch.app.doctor.MemberReport;
import dev.matriarch.protocol.settings.Security;
import java.util.ArrayList;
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
  static TlsPlan of(MemberAgents agents, Map<String, MemberReport> reports) {
    if (!agents.missing().isEmpty()) {
      throw refusal(
          "the REST API of %s is unreachable. Start the agent, or add its address with --url."
              .formatted(String.join(", ", agents.missing())));
    }
    var tls = new TreeMap<String, MemberReport.Tls>();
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
    return new TlsPlan(on, ordered(pending, tls.size()));
  }

  /**
   * Agents with and without TLS cannot reach each other. The primary's agent restarts when it makes
   * the restarted ones a majority: with an odd number of members it has a quorum before and after,
   * and so passes the load balancer's health check except during its own restart.
   */
  static List<Agent> ordered(List<Agent> pending, int members) {
    var order = new ArrayList<>(pending.stream().filter(it -> !isPrimary(it)).toList());
    var done = members - pending.size();
    order.addAll(
        Math.clamp(members / 2 - done, 0, order.size()),
        pending.stream().filter(TlsPlan::isPrimary).toList());
    return order;
  }

  private static boolean isPrimary(Agent agent) {
    return agent.status().path("role").asText().equals("primary");
  }

  private static String unreadable(String name, MemberReport report) {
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

  /** Without the certificates, agents would refuse every change, and standbys every server. */
  void requireAllowedBy(Security security) {
    if (!on && (security.restapiTls() || security.verifyServers())) {
      throw refusal(
          "the security settings depend on cluster.tls. Put it back, and first run `matriarch"
              + " edit-config -s security.restapi_tls=false -s security.verify_servers=false`.");
    }
  }

  String names() {
    return restarts.stream().map(Agent::name).collect(Collectors.joining(", "));
  }
}
