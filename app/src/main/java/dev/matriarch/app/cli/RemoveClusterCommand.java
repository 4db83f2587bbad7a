package dev.matriarch.app.cli;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.client.Prompt;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.configuration.AgentFile;
import dev.matriarch.app.setup.host.AgentState;
import dev.matriarch.app.table.OutputFormat;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.persistence.etcd.EtcdCallException;
import dev.matriarch.persistence.etcd.EtcdStore;
import dev.matriarch.persistence.file.StateFile;
import dev.matriarch.protocol.model.NodeId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code patronictl remove}: removes the state of a cluster, and leaves its data directories. */
@Command(
    name = "remove",
    description =
        "Remove the state of a cluster: its keys in etcd, or this member's voter state file.")
public final class RemoveClusterCommand extends ClusterCommand {
  private static final String PHRASE = "Yes I am aware";

  @Option(
      names = {"-f", "--format"},
      hidden = true,
      description = "Accepted for compatibility with Patroni; has no effect.")
  void format(OutputFormat given) {}

  @Parameters(paramLabel = "CLUSTER", description = "The cluster name.")
  private String scope = "";

  @Override
  public Integer call() {
    var settings = AgentFile.settingsIn(TargetCluster.agentFile(connection, spec));
    if (!scope.equals(settings.scope())) {
      throw new CliFailure(
          "the configuration is for cluster %s, not %s. To remove a member, use `matriarch member remove`."
              .formatted(settings.scope(), scope));
    }
    if (isAnyAgentRunning()) {
      throw new CliFailure("an agent of the cluster is running. Stop all agents first.");
    }
    // A member that has left etcd uses its voter state file, even if its configuration names etcd.
    var file = AgentFile.voterFile(settings);
    if (settings.store().isPresent() && !StateFile.knowsCluster(file, scope, settings.name())) {
      removeKeys(settings.store().get());
    } else {
      removeVoterFile(settings, file);
    }
    return 0;
  }

  private void removeKeys(EtcdSettings etcd) {
    try (var store = new EtcdStore(etcd)) {
      confirm(store.read().leader().map(it -> it.name()));
      store.deleteAll();
    } catch (EtcdCallException e) {
      throw new CliFailure("could not remove the keys: " + e.getMessage());
    }
  }

  private void removeVoterFile(AgentSettings settings, Path file) {
    confirm(Optional.empty());
    if (!Files.notExists(file)) {
      var kept = AgentState.of(settings).moveVoterFileAside();
      err().println("renamed %s to %s".formatted(file, kept));
    }
    var others =
        settings.cluster().members().keySet().stream()
            .filter(it -> !it.equals(settings.name()))
            .map(NodeId::value)
            .collect(Collectors.joining(", "));
    if (!others.isEmpty()) {
      err()
          .println(
              "warning: each member stores the cluster's state. Before any agent starts, run this"
                  + " command also on "
                  + others);
    }
  }

  private boolean isAnyAgentRunning() {
    try (var agents = agents()) {
      return agents.cluster().scope().equals(scope);
    } catch (CliFailure noAgent) {
      return false;
    }
  }

  /** Prompts in Patroni's exact words, which Ansible playbooks match. */
  private void confirm(Optional<String> leader) {
    require("Please confirm the cluster name to remove", scope);
    require(
        "You are about to remove all information in DCS for %s, please type: \"%s\""
            .formatted(scope, PHRASE),
        PHRASE);
    leader.ifPresent(it ->
        require(
            "This cluster currently is healthy. Please specify the leader name to continue", it));
  }

  private void require(String question, String expected) {
    if (!new Prompt(out()).text(question).equals(expected)) {
      throw new CliFailure("the answer is not \"%s\"; nothing was removed".formatted(expected));
    }
  }
}
