package dev.matriarch.routing.pgbouncer;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * Finds a {@code PAUSE} or {@code DISABLE} that an operator has left on one PgBouncer. For one
 * thread.
 */
final class OperatorHolds {
  static final String PAUSED_ALREADY = "already suspended/paused";
  private static final Duration EVERY = Duration.ofSeconds(5);

  private Duration dueAt = Duration.ZERO;
  private boolean showsState = true;
  private boolean hadServers = true;
  private Optional<String> found = Optional.empty();

  /** Worded to follow PgBouncer's name. */
  Optional<String> found() {
    return found;
  }

  /** Only while the agent itself has paused nothing. */
  void look(Console console, Duration now) throws IOException {
    if (now.compareTo(dueAt) < 0) {
      return;
    }
    dueAt = now.plus(EVERY);
    found =
        isPaused(console)
            ? Optional.of("was paused on its console. Run RESUME there.")
            : console
                .run(
                    "SHOW DATABASES",
                    it -> "1".equals(it.get("paused")) || "1".equals(it.get("disabled")))
                .stream()
                .findFirst()
                .map(it ->
                    "does not serve the database %1$s. Run %2$s %1$s on its console."
                        .formatted(
                            DatabasesFile.quoted(it.getOrDefault("name", "")),
                            "1".equals(it.get("paused")) ? "RESUME" : "ENABLE"));
  }

  private boolean isPaused(Console console) throws IOException {
    if (showsState) {
      var state = console.ask("SHOW STATE");
      showsState = state.error().isEmpty();
      if (showsState) {
        return state.rows().contains(Map.of("key", "active", "value", "no"));
      }
    }
    // Version 1.18 tells only in an error, which it logs. So it is asked only after a sign of a
    // pause: its server connections have just closed, or clients are stuck.
    var hasServers = !console.run("SHOW SERVERS", _ -> true).isEmpty();
    var hasLostServers = hadServers && !hasServers;
    hadServers = hasServers;
    return (found.isPresent()
            || hasLostServers
            || !console
                .run(
                    "SHOW POOLS",
                    it -> !"0".equals(it.get("cl_waiting")) && "0".equals(it.get("sv_active")))
                .isEmpty())
        && console.ask("PAUSE pgbouncer").failedWith(PAUSED_ALREADY);
  }
}
