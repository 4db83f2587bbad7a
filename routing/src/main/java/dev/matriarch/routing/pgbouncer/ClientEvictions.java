package dev.matriarch.routing.pgbouncer;

import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.pooler.PoolerRules;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Disconnects the clients of one PgBouncer that wait for a server in vain. The caller runs {@code
 * undo} afterward.
 */
record ClientEvictions(Console console, PendingUndo undo) {
  private static final Logger LOG = LoggerFactory.getLogger(ClientEvictions.class);

  private static final String LOGIN_TIMEOUT = "client_login_timeout";

  private static final Duration LOGIN_MIN = Duration.ofMillis(200);

  /** PgBouncer applies its timeouts three times a second. */
  private static final Duration LOGINS_END_WITHIN = Duration.ofSeconds(2);

  /**
   * A KILL before the reload spares the clients that follow it. The previous primary may be alive.
   */
  void beforeReload(DatabasesFile.Content next, LoginFiles agents) throws IOException {
    var stale = StaleConnections.beforeReload(console, next.primary());
    if (!stale.needsKill()) {
      return;
    }
    // An entry of the operator's may have the same target, and keeps it.
    var file = OperatorFile.read(console.setting("conffile"), agents);
    var managed = DatabasesFile.entries(next.text()).keySet();
    var databases = new HashSet<>(stale.databases());
    databases.removeIf(
        it -> !managed.contains(it) && (file.isUnread() || file.databases().contains(it)));
    if (!databases.isEmpty()) {
      log(stale);
      var _ = kill(databases);
    }
  }

  /** The reload was at this time of {@link HostClock}. */
  void afterReload(Duration reloadedAt) throws IOException {
    var stale = StaleConnections.afterReload(console);
    if (stale.isEmpty()) {
      return;
    }
    log(stale);
    if (stale.needsKill()) {
      if (!kill(stale.databases())) {
        throw new IOException("its connections to the previous primary are still open");
      }
      return;
    }
    stale.killClients(console);
    Console.Condition isDone = () -> StaleConnections.afterReload(console).isEmpty();
    if (!isDone.holds()) {
      // Only this timeout ends a lookup without ending the idle clients too.
      undo.record(List.of(PendingUndo.restoring(console, LOGIN_TIMEOUT)));
      var _ = endLoginsUntil(isDone, reloadedAt);
    }
  }

  /**
   * Ends the logins that began before a moment. The timeout grows with its age, and so spares the
   * clients that are reconnecting meanwhile.
   */
  private boolean endLoginsUntil(Console.Condition isDone, Duration begunBefore)
      throws IOException {
    return Console.await(
        LOGINS_END_WITHIN,
        () -> {
          var millis =
              Math.max(LOGIN_MIN.toMillis(), HostClock.now().minus(begunBefore).toMillis());
          var _ = console.run("SET %s = '%s'".formatted(LOGIN_TIMEOUT, millis / 1000.0));
          return isDone.holds();
        });
  }

  /**
   * The databases whose pools wait for a connection to this server. Once that has failed, a pool
   * rejects clients until a later attempt succeeds, which TCP can delay for seconds after the
   * network has returned. Only KILL makes it forget.
   */
  Set<String> awaitingLogin(Endpoint server) throws IOException {
    var waiting =
        console
            .run(
                "SHOW POOLS",
                it -> !"0".equals(it.get("sv_login")) || !"0".equals(it.get("cl_waiting")))
            .stream()
            .map(it -> it.getOrDefault("database", ""))
            .collect(Collectors.toSet());
    return console.run("SHOW DATABASES", it -> waiting.contains(it.get("name"))).stream()
        .filter(it -> DatabasesFile.targetOf(it).equals(Optional.of(server)))
        .map(it -> it.getOrDefault("name", ""))
        .collect(Collectors.toSet());
  }

  private static void log(StaleConnections stale) {
    LOG.info("closing {} connections of PgBouncer to the previous primary", stale.rows().size());
  }

  /**
   * KILL ends idle clients too, and pauses each database. It frees the pools, but leaves the
   * clients that are proving their password. Such a client would join the next pool in that memory,
   * and run its queries as another role. So no login may begin, and these must have ended.
   *
   * @return false if they have not
   */
  boolean kill(Set<String> databases) throws IOException {
    var entries =
        console.run("SHOW DATABASES", it -> databases.contains(it.get("name"))).stream()
            .filter(it -> "0".equals(it.get("paused")))
            .filter(it -> it.getOrDefault("name", "").chars().noneMatch(Character::isISOControl))
            .toList();
    var enabled = entries.stream().filter(it -> "0".equals(it.get("disabled"))).toList();
    var restoring = new ArrayList<>(commands("ENABLE", enabled));
    restoring.addAll(commands("RESUME", entries));
    restoring.add(PendingUndo.restoring(console, LOGIN_TIMEOUT));
    undo.record(restoring);
    var closed = new ArrayList<>(entries);
    for (var entry : enabled) {
      // The console rejects the longest names. Their clients wait until TCP gives up.
      if (console.ask(command("DISABLE", entry)).error().isPresent()) {
        closed.remove(entry);
      }
    }
    var names = closed.stream().map(it -> it.getOrDefault("name", "")).collect(Collectors.toSet());
    // A live server finishes the lookups in progress within that time.
    Console.Condition isQuiet =
        () -> !Console.await(PoolerRules.QUIET, () -> awaitsPassword(names));
    var isSafe = isQuiet.holds() || endLoginsUntil(isQuiet, HostClock.now());
    if (isSafe) {
      for (var command : commands("KILL", closed)) {
        var _ = console.ask(command);
      }
    } else {
      LOG.warn("could not close PgBouncer's connections, because clients are still logging in");
    }
    // New clients then wait for RESUME.
    for (var command : commands("ENABLE", enabled)) {
      var _ = console.ask(command);
    }
    return isSafe;
  }

  /** A client whose lookup is running has a link, and KILL ends it with that server connection. */
  private boolean awaitsPassword(Set<String> databases) throws IOException {
    return !console
        .run(
            "SHOW SOCKETS",
            it ->
                "cl_login".equals(it.get("state"))
                    && it.getOrDefault("link", "").isEmpty()
                    && databases.contains(it.get("database")))
        .isEmpty();
  }

  private static List<String> commands(String verb, List<Map<String, String>> entries) {
    return entries.stream().map(it -> command(verb, it)).toList();
  }

  private static String command(String verb, Map<String, String> entry) {
    return verb + " " + DatabasesFile.quoted(entry.getOrDefault("name", ""));
  }
}
