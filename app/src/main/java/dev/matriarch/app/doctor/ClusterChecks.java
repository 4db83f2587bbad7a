package dev.matriarch.app.doctor;

import static dev.matriarch.app.doctor.Check.TAKEOVER;
import static dev.matriarch.app.doctor.Check.VERSIONS;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.doctor.Finding.Status;
import dev.matriarch.config.dynamic.SynchronousKeys;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.protocol.response.ExplainReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The checks that compare members, and those that the agents make all the time. */
public final class ClusterChecks {
  private static final String SEE_EXPLAIN = "See `matriarch explain` and the agent's log.";

  private ClusterChecks() {}

  /**
   * The members' findings, and those about the cluster.
   *
   * @param checkedLocally the member that the command has checked in place of its agent
   */
  public static List<Finding> all(
      Map<String, HostReport> reports,
      Optional<MemberAgents> agents,
      Optional<String> checkedLocally) {
    var findings = new ArrayList<Finding>();
    reports.forEach((name, it) -> findings.addAll(reportedBy(name, it, agents)));
    findings.addAll(compare(reports));
    agents.ifPresent(it -> findings.addAll(of(it, checkedLocally)));
    return findings;
  }

  /** The versions and certificates of these members against each other. */
  public static List<Finding> compare(Map<String, HostReport> reports) {
    var postgres = new TreeMap<String, String>();
    var tls = new TreeMap<String, HostReport.Tls>();
    reports.forEach((name, report) -> {
      report.postgres().ifPresent(it -> postgres.put(name, it));
      report.tls().ifPresent(it -> tls.put(name, it));
    });
    var findings = new ArrayList<>(CertificateChecks.betweenAgents(tls));
    findings.addAll(SharedSettings.compare(reports));
    if (differ(postgres, it -> it.replaceFirst("\\..*", ""))) {
      findings.add(
          VERSIONS.error(
              "the major versions of PostgreSQL differ: " + listed(postgres),
              "Replication needs the same major version. Install it, or set postgresql.bin_dir."));
    } else if (differ(postgres, it -> it)) {
      findings.add(
          VERSIONS.warning(
              "the minor versions of PostgreSQL differ: " + listed(postgres),
              "Install the same version everywhere, then run `matriarch restart --rolling`."));
    }
    return findings;
  }

  /**
   * The findings of one agent. If it alone has lost the leader, its view of the cluster and of the
   * other members is replaced by one finding about itself.
   */
  private static List<Finding> reportedBy(
      String name, HostReport report, Optional<MemberAgents> agents) {
    var isCutOff =
        agents.stream()
            .flatMap(it -> it.answering().stream())
            .anyMatch(it -> it.name().equals(name) && !it.knowsLeader());
    var leader = agents.flatMap(it -> it.cluster().leader());
    if (!isCutOff || leader.isEmpty()) {
      return report.findings();
    }
    var finding =
        Check.CLUSTER.error(
            "%s knows no leader, although %s is the leader".formatted(name, leader.get().name()),
            "Check the agent port in both directions, cluster.members, cluster.tls and the agent's"
                + " log.");
    return Stream.concat(
            report.findings().stream().filter(it -> it.member().equals(name)),
            Stream.of(finding.about(name)))
        .toList();
  }

  private static List<Finding> of(MemberAgents agents, Optional<String> checkedLocally) {
    var findings = new ArrayList<Finding>();
    agents.missing().stream()
        .filter(it -> !checkedLocally.equals(Optional.of(it)))
        .map(it ->
            Check.AGENT
                .unknown(
                    "the host was not checked: its REST API is unreachable",
                    "Run `matriarch doctor` on that host.")
                .about(it))
        .forEach(findings::add);
    var versions = new TreeMap<String, String>();
    agents.answering().forEach(it -> versions.put(it.name(), it.status().version()));
    findings.add(
        differ(versions, it -> it)
            ? VERSIONS.warning(
                "the versions of the agents differ: " + listed(versions),
                "Install the same version everywhere, then run `matriarch restart-agent`.")
            : VERSIONS.ok("the agents have the same version: " + listed(versions)));
    if (agents.client().config().filter(it -> !it.hasNonNull(SynchronousKeys.MODE)).isPresent()) {
      findings.add(
          Check.CONFIGURATION.error(
              "synchronous_mode is not set, so a failover can lose acknowledged commits",
              "Run `matriarch edit-config -s synchronous_mode=quorum`, or accept that with"
                  + " synchronous_mode=off."));
    }
    agents
        .client()
        .config()
        .flatMap(it -> StrictChoice.finding(it, agents.cluster()))
        .ifPresent(findings::add);
    // A stopped cluster has no failover. Its condition names the cause and the cure.
    if (agents.cluster().stoppedLeader().isPresent()) {
      return findings;
    }
    try {
      var explanation = agents.client().explanation();
      agents.cluster().members().stream()
          .filter(it -> !it.leads() && !it.isWitness() && !it.isUnreachable())
          .filter(it -> !checkedLocally.equals(Optional.of(it.name())))
          .forEach(it -> findings.add(takeover(it, explanation).about(it.name())));
    } catch (CliFailure e) {
      findings.add(
          TAKEOVER.unknown(
              "the standbys were not checked: " + e.getMessage(), "Run the command again."));
    }
    return findings;
  }

  /** Whether the member could take over. The verdict includes its failover rehearsal. */
  private static Finding takeover(Member member, ExplainReport explanation) {
    var verdict =
        explanation.members().stream()
            .filter(it -> it.name().equals(member.name()))
            .findFirst()
            .map(ExplainReport.Member::candidate);
    if (verdict.isEmpty()) {
      return TAKEOVER.unknown(
          "the queried agent does not know this member", "Run `matriarch doctor` again.");
    }
    var because = verdict.get().because();
    if (verdict.get().holds()) {
      return TAKEOVER.ok("is a failover candidate: " + because);
    }
    return !member.mayBePromoted()
        ? TAKEOVER.note(
            "is not a failover candidate: " + because, "Change its tags unless that is intended.")
        : TAKEOVER.warning("is not a failover candidate: " + because, SEE_EXPLAIN);
  }

  /**
   * The conditions that one agent sees.
   *
   * @param wellbeing the health section of its overview
   */
  public static List<Finding> concerns(JsonNode wellbeing) {
    var findings =
        wellbeing
            .path("concerns")
            .valueStream()
            .map(it ->
                Check.CLUSTER
                    .found(
                        status(it.path("weight").asText(), it.path("code").asText()),
                        "%s (%s)".formatted(it.path("text").asText(), it.path("code").asText()),
                        it.path("advice").asText(SEE_EXPLAIN))
                    .about(it.path("member").asText()))
            .toList();
    return findings.isEmpty() ? List.of(Check.CLUSTER.ok("the cluster is healthy")) : findings;
  }

  /** Unprotected commits are no outage, but they break the promise of synchronous mode. */
  private static Status status(String weight, String code) {
    return switch (weight) {
      case "alarm" -> Status.ERROR;
      case "warning" ->
          code.equals(ConditionCode.COMMITS_UNPROTECTED.text()) ? Status.ERROR : Status.WARNING;
      default -> Status.NOTE;
    };
  }

  private static boolean differ(Map<String, String> versions, UnaryOperator<String> part) {
    return versions.values().stream().map(part).distinct().count() > 1;
  }

  private static String listed(Map<String, String> versions) {
    return versions.entrySet().stream()
        .map(it -> it.getKey() + " " + it.getValue())
        .collect(Collectors.joining(", "));
  }
}
