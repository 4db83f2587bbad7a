package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.response.AgentReport;
import dev.matriarch.protocol.settings.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Restarts of all agents in turn: their order when TLS between them changes, and when one is back.
 */
public final class AgentRolloutRules {
  private AgentRolloutRules() {}

  /**
   * Agents with and without TLS cannot reach each other. The primary's agent restarts when it makes
   * the restarted ones a majority: with an odd number of members it has a quorum before and after,
   * and so passes the load balancer's health check except during its own restart.
   */
  public static <T> List<T> tlsOrder(List<T> pending, Predicate<T> isPrimary, int members) {
    var order = new ArrayList<>(pending.stream().filter(isPrimary.negate()).toList());
    var done = members - pending.size();
    order.addAll(
        Math.clamp(members / 2 - done, 0, order.size()),
        pending.stream().filter(isPrimary).toList());
    return order;
  }

  /** Without the certificates, agents would refuse every change, and standbys every server. */
  public static Optional<String> tlsObstacle(boolean turnsOn, Security security) {
    return Optional.of(
            "the security settings depend on cluster.tls. Put it back, and first run `matriarch"
                + " edit-config -s security.restapi_tls=false -s security.verify_servers=false`.")
        .filter(_ -> !turnsOn && (security.restapiTls() || security.verifyServers()));
  }

  /** Empty once a new agent manages PostgreSQL; {@code now} is empty while none responds. */
  public static Optional<String> notRestarted(AgentReport before, Optional<AgentReport> now) {
    var started =
        now.filter(it -> !it.agentStartTime().equals(before.agentStartTime()))
            .filter(it -> !it.state().equals(AgentReport.UNKNOWN));
    if (started.isEmpty()) {
      return Optional.of("waiting for the new agent");
    }
    return started
        .filter(
            it -> before.postmasterStartTime().isPresent() && it.postmasterStartTime().isEmpty())
        .map(_ -> "waiting for the agent to connect to PostgreSQL");
  }

  /**
   * The state {@code streaming} is not enough, because PostgreSQL streams without its agent. The
   * leader needs this agent's vote before the next one goes away.
   */
  public static Optional<String> notBack(AgentReport before, Optional<AgentReport> now) {
    return notRestarted(before, now)
        .or(() ->
            now.filter(it -> it.clusterUnlocked() && !before.clusterUnlocked())
                .map(_ -> "waiting for the agent to rejoin the cluster"))
        .or(() ->
            now.filter(it -> it.pause() && !before.pause())
                .map(_ -> "waiting for the agent to resume the cluster"));
  }
}
