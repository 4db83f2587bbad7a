package dev.matriarch.app.cli.standby;

import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterName;
import dev.matriarch.app.client.Consent;
import dev.matriarch.protocol.model.StandbyCluster;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code demote-cluster}: turns a cluster into a standby cluster. */
@Command(
    name = "demote-cluster",
    description =
        "Demote the cluster to a standby cluster: stop its primary, and replicate from another"
            + " cluster.",
    mixinStandardHelpOptions = true)
public final class DemoteClusterCommand extends ChangeCommand {
  @Mixin private final ClusterName clusterName = new ClusterName();
  @Mixin private final Consent consent = new Consent();

  @Option(
      names = "--host",
      paramLabel = "HOST",
      description = "The source cluster's hosts, separated by commas.")
  private Optional<String> host = Optional.empty();

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description = "Their PostgreSQL port, or one for each host. Default: 5432.")
  private Optional<String> port = Optional.empty();

  @Option(
      names = "--restore-command",
      paramLabel = "COMMAND",
      description = "The restore_command for the source's WAL archive.")
  private Optional<String> restoreCommand = Optional.empty();

  @Option(
      names = "--primary-slot-name",
      paramLabel = "SLOT",
      description = "An existing physical replication slot on the source.")
  private Optional<String> slot = Optional.empty();

  @Option(
      names = "--application-name",
      paramLabel = "NAME",
      description = "The standby leader's application_name on the source. Default: MEMBER@CLUSTER.")
  private Optional<String> applicationName = Optional.empty();

  @Override
  public Integer call() {
    var section = new LinkedHashMap<String, Object>();
    host.ifPresent(it -> section.put("host", it));
    port.ifPresent(it -> section.put("port", it.matches("[0-9]{1,5}") ? Integer.valueOf(it) : it));
    restoreCommand.ifPresent(it -> section.put("restore_command", it));
    slot.ifPresent(it -> section.put("primary_slot_name", it));
    applicationName.ifPresent(it -> section.put("application_name", it));
    if (!StandbyCluster.isIn(Map.of(StandbyCluster.KEY, section))) {
      throw new CliFailure("specify the source with --host, --port or --restore-command");
    }
    try (var agents = agents()) {
      var change = new ClusterRoleChange(agents, clusterName.scopes(), out());
      var settings = change.settings();
      var leader = change.leader(settings, true);
      consent.require(
          "Demote the cluster? The primary on %s is stopped, and no member accepts writes afterwards."
              .formatted(leader.name()),
          "Aborting demotion",
          out());
      var name = change.apply(settings, Optional.of(section));
      out()
          .printf(
              "Success: the cluster is a standby cluster, and %s is its standby leader%n", name);
    }
    return 0;
  }
}
