package dev.matriarch.app.cli;

import dev.matriarch.app.cli.client.AgentClient;
import dev.matriarch.app.cli.client.ClusterCommand;
import dev.matriarch.app.cli.client.Connection;
import dev.matriarch.app.cli.client.TargetCluster;
import dev.matriarch.protocol.postgres.ServerVersion;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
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

  @Override
  public Integer call() {
    var isPatroni = dialect().isPatroni();
    out().println((isPatroni ? "patronictl version " : "matriarch ") + Version.current());
    var isNamed = TargetCluster.global(spec).isGiven() || connection.isGiven();
    if (scopes.isEmpty() && (isPatroni || !isNamed)) {
      return 0;
    }
    if (isPatroni) {
      out().println();
    }
    var form = isPatroni ? "Patroni %s PostgreSQL %s" : "agent %s, PostgreSQL %s";
    try (var agents = agents()) {
      TargetCluster.cluster(agents, scopes).members().stream()
          .filter(member -> members.isEmpty() || members.contains(member.name()))
          .forEach(member -> out().println(member.name() + ": " + versions(agents, member, form)));
    }
    return 0;
  }

  private static String versions(AgentClient agents, Member member, String form) {
    return member
        .knownApiUrl()
        .flatMap(it -> agents.status(Connection.address(it)))
        .map(status -> form.formatted(status.version(), postgres(status.serverVersion().orElse(0))))
        .orElse("unreachable");
  }

  private static String postgres(int version) {
    return version == 0 ? "not running" : ServerVersion.text(version);
  }
}
