package dev.matriarch.app.cli.restart;

import dev.matriarch.app.cli.client.AgentClient;
import dev.matriarch.app.cli.client.AgentClient.Reply;
import dev.matriarch.app.cli.client.CliFailure;
import dev.matriarch.app.cli.client.ClusterReport.Member;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Has members restart their PostgreSQL.
 *
 * @param conditions which their agents check once more, in the words of {@code POST /restart}
 * @param waiting for as long as a server may take
 */
public record RestartOrder(AgentClient agents, Map<String, String> conditions, Waiting waiting) {
  /** An agent answers a little later than the server runs. */
  private static final Duration MORE = Duration.ofSeconds(30);

  public static final Duration USUAL = Duration.ofMinutes(5);

  /** This order for members that have a role, and not for one that got another meanwhile. */
  RestartOrder onlyFor(String role) {
    var more = new LinkedHashMap<>(conditions);
    more.put("role", role);
    return new RestartOrder(agents, more, waiting);
  }

  /**
   * Returns when PostgreSQL runs again, or the member's agent says why not.
   *
   * @throws CliFailure when the agent does not answer
   */
  public Reply carryOut(Member member) {
    var start = ServerStart.of(agents, member);
    var patience = waiting.limit().orElse(USUAL).plus(MORE);
    try {
      return agents.post(member.agent(), "/restart", conditions, patience);
    } catch (CliFailure lost) {
      if (agents.status(member.agent()).isEmpty()) {
        throw lost;
      }
      // Agents end a connection on which nothing is said for a minute; the restart goes on.
      waiting.until(start::notRunning);
      return new Reply(200, "restarted successfully");
    }
  }
}
