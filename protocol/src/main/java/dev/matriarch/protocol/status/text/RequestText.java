package dev.matriarch.protocol.status.text;

import static java.util.Map.entry;

import java.util.Map;
import java.util.regex.Pattern;

/**
 * The event of a change request in an operator's words. The stored text names the route and the
 * HTTP status, and scripts may match it.
 */
public final class RequestText {
  private static final Pattern STORED =
      Pattern.compile(
          "([A-Z]+ /\\S+) on (.+) (was accepted|was refused|failed) \\(status (\\d+)\\)");

  private static final Map<String, String> ACTIONS =
      Map.ofEntries(
          entry("POST /switchover", "switch over"),
          entry("DELETE /switchover", "cancel the scheduled switchover"),
          entry("POST /failover", "fail over"),
          entry("PATCH /config", "change the configuration"),
          entry("PUT /config", "change the configuration"),
          entry("POST /restart", "restart PostgreSQL"),
          entry("DELETE /restart", "cancel the scheduled restart"),
          entry("POST /restart-agent", "restart the agent"),
          entry("POST /reinitialize", "reinitialize"),
          entry("POST /reload", "reload the configuration file"),
          entry("POST /backup", "take a backup"),
          entry("POST /test-backup", "test a backup"),
          entry("POST /dump", "dump from a backup"),
          entry("POST /remove", "remove a member"),
          entry("POST /members", "change the members"),
          entry("POST /certificates", "change the certificates"),
          entry("POST /rotate-password", "rotate passwords"),
          entry("POST /leave-store", "leave etcd"));

  private static final Map<String, String> CAUSES =
      Map.of(
          "400", ": it was invalid",
          "401", ": the login was missing or wrong",
          "403", ": the client was not authorized",
          "404", ": nothing was scheduled",
          "409", ": it conflicted with another change",
          "412", ": a precondition was not met",
          "422", ": it was invalid");

  private RequestText() {}

  /** The text of any other event is returned as it is. */
  public static String of(String stored) {
    var parts = STORED.matcher(stored);
    if (!parts.matches()) {
      return stored;
    }
    // The other routes are named after their action, such as /restore.
    var action =
        ACTIONS.getOrDefault(
            parts.group(1), parts.group(1).replaceFirst(".* /", "").replace('-', ' '));
    return "A request to %s %s on %s%s"
        .formatted(action, parts.group(3), parts.group(2), CAUSES.getOrDefault(parts.group(4), ""));
  }
}
