package dev.matriarch.app.cli.pause;

import dev.matriarch.app.cli.restart.Waiting;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Dialect;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;

/**
 * Pauses or resumes the cluster.
 *
 * @param on true to pause
 */
record PauseSwitch(AgentClient agents, Dialect dialect, PrintWriter out, boolean on) {

  /**
   * Applies the change.
   *
   * @param waits whether to wait until all reachable members have applied it
   * @throws CliFailure if the cluster is already in that state, or the agents reject the change
   */
  void turn(List<String> scopes, boolean waits) {
    var current = TargetCluster.settings(agents, scopes);
    var mode = TargetCluster.mode(agents.cluster(), current);
    CliFailure.ifRefused((on ? Request.PAUSE : Request.RESUME).refusal(mode));
    var wanted = Mode.withPause(current, on);
    var reply = agents.configure(wanted, SettingsChange.version(current));
    if (reply.status() != 200) {
      throw new CliFailure("%s (status %d)".formatted(reply.text(), reply.status()));
    }
    if (waits && dialect.isPatroni()) {
      out.println(
          "'%s' request sent, waiting until it is recognized by all nodes"
              .formatted(on ? "pause" : "resume"));
    }
    if (waits) {
      var waiting = new Waiting(out, Optional.empty(), agents);
      for (var member : agents.cluster().members()) {
        if (member.isUnreachable()) {
          out.println(
              "  %s is unreachable, and will apply the change when it reconnects"
                  .formatted(member.name()));
        } else {
          waiting.until(() -> notKnownTo(member));
        }
      }
    }
    out.println(
        switch (dialect) {
          case PATRONICTL -> "Success: cluster management is " + (on ? "paused" : "resumed");
          case MATRIARCH ->
              on
                  ? "Success: the cluster is paused, and automatic failover is disabled. To"
                      + " enable it, run `matriarch resume`."
                  : "Success: the cluster is resumed, and automatic failover is enabled";
        });
  }

  private Optional<String> notKnownTo(Member member) {
    var knows = agents.status(member).filter(it -> it.pause() == on).isPresent();
    return knows
        ? Optional.empty()
        : Optional.of(member.name() + " has not applied the change yet");
  }
}
