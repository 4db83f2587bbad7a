package dev.matriarch.app.cli.standby;

import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterName;
import dev.matriarch.app.client.Consent;
import dev.matriarch.protocol.operator.RoleChangeRules;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code promote-cluster}: gives a standby cluster its own primary. */
@Command(
    name = "promote-cluster",
    description =
        "Promote a standby cluster: leave the source, and accept writes. The source is not"
            + " stopped.",
    mixinStandardHelpOptions = true)
public final class PromoteClusterCommand extends ChangeCommand {
  @Mixin private final ClusterName clusterName = new ClusterName();
  @Mixin private final Consent consent = new Consent();

  @Override
  public Integer call() {
    try (var agents = agents()) {
      var change = new ClusterRoleChange(agents, clusterName.scopes(), out());
      var settings = change.settings();
      var leader = change.leader(settings, false);
      var source = agents.post(leader, "/check-source", Map.of());
      out()
          .println(
              source.status() == 200
                  ? source.text()
                  : "The source was not checked (status %d).".formatted(source.status()));
      consent.require(
          "Promote %s to primary?".formatted(leader.name()), "Aborting promotion", out());
      RoleChangeRules.outdated(leader.name(), change.leader(settings, false))
          .ifPresent(it -> {
            throw new CliFailure(it);
          });
      var primary = change.apply(settings, Optional.empty());
      if (!primary.equals(leader.name())) {
        throw new CliFailure(
            "the cluster was promoted, but its primary is %1$s, which has replaced %2$s meanwhile. Check the data: %1$s may lack WAL that %2$s had."
                .formatted(primary, leader.name()));
      }
      out().printf("Success: the cluster is promoted, and %s is its primary%n", primary);
    }
    return 0;
  }
}
