package dev.matriarch.routing.pgbouncer;

import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The server connections in use that should lead to the primary, but do not. If their host is dead,
 * their clients wait, and they fill the pool, until TCP gives up.
 *
 * @param rows of {@code SHOW SERVERS}
 */
record StaleConnections(List<Map<String, String>> rows) {
  /** Those that a reload has left. RECONNECT sets {@code close_needed} on others too. */
  static StaleConnections afterReload(Console console) throws IOException {
    return find(console, Optional.empty(), it -> "1".equals(it.get("close_needed")));
  }

  /** Those that a reload with this primary will leave; none if it is the target already. */
  static StaleConnections beforeReload(Console console, Endpoint primary) throws IOException {
    return find(console, Optional.of(primary), _ -> true);
  }

  private static StaleConnections find(
      Console console, Optional<Endpoint> next, Predicate<Map<String, String>> filter)
      throws IOException {
    var inUse =
        console.run("SHOW SERVERS", filter.and(it -> !it.getOrDefault("link", "").isEmpty()));
    var target = inUse.isEmpty() ? Optional.<Endpoint>empty() : DatabasesFile.loadedTarget(console);
    if (target.isEmpty() || target.equals(next)) {
      return new StaleConnections(List.of());
    }
    var used = new StaleConnections(inUse).databases();
    var routed =
        console.run("SHOW DATABASES", it -> used.contains(it.get("name"))).stream()
            .filter(it -> DatabasesFile.targetOf(it).equals(target))
            .map(it -> it.get("name"))
            .collect(Collectors.toSet());
    var primary = next.orElse(target.get());
    var addresses = addresses(primary.host());
    var port = Integer.toString(primary.port());
    return new StaleConnections(
        inUse.stream()
            .filter(it -> routed.contains(it.get("database")))
            .filter(it -> !port.equals(it.get("port")) || isElsewhere(it, addresses))
            .toList());
  }

  /** A name that does not resolve proves nothing. */
  private static boolean isElsewhere(Map<String, String> server, List<InetAddress> primary) {
    return !primary.isEmpty()
        && Collections.disjoint(primary, addresses(server.getOrDefault("addr", "")));
  }

  private static List<InetAddress> addresses(String host) {
    try {
      return List.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException e) {
      return List.of();
    }
  }

  boolean isEmpty() {
    return rows.isEmpty();
  }

  Set<String> databases() {
    return rows.stream().map(it -> it.getOrDefault("database", "")).collect(Collectors.toSet());
  }

  /** Before 1.24 there is no KILL_CLIENT, and whole databases must be killed. */
  boolean needsKill() {
    return !rows.isEmpty() && !rows.getFirst().containsKey("id");
  }

  /** It cannot reach a client whose password is being looked up. */
  void killClients(Console console) throws IOException {
    var links = rows.stream().map(it -> it.get("link")).collect(Collectors.toSet());
    for (var client : console.run("SHOW CLIENTS", it -> links.contains(it.get("ptr")))) {
      var _ = console.ask("KILL_CLIENT " + Long.parseLong(client.getOrDefault("id", "")));
    }
  }
}
