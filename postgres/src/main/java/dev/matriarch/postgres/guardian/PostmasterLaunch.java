package dev.matriarch.postgres.guardian;

import dev.matriarch.postgres.os.AgentVariables;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A postmaster that is to be started below a guardian.
 *
 * @param argv the server program and its arguments
 * @param environment added to what the server gets of the agent's
 * @param firstDeadlineBootMillis the end of the lease, by {@link
 *     dev.matriarch.postgres.os.HostClock}, when it may become a primary; empty for a standby
 */
public record PostmasterLaunch(
    GuardianHome home,
    OsUser user,
    List<String> argv,
    Map<String, String> environment,
    Optional<Long> firstDeadlineBootMillis) {

  /** What the guardian runs: the program, as the right user. */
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
