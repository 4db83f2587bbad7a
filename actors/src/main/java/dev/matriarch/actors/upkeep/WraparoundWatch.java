package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.sql.WraparoundQuery;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.postgres.Wraparound;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/** Reports the approach of wraparound. Only the primary knows what holds back vacuum. */
public final class WraparoundWatch {
  private static final Duration EVERY = Duration.ofSeconds(10);

  private final PostgresHost host;
  private final Problems problems;
  private final RepeatedCheck checks;

  public WraparoundWatch(PostgresHost host, Problems problems) {
    this.host = host;
    this.problems = problems;
    checks = new RepeatedCheck("read the age of transaction IDs and multixacts", EVERY, problems);
  }

  /** Called after each decision. */
  public void look(NodeState node, Duration now) {
    if (!node.holdsLease() || !node.postgres().wasPrimary()) {
      // The delay keeps the login away from the first commits after a promotion.
      checks.suspend(now.plusSeconds(2));
      for (var counter : Wraparound.Counter.values()) {
        problems.report(counter.name(), Optional.empty());
      }
    } else if (node.postgres().primary().isPresent()) {
      checks.run(now, this::check);
    }
  }

  private void check() throws SQLException {
    try (var connection =
        host.local().open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      var holders = WraparoundQuery.holders(connection);
      for (var it : WraparoundQuery.counters(connection)) {
        problems.report(it.counter().name(), it.condition(holders));
      }
    }
  }
}
