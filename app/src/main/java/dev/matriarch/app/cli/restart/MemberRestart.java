package dev.matriarch.app.cli.restart;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.AgentClient.Reply;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Sends {@code POST /restart} to members.
 *
 * @param conditions the request's fields, which the agent checks again before it restarts
 * @param waiting has the time limit for one restart
 */
public record MemberRestart(AgentClient agents, Map<String, String> conditions, Waiting waiting) {
  /** Added to the time limit, because the agent responds a little after the server is up. */
  private static final Duration RESPONSE_MARGIN = Duration.ofSeconds(30);

  public static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(5);

  /** Adds a role condition, so that a member whose role has changed meanwhile is not restarted. */
  MemberRestart onlyFor(String role) {
    var more = new LinkedHashMap<>(conditions);
    more.put("role", role);
    return new MemberRestart(agents, more, waiting);
  }

  /**
   * Blocks until PostgreSQL is running again or the agent reports a failure.
   *
   * @throws CliFailure if the agent does not respond
   */
  public Reply carryOut(Member member) {
    var start = ServerStart.of(agents, member);
    var patience = waiting.limit().orElse(DEFAULT_TIMEOUT).plus(RESPONSE_MARGIN);
    try {
      return agents.post(AgentClient.addressOf(member), "/restart", conditions, patience);
    } catch (CliFailure lost) {
      if (agents.status(member).isEmpty()) {
        throw lost;
      }
      // The agent closes a connection that is idle for a minute, but the restart continues.
      waiting.until(start::notRunning);
      return new Reply(200, OperatorAnswer.RESTARTED);
    }
  }

  /** What the agent has added to its answer, as lines that follow the command's own. */
  public static String notes(Reply reply) {
    var before = OperatorAnswer.RESTARTED + "; ";
    return reply.text().startsWith(before) ? "\n  " + reply.text().substring(before.length()) : "";
  }
}
