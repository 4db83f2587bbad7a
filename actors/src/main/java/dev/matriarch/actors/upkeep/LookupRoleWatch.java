package dev.matriarch.actors.upkeep;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.sql.Roles;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.postgres.Outcome;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/** Keeps PgBouncer's lookup role able to log in to every database, while a member has PgBouncer. */
final class LookupRoleWatch {
  private static final Duration EVERY = Duration.ofSeconds(10);
  private static final String SUBJECT = "lookup role";

  private final PostgresHost host;
  private final Problems problems;
  private Optional<Thread> running = Optional.empty();
  private Duration nextAt = Duration.ZERO;

  LookupRoleWatch(PostgresHost host, Problems problems) {
    this.host = host;
    this.problems = problems;
  }

  /**
   * @param isPrimary whether the local server is a primary that has completed its promotion
   */
  void look(NodeState node, boolean isPrimary, Duration now) {
    var role =
        host.settings()
            .lookup()
            .filter(_ -> isPrimary && node.holdsLease() && node.work().isIdle() && !node.isPaused())
            .filter(_ ->
                node.members().all().values().stream().anyMatch(it -> it.poolers().isPresent()));
    if (role.isEmpty()) {
      problems.report(SUBJECT, Optional.empty());
    } else if (now.compareTo(nextAt) >= 0 && running.filter(Thread::isAlive).isEmpty()) {
      nextAt = now.plus(EVERY);
      running = Optional.of(Thread.ofVirtual().name(SUBJECT).start(() -> ensure(role.get())));
    }
  }

  private void ensure(Credentials role) {
    try (var connection = host.local().open(PgConnection.SHORT_JOB, EVERY)) {
      problems.report(
          SUBJECT,
          Roles.ensureLookup(connection, role) instanceof Outcome.Failed(var reason)
              ? Optional.of(reason)
              : Optional.empty());
    } catch (SQLException _) {
      // The member's status already shows a server that does not respond.
    }
  }
}
