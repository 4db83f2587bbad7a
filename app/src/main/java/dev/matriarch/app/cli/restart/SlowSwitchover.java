package dev.matriarch.app.cli.restart;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.AgentClient.Reply;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.RefusalCode;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.status.failover.Failover;
import java.io.PrintWriter;
import java.util.Optional;

/**
 * Follows a switchover or failover that outlasts the REST API's answer, as with a long checkpoint.
 * The wait ends with the agent's own, whose steps all have time limits.
 *
 * @param former the leader before the request
 */
public record SlowSwitchover(
    AgentClient agents, SwitchoverRequest.Kind kind, Optional<String> former, PrintWriter out) {

  /** The reply itself, unless it leaves the result open. */
  public Reply outcome(Reply reply, Optional<String> candidate) {
    if (!reply.isRefusedWith(RefusalCode.NO_RESULT_YET)) {
      return reply;
    }
    var wasRunning = agents.members().switchoverInProgress().isPresent();
    var cluster =
        new Waiting(out, Optional.empty())
            .until(agents::members, ClusterReport::switchoverInProgress);
    var isPromoted =
        agents
            .leaderStatus(cluster)
            .filter(it -> it.hasRole(PgRole.PRIMARY) || it.hasRole(PgRole.STANDBY_LEADER))
            .isPresent();
    var leader = cluster.leader().map(ClusterReport.Member::name);
    if (isPromoted && !leader.equals(former)) {
      var name = leader.orElseThrow();
      if (kind == SwitchoverRequest.Kind.SWITCHOVER && wasFailoverTo(name)) {
        return new Reply(
            reply.status(),
            "the leader failed meanwhile, and %s was promoted in a failover".formatted(name));
      }
      var done = OperatorAnswer.done(kind, new NodeId(candidate.orElse(name)), new NodeId(name));
      return new Reply(200, done.text());
    }
    var advice =
        "no other member was promoted. See the log of " + former.or(() -> candidate).orElseThrow();
    return wasRunning ? new Reply(reply.status(), advice) : reply;
  }

  private boolean wasFailoverTo(String leader) {
    return agents.failovers().stream()
        .map(all -> all.path(all.size() - 1))
        .filter(it -> it.path("to").asText().equals(leader))
        .map(it -> Failover.displayedKind(it.path("kind").asText(), it.path("cause").asText()))
        .anyMatch("failover"::equals);
  }
}
