package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.sql.ChecksumFailures;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/** Reports damaged pages. They fail only the queries that read them, so no probe notices. */
public final class ChecksumWatch {
  private static final Duration EVERY = Duration.ofSeconds(15);
  private static final String SUBJECT = "page checksums";

  private final PostgresHost host;
  private final Problems problems;
  private final RepeatedCheck checks;

  public ChecksumWatch(PostgresHost host, Problems problems) {
    this.host = host;
    this.problems = problems;
    checks = new RepeatedCheck("read the checksum failures", EVERY, problems);
  }

  /** Called after each decision. */
  public void look(NodeState node, Duration now) {
    if (node.instance(now).isDown()) {
      problems.report(SUBJECT, Optional.empty());
    }
    // The rules for logins report a server that does not admit the agent.
    if (node.work().isIdle() && node.health().logins().accepted().isPresent()) {
      checks.run(now, this::check);
    } else {
      // The delay keeps the login away from the first commits after a promotion.
      checks.suspend(now.plusSeconds(2));
    }
  }

  private void check() throws SQLException {
    try (var connection =
        host.local().open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      problems.report(SUBJECT, ChecksumFailures.condition(connection));
    }
  }
}
