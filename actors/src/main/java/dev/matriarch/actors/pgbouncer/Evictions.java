package dev.matriarch.actors.pgbouncer;

import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Disconnects the clients of one PgBouncer that wait for a server in vain. The caller runs {@code
 * undo} afterward.
 */
record Evictions(Console console, PendingUndo undo) {
  private static final Logger LOG = LoggerFactory.getLogger(Evictions.class);

  private static final String LOGIN_TIMEOUT = "client_login_timeout";

  /** PgBouncer applies its timeouts three times a second. */
  private static final Duration LOOKUPS_END_WITHIN = Duration.ofSeconds(2);

  /**
   * KILL frees pools that clients in the middle of their login still refer to. No lookup ends while
   * the target is dead, so it is safe before the reload, and spares the clients that follow it.
   *
   * @param text of the {@link DatabasesFile} with this primary
   */
  void beforeReload(Endpoint primary, String text, LoginFiles agents) throws IOException {
    var stale = StaleConnections.beforeReload(console, primary);
    if (!stale.needsKill()) {
      return;
    }
    // An entry of the operator's may have the same target, and keeps it.
    var file = OperatorFile.read(console.setting("conffile"), agents);
    var managed = DatabasesFile.entries(text).keySet();
    var databases = new HashSet<>(stale.databases());
    databases.removeIf(
        it -> !managed.contains(it) && (file.isUnread() || file.databases().contains(it)));
    if (!databases.isEmpty()) {
      log(stale);
      kill(databases);
    }
  }

  void afterReload() throws IOException {
    var stale = StaleConnections.afterReload(console);
    if (stale.isEmpty()) {
      return;
    }
    log(stale);
    if (stale.needsKill()) {
      kill(stale.databases());
      return;
    }
    stale.killClients(console);
    Console.Condition isDone = () -> StaleConnections.afterReload(console).isEmpty();
    if (!isDone.holds()) {
      // Only this timeout ends a lookup without ending the idle clients too.
      undo.record(List.of(PendingUndo.restoring(console, LOGIN_TIMEOUT)));
      var _ = console.run("SET %s = '0.2'".formatted(LOGIN_TIMEOUT));
      var _ = Console.await(LOOKUPS_END_WITHIN, isDone);
    }
  }

  private static void log(StaleConnections stale) {
    LOG.info("closing {} connections of PgBouncer to the previous primary", stale.rows().size());
  }

  /** KILL ends idle clients too, and pauses each database. */
  void kill(Set<String> databases) throws IOException {
    var names =
        console.run("SHOW DATABASES", it -> databases.contains(it.get("name"))).stream()
            .filter(it -> "0".equals(it.get("paused")))
            .map(it -> it.getOrDefault("name", ""))
            .filter(it -> it.chars().noneMatch(Character::isISOControl))
            .map(DatabasesFile::quoted)
            .toList();
    undo.record(names.stream().map("RESUME "::concat).toList());
    for (var name : names) {
      var _ = console.ask("KILL " + name);
    }
  }
}
