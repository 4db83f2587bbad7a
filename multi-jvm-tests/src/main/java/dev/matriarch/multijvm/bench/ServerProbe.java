package dev.matriarch.multijvm.bench;

import dev.matriarch.multijvm.client.RoleWatch;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.testkit.Target;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/**
 * Asks PostgreSQL over a persistent connection whether it is a primary with a streaming standby.
 */
final class ServerProbe implements RoleWatch.Probe<ServerProbe.Role> {
  private static final Duration PAUSE = Duration.ofMillis(25);

  /** Longer, because a login takes CPU time from the cluster. */
  private static final Duration RETRY = Duration.ofMillis(100);

  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final String QUERY =
      """
      SELECT NOT pg_is_in_recovery(),
        (SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming')
      """;

  enum Role {
    DOWN,
    STANDBY,
    PRIMARY_ALONE,
    PRIMARY_WITH_STANDBY;

    boolean isPrimary() {
      return this == PRIMARY_ALONE || this == PRIMARY_WITH_STANDBY;
    }
  }

  private final Target target;
  private Optional<Target.Link> link = Optional.empty();

  private ServerProbe(Target target) {
    this.target = target;
  }

  static RoleWatch<Role> watch(TestCluster cluster) {
    return new RoleWatch<>(
        cluster.nodes(),
        it -> new ServerProbe(cluster.fromClients(it)),
        it -> it == Role.DOWN ? RETRY : PAUSE);
  }

  @Override
  public Role ask() {
    try {
      if (link.isEmpty()) {
        link = Optional.of(target.connect());
        link.get().setTimeout(TIMEOUT);
      }
      // The driver caches the prepared statement.
      try (var statement = link.get().connection().prepareStatement(QUERY);
          var row = statement.executeQuery()) {
        row.next();
        if (!row.getBoolean(1)) {
          return Role.STANDBY;
        }
        return row.getInt(2) == 0 ? Role.PRIMARY_ALONE : Role.PRIMARY_WITH_STANDBY;
      }
    } catch (SQLException down) {
      close();
      return Role.DOWN;
    }
  }

  @Override
  public void close() {
    link.ifPresent(Target.Link::abort);
    link = Optional.empty();
  }
}
