package dev.matriarch.postgres.guardian;

import dev.matriarch.postgres.os.AgentVariables;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A postmaster to start as the child of a guardian.
 *
 * @param argv the server binary and its arguments
 * @param environment added to the variables inherited from the agent
 * @param firstDeadlineBootMillis the end of the lease, by {@link
 *     dev.matriarch.postgres.os.HostClock}, if the server may become a primary; empty for a standby
 */
public record PostmasterLaunch(
    GuardianHome home,
    OsUser user,
    List<String> argv,
    Map<String, String> environment,
    Optional<Long> firstDeadlineBootMillis) {

  /** The command that the guardian runs, including the switch to the server's user. */
  List<String> command() {
    return PgCommand.asUser(user.switchTo(), argv);
  }

  /** The environment of the server. */
  public Map<String, String> wholeEnvironment(Map<String, String> agent) {
    var whole = new TreeMap<>(agent);
    whole.keySet().removeIf(AgentVariables::contains);
    whole.putAll(user.environment());
    whole.putAll(environment);
    return whole;
  }
}
