package dev.matriarch.app.cli.member;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.sync.FailureTolerance;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The member commands leave {@code synchronous_node_count} alone, because it slows commits. */
final class NodeCountAdvice {
  private NodeCountAdvice() {}

  /**
   * @param members all that the cluster has after the change
   * @param changed the member that joins or leaves
   */
  static Optional<String> of(
      AgentClient agents, Set<String> members, String changed, boolean addsWitness) {
    var others =
        agents.cluster().members().stream()
            .filter(it -> !it.name().equals(changed))
            .filter(ClusterReport.Member::isWitness)
            .count();
    var dynamic = DynamicSettingsReader.read(TargetCluster.settings(agents, List.of())).settings();
    return new FailureTolerance(members.size(), Math.toIntExact(others) + (addsWitness ? 1 : 0))
        .advice(dynamic.synchronous());
  }
}
