package dev.matriarch.app.cli;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.client.Connection;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.table.ResultOption;
import dev.matriarch.app.version.BuildVersion;
import dev.matriarch.protocol.postgres.ServerVersion;
import dev.matriarch.protocol.response.AgentReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * {@code version}: prints the version of this program and, if a cluster is specified, of its
 * members.
 */
@Command(
    name = "version",
    description =
        "Print the version of this command, and of the agents and PostgreSQL servers of a cluster.")
public final class VersionCommand extends ClusterCommand {

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster name; also print the versions of its members.")
  private List<String> scopes = new ArrayList<>();

  @Parameters(
      index = "1..*",
      arity = "0..*",
      paramLabel = "MEMBER",
      description = "Only these members (default: all).")
  private List<String> members = new ArrayList<>();

  @Mixin private final ResultOption result = new ResultOption();

  private record Versions(String version, List<MemberVersions> members) {}

  /** Has no version of an agent that is unreachable, or of a server that is not running. */
  private record MemberVersions(String name, Optional<String> agent, Optional<String> postgresql) {}

  @Override
  public Integer call() {
    var isPatroni = dialect().isPatroni();
    print((isPatroni ? "patronictl version " : "matriarch ") + BuildVersion.current());
    var isNamed = TargetCluster.global(spec).isGiven() || connection.isGiven();
    var found = new ArrayList<MemberVersions>();
    if (!scopes.isEmpty() || (isNamed && !isPatroni)) {
      if (isPatroni) {
        print("");
      }
      try (var agents = agents()) {
        for (var member : TargetCluster.cluster(agents, scopes).members()) {
          if (members.isEmpty() || members.contains(member.name())) {
            found.add(versions(agents, member));
            print(member.name() + ": " + describe(found.getLast()));
          }
        }
      }
    }
    result.print(new Versions(BuildVersion.current(), found));
    return 0;
  }

  private static MemberVersions versions(AgentClient agents, Member member) {
    var status = member.knownApiUrl().flatMap(it -> agents.status(Connection.address(it)));
    return new MemberVersions(
        member.name(),
        status.map(AgentReport::version),
        status.flatMap(AgentReport::serverVersion).filter(it -> it != 0).map(ServerVersion::text));
  }

  private String describe(MemberVersions member) {
    var form = dialect().isPatroni() ? "Patroni %s PostgreSQL %s" : "agent %s, PostgreSQL %s";
    return member
        .agent()
        .map(it -> form.formatted(it, member.postgresql().orElse("not running")))
        .orElse("unreachable");
  }

  private void print(String line) {
    if (result.isPretty()) {
      out().println(line);
    }
  }
}
