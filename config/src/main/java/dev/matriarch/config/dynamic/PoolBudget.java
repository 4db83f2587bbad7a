package dev.matriarch.config.dynamic;

import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Applies {@code pgbouncer.pool_percent}. PgBouncer has a pool for each role, and no limit for all
 * of them but one for each database, so the budget is divided among processes and databases.
 *
 * @param percent of {@code maxConnections}
 * @param processes the PgBouncers of all members
 */
public record PoolBudget(long maxConnections, int percent, int processes) {
  /** For an {@link #excess}. */
  public static final String ADVICE = "Raise max_connections, or pool fewer databases.";

  private static final String LIMIT = "max_db_connections";

  /** With only one, a login's password lookup would have to wait for each transaction. */
  private static final long SHARE_MIN = 2;

  /** Empty if the pools have no limit. */
  public static Optional<PoolBudget> of(DynamicSettings dynamic, int processes) {
    var percent = dynamic.routing().poolPercent();
    return Optional.of(
            new PoolBudget(
                EffectiveParameters.maxConnections(dynamic), percent, Math.max(1, processes)))
        .filter(_ -> percent > 0);
  }

  /** For a server that still runs with this {@code max_connections}. */
  public PoolBudget within(long running) {
    return new PoolBudget(Math.min(maxConnections, running), percent, processes);
  }

  /** The entries with a limit each. Those that have none of their own share what is left. */
  public SortedMap<String, String> applyTo(SortedMap<String, String> databases) {
    var limited = new TreeMap<>(databases);
    var share = share(databases);
    limited.replaceAll((_, options) ->
        ownLimit(options).isPresent()
            ? options
            : "%s %s=%d".formatted(options, LIMIT, share).strip());
    return limited;
  }

  /**
   * The size of a role's pool. PgBouncer takes only idle connections from one pool for another, so
   * two busy roles must leave one for the password lookups. One size applies to all databases, so
   * it follows the largest limit.
   */
  public long poolSize(SortedMap<String, String> databases) {
    var share = share(databases);
    var largest = databases.values().stream().mapToLong(it -> ownLimit(it).orElse(share)).max();
    return Math.max(1, (largest.orElse(share) - 1) / 2);
  }

  /** Why these entries need more than the budget. */
  public Optional<String> excess(SortedMap<String, String> databases) {
    var share = share(databases);
    var needed =
        processes * databases.values().stream().mapToLong(it -> ownLimit(it).orElse(share)).sum();
    return Optional.of(
            "the pools of %d PgBouncers need %d connections, but pgbouncer.pool_percent allows %d"
                .formatted(processes, needed, total()))
        .filter(_ -> needed > total());
  }

  private long total() {
    return maxConnections * percent / 100;
  }

  private long share(SortedMap<String, String> databases) {
    List<Long> own = databases.values().stream().flatMap(it -> ownLimit(it).stream()).toList();
    var left = total() / processes - own.stream().mapToLong(it -> it).sum();
    return Math.max(SHARE_MIN, left / Math.max(1, databases.size() - own.size()));
  }

  /** Zero is no limit in PgBouncer. */
  private static Optional<Long> ownLimit(String options) {
    return RoutingKeys.option(options, LIMIT)
        .flatMap(Quantity::integer)
        .filter(it -> it > 0 && it <= Integer.MAX_VALUE);
  }
}
