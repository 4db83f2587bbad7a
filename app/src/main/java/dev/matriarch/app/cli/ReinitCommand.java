package dev.matriarch.app.cli;

import dev.matriarch.app.cli.restart.ChosenMembers;
import dev.matriarch.app.cli.restart.ServerStart;
import dev.matriarch.app.cli.restart.Waiting;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.AgentClient.Reply;
import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.client.Dialect;
import dev.matriarch.app.client.Prompt;
import dev.matriarch.app.table.MemberListing;
import dev.matriarch.protocol.operator.RefusalCode;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code reinit}: a member's data directory is renamed, and replaced by a new copy. */
@Command(
    name = "reinit",
    description =
        "Reinitialize members from the leader, or from a backup if backup.clone_from_repository is"
            + " set. The old data directory is kept under another name, so the disk needs room for"
            + " both.")
public final class ReinitCommand extends ChangeCommand {
  private static final String ACTION = "reinitialize";

  @Option(
      names = "--force",
      description = "Do not ask for confirmation, and cancel a clone that is in progress.")
  private boolean force;

  @Option(
      names = "--from-leader",
      description = "Clone the leader even if backup.clone_from_repository is set.")
  private boolean fromLeader;

  @Option(
      names = "--delta",
      description =
          "Overwrite the data directory with the last good backup instead. Only files that differ"
              + " are copied, and the old data is not kept.")
  private boolean delta;

  @Option(names = "--wait", description = "Wait until the members are streaming again.")
  private boolean waits;

  @Parameters(
      arity = "0..*",
      paramLabel = "MEMBER",
      description = "The members to reinitialize, optionally after the cluster name.")
  private List<String> names = new ArrayList<>();

  @Override
  public Integer call() {
    if (names.isEmpty() && !dialect().isPatroni()) {
      throw new ParameterException(spec.commandLine(), "Missing required parameter: 'MEMBER'");
    }
    if (delta && fromLeader) {
      throw new ParameterException(
          spec.commandLine(), "--delta and --from-leader cannot be used together");
    }
    try (var agents = agents()) {
      var cluster = agents.cluster();
      var chosen = dialect().isPatroni() ? chosenAsPatroni(cluster) : chosen(cluster);
      new Consent(force).requireFor(delta ? "overwrite the data of" : ACTION, chosen, out());
      var before = new ArrayList<ServerStart>();
      var done =
          EachMember.request(
              ACTION,
              chosen,
              it -> {
                before.add(ServerStart.of(agents, it));
                return start(agents, it);
              },
              (member, _) ->
                  "Success: %s%s for member %s"
                      .formatted(ACTION, dialect().isPatroni() ? "" : " started", member.name()),
              spec.commandLine());
      if (waits && !done.isEmpty()) {
        await(before.stream().filter(it -> done.contains(it.member())).toList(), dialect(), out());
      }
      if (!dialect().isPatroni()) {
        if (!waits && !done.isEmpty()) {
          out().println("`matriarch list` shows the progress, or why the copy fails.");
        }
        EachMember.requireAll("reinitialized", chosen, done);
      }
    }
    return 0;
  }

  private List<Member> chosen(ClusterReport cluster) {
    var chosen = ChosenMembers.named(cluster, names);
    if (chosen.getLast().leads()) {
      throw new CliFailure(
          "%s is the leader and cannot be reinitialized. Run `matriarch switchover` first."
              .formatted(chosen.getLast().name()));
    }
    MemberListing.print(cluster, out());
    return chosen;
  }

  /** Without a name it asks for one, or with {@code --force} chooses none. */
  private List<Member> chosenAsPatroni(ClusterReport cluster) {
    MemberListing.print(cluster, Dialect.PATRONICTL, out());
    var replicas = replicas(cluster, names);
    if (!names.isEmpty() && !names.equals(List.of(cluster.scope()))) {
      return replicas;
    }
    if (force) {
      err().println("warning: no member was specified, so nothing is reinitialized");
      return List.of();
    }
    var question =
        "Which member do you want to reinitialize [%s]?".formatted(ChosenMembers.names(replicas));
    return replicas(cluster, List.of(cluster.scope(), new Prompt(out()).text(question, "")));
  }

  private List<Member> replicas(ClusterReport cluster, List<String> words) {
    return ChosenMembers.asPatroni(
        cluster, words, ChosenMembers.Role.REPLICA, it -> !it.isWitness(), err());
  }

  private Reply start(AgentClient agents, Member member) {

    var isPatroni = dialect().isPatroni();
    var reply = post(agents, member, force);
    if (isPatroni && !force && reply.isRefusedWith(RefusalCode.CLONE_IN_PROGRESS)) {
      out().println(EachMember.failure(ACTION, member, reply));
      if (new Prompt(out()).confirm("Do you want to cancel it and reinitialize anyway?")) {
        reply = post(agents, member, true);
      }
    }
    if (reply.status() == 200) {
      var notes = isPatroni ? err() : out();
      reply.text().lines().skip(1).forEach(it -> notes.println(member.name() + ": " + it));
    }
    return reply;
  }

  private Reply post(AgentClient agents, Member member, boolean force) {
    var body = new TreeMap<>(Map.of("details", true));
    if (delta) {
      body.put("delta", true);
    }
    if (fromLeader) {
      body.put("from_leader", true);
    }
    if (force) {
      body.put("force", true);
    }
    return agents.post(member, "/reinitialize", body);
  }

  /** Waits without a timeout, because a clone may take hours. */
  private static void await(List<ServerStart> starts, Dialect dialect, PrintWriter out) {
    if (dialect.isPatroni()) {
      out.println(
          "Waiting for reinitialize to complete on: "
              + ChosenMembers.names(starts.stream().map(ServerStart::member).toList()));
    }
    for (var start : starts) {
      new Waiting(out, Optional.empty(), start.agents()).until(start::notStreaming);
      var name = start.member().name();
      out.println(
          dialect.isPatroni()
              ? "Reinitialize is completed on: " + name
              : name + " is streaming again");
    }
  }
}
