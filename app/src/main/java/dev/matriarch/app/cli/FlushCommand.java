package dev.matriarch.app.cli;

import dev.matriarch.app.cli.restart.ChosenMembers;
import dev.matriarch.app.cli.restart.RoleOption;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.client.Dialect;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.table.MemberListing;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code flush}: cancels a scheduled switchover or scheduled restarts. */
@Command(name = "flush", description = "Cancel a scheduled switchover or scheduled restarts.")
public final class FlushCommand extends ClusterCommand {

  @Mixin private final RoleOption role = new RoleOption();
  @Mixin private final Consent consent = new Consent();

  @Parameters(
      arity = "1..*",
      paramLabel = "TARGET",
      description =
          "What to cancel: restart or switchover, optionally preceded by the cluster name and"
              + " member names.")
  private List<String> words = new ArrayList<>();

  @Override
  public Integer call() {
    var names = words.subList(0, words.size() - 1);
    try (var agents = agents()) {
      switch (words.getLast()) {
        case "restart" -> {
          if (dialect().isPatroni()) {
            restartsAsPatroni(agents, names);
          } else {
            restarts(agents, names);
          }
        }
        case "switchover" -> switchover(agents, names);
        default ->
            throw new ParameterException(
                spec.commandLine(), "the last argument must be restart or switchover");
      }
    }
    return 0;
  }

  private void switchover(AgentClient agents, List<String> scopes) {
    TargetCluster.cluster(agents, scopes);
    var reply = agents.delete(Optional.empty(), "/switchover");
    switch (reply.status()) {
      case 200 -> out().println("Success: " + reply.text());
      case 404 ->
          out()
              .println(
                  dialect().isPatroni()
                      ? "No pending scheduled switchover"
                      : "No switchover is scheduled");
      default ->
          throw new CliFailure(
              "could not cancel the switchover (status %d): %s"
                  .formatted(reply.status(), reply.text()));
    }
  }

  private void restarts(AgentClient agents, List<String> names) {
    var chosen =
        ChosenMembers.of(agents.cluster(), names, role.get()).stream()
            .filter(it -> it.scheduledRestart().isPresent())
            .toList();
    if (chosen.isEmpty()) {
      out().println("No restart is scheduled");
      return;
    }
    consent.requireFor("flush the scheduled restarts of", chosen, out());
    EachMember.requireAll("canceled", chosen, flush(agents, chosen));
  }

  /** Asks for a confirmation also if nothing is scheduled, and prints a line for each member. */
  private void restartsAsPatroni(AgentClient agents, List<String> names) {
    var cluster = agents.cluster();
    MemberListing.print(cluster, Dialect.PATRONICTL, out());
    var chosen = ChosenMembers.asPatroni(cluster, names, role.get(), it -> !it.isWitness(), err());
    consent.requireFor("flush", chosen, out());
    for (var member : chosen) {
      if (member.scheduledRestart().isPresent()) {
        flush(agents, List.of(member));
      } else {
        out().println("No scheduled restart for member " + member.name());
      }
    }
  }

  private List<Member> flush(AgentClient agents, List<Member> members) {
    return EachMember.request(
        "flush scheduled restart",
        members,
        it -> agents.delete(Optional.of(AgentClient.addressOf(it)), "/restart"),
        spec.commandLine());
  }
}
