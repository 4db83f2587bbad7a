package dev.matriarch.app.cli.member;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.MergePatch;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.config.source.Secrets;
import dev.matriarch.postgres.conf.MemberHba;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.operator.request.MemberRequest.Kind;
import dev.matriarch.protocol.response.ClusterReport;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a change of the members means for {@code postgresql.pg_hba} of the dynamic configuration.
 */
record HbaUpdate(AgentClient agents, List<String> before, List<String> after) {
  /**
   * Reads the cluster, which must not have changed yet.
   *
   * @param members the addresses of the agents after the change
   * @param becomesWitness the changed member will have no PostgreSQL
   */
  static HbaUpdate of(MemberChange change, Map<String, Endpoint> members, boolean becomesWitness) {
    var agents = change.agents();
    var cluster = agents.cluster();
    var name = change.member();
    // The host of a witness may have lines as a client.
    var wasWitness = isWitness(cluster, name);
    var others =
        addresses(
            members.entrySet().stream()
                .filter(it -> !it.getKey().equals(name) && !isWitness(cluster, it.getKey()))
                .map(it -> it.getValue().host()));
    var arriving =
        addresses(
            change.address().stream()
                .filter(_ -> !becomesWitness && !(wasWitness && change.kind() == Kind.SET_ADDRESS))
                .map(Endpoint::host));
    var former = new ArrayList<String>();
    if (change.kind() != Kind.ADD && !wasWitness) {
      // The two differ if the last new host has never run.
      var reported = cluster.member(name).flatMap(ClusterReport.Member::host);
      former.addAll(addresses(Stream.concat(reported.stream(), listedHost(change).stream())));
      former.removeAll(arriving);
    }
    var lines = lines(TargetCluster.settings(agents, List.of()));
    return new HbaUpdate(
        agents,
        lines,
        MemberHba.follow(
            lines,
            Stream.concat(others.stream(), former.stream()).toList(),
            Stream.concat(others.stream(), arriving.stream()).toList()));
  }

  private static boolean isWitness(ClusterReport cluster, String name) {
    return cluster
        .member(name)
        .filter(it -> it.knownApiUrl().isPresent() && it.host().isEmpty())
        .isPresent();
  }

  private static Optional<String> listedHost(MemberChange change) {
    try {
      return Optional.of(change.currentHost());
    } catch (CliFailure _) {
      // The change itself has passed the same checks, and does not need the old address.
      return Optional.empty();
    }
  }

  private static List<String> addresses(Stream<String> hosts) {
    return hosts.flatMap(it -> MemberHba.addresses(it).stream()).toList();
  }

  private static List<String> lines(Map<String, Object> config) {
    return DynamicSettingsReader.read(config).settings().pgHba();
  }

  void announce(PrintWriter out) {
    if (!after.equals(before)) {
      out.printf("This changes postgresql.pg_hba:%n%s%n", difference());
    }
  }

  private String difference() {
    return Stream.concat(
            before.stream().filter(it -> !after.contains(it)).map("  - "::concat),
            after.stream().filter(it -> !before.contains(it)).map("  + "::concat))
        .map(it -> Secrets.hidden(it) + "\n")
        .collect(Collectors.joining());
  }

  /** The members have already changed, so a failure is only a warning. */
  void run(PrintWriter err) {
    if (after.equals(before)) {
      return;
    }
    try {
      var current = TargetCluster.settings(agents, List.of());
      if (!lines(current).equals(before)) {
        throw new CliFailure("it was changed concurrently");
      }
      var reply =
          agents.configure(
              MergePatch.apply(current, Map.of("postgresql", Map.of("pg_hba", after))),
              SettingsChange.version(current));
      if (reply.status() != 200) {
        throw new CliFailure(reply.text());
      }
    } catch (CliFailure e) {
      err.printf(
          "warning: could not change postgresql.pg_hba: %s%nMake these changes with `matriarch"
              + " edit-config`:%n%s",
          e.getMessage(), difference());
    }
  }
}
