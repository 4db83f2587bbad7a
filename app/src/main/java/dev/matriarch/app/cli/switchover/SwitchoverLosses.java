package dev.matriarch.app.cli.switchover;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.protocol.model.PlainText;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.SwitchoverCheck;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Names what a switchover would discard, before the operator is asked. */
public final class SwitchoverLosses {
  private SwitchoverLosses() {}

  /** A failed check is only a warning: the leader's trouble may be the reason to leave it. */
  public static void print(AgentClient agents, ClusterReport.Member leader, PrintWriter out) {
    ask(agents, leader)
        .orElse(List.of())
        .forEach(it -> out.println("Warning: " + PlainText.line(it)));
  }

  /** For unattended work, which must not go on unless the leader was checked. */
  public static List<String> warnings(AgentClient agents, ClusterReport.Member leader) {
    return ask(agents, leader).orElseGet(() -> doubt(leader, "its agent has no such check"));
  }

  /** Sentences for the operator; empty if the leader runs Patroni or an older agent. */
  private static Optional<List<String>> ask(AgentClient agents, ClusterReport.Member leader) {
    try {
      var reply =
          agents.post(
              AgentClient.addressOf(leader),
              "/check-switchover",
              Map.of(),
              SwitchoverCheck.TIMEOUT);
      if (reply.status() == 200) {
        return Optional.of(reply.as(SwitchoverCheck.class).warnings());
      }
      return reply.isUnknownRequest() ? Optional.empty() : Optional.of(doubt(leader, reply.text()));
    } catch (CliFailure e) {
      return Optional.of(doubt(leader, String.valueOf(e.getMessage())));
    }
  }

  private static List<String> doubt(ClusterReport.Member leader, String why) {
    return List.of(
        "could not check %s for unlogged tables and index builds, which a switchover discards: %s"
            .formatted(leader.name(), why));
  }
}
