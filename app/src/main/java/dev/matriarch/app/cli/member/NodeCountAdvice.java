package dev.matriarch.app.cli.member;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.sync.FailureTolerance;
import dev.matriarch.protocol.sync.Strictness;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The member commands change no setting of synchronous mode, because those can delay commits. */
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
    var witnesses = Math.toIntExact(others) + (addsWitness ? 1 : 0);
    return Stream.of(
            new FailureTolerance(members.size(), witnesses).advice(dynamic.synchronous()),
            strictness(dynamic.synchronous(), members.size() - witnesses - 1))
        .flatMap(Optional::stream)
        .reduce((first, second) -> first + System.lineSeparator() + second);
  }

  private static Optional<String> strictness(SyncPolicy policy, int standbys) {
    if (policy.mode() == SyncMode.OFF) {
      return Optional.empty();
    }
    var command = "run: matriarch edit-config -s synchronous_mode_strict=";
    return switch (policy.strictness()) {
      case OFF ->
          Optional.of(
                  "With two standbys, no commit needs to be on one host alone. To ensure that, "
                      + command
                      + Strictness.DEFAULT_TEXT)
              .filter(_ -> standbys == 2);
      case AFTER_FIRST_STANDBY ->
          Optional.of(
                  "With one standby, any failure blocks writes. To commit on one host instead, "
                      + command
                      + false)
              .filter(_ -> standbys == 1);
      case ALWAYS -> Optional.empty();
    };
  }
}
