package dev.matriarch.app.cli.switchover;

import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.ClusterName;
import dev.matriarch.app.client.Consent;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code failover}: promotes a specific member, even if it is not synchronous or the cluster has no
 * leader.
 */
@Command(
    name = "failover",
    description =
        "Fail over to a specific member. If the cluster has no leader, commits may be lost.")
public final class FailoverCommand extends ChangeCommand {

  @Mixin private final Consent consent = new Consent();
  @Mixin private final ClusterName clusterName = new ClusterName();

  @Option(names = "--candidate", paramLabel = "MEMBER", description = "The member to promote.")
  private Optional<String> candidate = Optional.empty();

  @Option(
      names = "--site",
      paramLabel = "SITE",
      description = "Offer only this site's members in the prompt.")
  private Optional<String> site = Optional.empty();

  @Option(
      names = "--no-fetch",
      description =
          "If there is no leader, promote the member without first fetching the WAL that other"
              + " members have. Their additional commits are lost.")
  private boolean skipsFetch;

  @Override
  public Integer call() {
    try (var agents = agents()) {
      new SwitchoverDialog(SwitchoverDialog.Action.FAILOVER, agents, dialect(), out(), consent)
          .run(
              clusterName.scopes(),
              Optional.empty(),
              candidate,
              site,
              _ -> Optional.empty(),
              skipsFetch);
    }
    return 0;
  }
}
