package dev.matriarch.multijvm.drivers;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * What an application got during a period.
 *
 * @param pause the longest time of any session from a first attempt to an acknowledgement, with all
 *     retries. A statement that is still running counts too.
 * @param errors the driver's messages
 * @param servers the addresses of the servers that answered its reads
 */
public record Experience(
    Application application,
    Duration pause,
    List<String> errors,
    int acknowledged,
    Set<String> servers) {

  /** How the drivers, and PostgreSQL, report a login that failed. */
  private static final Pattern REFUSAL =
      Pattern.compile(
          "(?i)connection to server at|connection failed|failed to connect|connection attempt"
              + "|connection_lost|refused|the database system is|too many clients");

  /** The errors of new connections, as opposed to those of sessions that ended. */
  public List<String> refusals() {
    return errors.stream().filter(REFUSAL.asPredicate()).toList();
  }

  /** Whether no connection was refused, and each open one caused at most one error. */
  public boolean onlyLostItsConnections() {
    return refusals().isEmpty() && errors.size() <= application.driver().connections();
  }

  @Override
  public String toString() {
    return "%-28s pause %5d ms, %4d acknowledged, %3d errors %s"
        .formatted(
            application,
            pause.toMillis(),
            acknowledged,
            errors.size(),
            errors.stream().map("%.150s"::formatted).distinct().limit(3).toList())
        .replace(" []", "");
  }
}
