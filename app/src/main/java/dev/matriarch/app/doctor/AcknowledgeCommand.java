package dev.matriarch.app.doctor;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.protocol.model.PlainText;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code acknowledge}: accepts a warning of {@code doctor}, or withdraws that. */
@Command(
    name = "acknowledge",
    description =
        "Accept a warning of \"matriarch doctor\", so that it no longer fails --strict. Requires"
            + " --reason. The warning returns if its text changes, or if another member gets it."
            + " Errors and alarms cannot be acknowledged.")
public final class AcknowledgeCommand extends ChangeCommand {
  @Parameters(
      paramLabel = "ID",
      description = "The warning's ID, which \"matriarch doctor\" shows.")
  private String id = "";

  @Option(names = "--withdraw", description = "Remove the acknowledgement.")
  private boolean withdraws;

  @Override
  public Integer call() {
    var reason = PlainText.compact(connection.reason().orElse(""));
    if (!withdraws && reason.isEmpty()) {
      throw new ParameterException(
          spec.commandLine(), "specify with --reason why the warning is acceptable");
    }
    try (var agents = agents()) {
      if (withdraws) {
        withdraw(agents);
      } else {
        acknowledge(agents, reason);
      }
    }
    return 0;
  }

  private void acknowledge(AgentClient client, String reason) {
    var agents = MemberAgents.find(client);
    var found =
        ClusterChecks.all(agents.reports(), Optional.of(agents), Optional.empty()).stream()
            .filter(it -> it.id().equals(Optional.of(id)))
            .toList();
    if (found.isEmpty()) {
      throw new CliFailure(
          "no agent reports a warning with the ID \"%s\". Run `matriarch doctor` for the IDs. Errors, alarms and checks that could not be made have none, and cannot be acknowledged."
              .formatted(id));
    }
    var members =
        found.stream().map(Finding::member).filter(it -> !it.isEmpty()).distinct().toList();
    var entry = new AcknowledgedWarnings.Entry(found.getFirst().text(), members, reason);
    store(client, TargetCluster.settings(client, List.of()), Optional.of(entry));
    out()
        .printf(
            "Acknowledged %s%s: %s%n",
            id, members.isEmpty() ? "" : " on " + String.join(", ", members), entry.finding());
  }

  private void withdraw(AgentClient agents) {
    var current = TargetCluster.settings(agents, List.of());
    if (!AcknowledgedWarnings.in(current).byId().containsKey(id)) {
      throw new CliFailure(
          "\"%s\" is not acknowledged. `matriarch doctor` lists the acknowledgements."
              .formatted(id));
    }
    store(agents, current, Optional.empty());
    out().printf("Withdrew the acknowledgement of %s.%n", id);
  }

  private void store(
      AgentClient agents, Map<String, Object> current, Optional<AcknowledgedWarnings.Entry> entry) {
    var reply =
        agents.configure(
            AcknowledgedWarnings.put(current, id, entry), SettingsChange.version(current));
    if (reply.status() != 200) {
      throw new CliFailure("%s (status %d)".formatted(reply.text(), reply.status()));
    }
  }
}
