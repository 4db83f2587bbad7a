package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.sql.LookupFunction;
import dev.matriarch.postgres.sql.LookupRole;
import dev.matriarch.postgres.sql.LookupUpkeep;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.pooler.CatalogAccess;
import dev.matriarch.protocol.postgres.Outcome;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.TimeUnit;

/** Maintains PgBouncer's lookup role and function on the primary, while a member has PgBouncer. */
final class LookupRoleWatch {
  /**
   * Shorter than the interval of decisions, so that none is skipped: logins to a new database wait
   * for the next round.
   */
  private static final Duration EVERY = Duration.ofMillis(800);

  private static final Duration ROLE_EVERY = Duration.ofSeconds(10);
  private static final String TASK = "maintain PgBouncer's lookup role";
  private static final String ROLE = "lookup role";
  private static final String FUNCTION = "lookup function";

  /**
   * @param changesRole false in a pause. The function is maintained even then, or new databases
   *     would refuse all logins
   */
  private record Round(NodeState node, String role, boolean changesRole) {}

  private final PostgresHost host;
  private final Problems problems;

  /** A round is handed over only while the thread waits for one, so none is outdated. */
  private final SynchronousQueue<Round> rounds = new SynchronousQueue<>();

  private Optional<BackgroundTask> running = Optional.empty();
  private Duration nextAt = Duration.ZERO;

  LookupRoleWatch(PostgresHost host, Problems problems) {
    this.host = host;
    this.problems = problems;
  }

  /**
   * @param isPromoted whether the local server is a primary that has completed its promotion
   */
  void look(NodeState node, boolean isPromoted, Duration now) {
    var role =
        host.settings()
            .lookup()
            .filter(_ -> node.servesAsLeader() && !node.followsSource())
            .filter(_ ->
                node.members().all().values().stream().anyMatch(it -> it.poolers().isPresent()));
    if (role.isEmpty()) {
      problems.report(ROLE, Optional.empty());
      problems.report(FUNCTION, Optional.empty());
      nextAt = now.plus(EVERY); // the first commits after a promotion go first
    } else if (now.compareTo(nextAt) >= 0 && node.work().isIdle()) {
      var round = new Round(node, role.get().username(), isPromoted && !node.isPaused());
      nextAt = now.plus(EVERY);
      if (!rounds.offer(round) && running.filter(BackgroundTask::isAlive).isEmpty()) {
        running = Optional.of(BackgroundTask.start(ROLE, () -> run(round)));
      }
    }
  }

  /** Ends with the server's session, or when no more rounds come. */
  private void run(Round first) {
    var upkeep = new LookupUpkeep();
    var roleAt = Duration.ZERO;
    var before = CatalogAccess.KEEP;
    try (var connection = host.local().open(PgConnection.SHORT_JOB, ROLE_EVERY)) {
      for (var round = first;
          round != null;
          round = rounds.poll(ROLE_EVERY.toSeconds(), TimeUnit.SECONDS)) {
        var node = round.node();
        var security = node.dynamic().security();
        if (round.changesRole() && HostClock.now().compareTo(roleAt) >= 0) {
          roleAt = HostClock.now().plus(ROLE_EVERY);
          var wanted = CatalogAccess.of(security, node.member().configured(), node.members().all());
          // An agent that has just started may not have reported its PgBouncer yet.
          var access =
              wanted == CatalogAccess.REVOKE && before != wanted ? CatalogAccess.KEEP : wanted;
          before = wanted;
          problems.report(
              ConditionCode.PGBOUNCER_LOGINS,
              ROLE,
              LookupRole.ensure(connection, host.agent(), access)
                      instanceof Outcome.Failed(var reason)
                  ? Optional.of(reason)
                  : Optional.empty());
        }
        problems.report(
            ConditionCode.PGBOUNCER_LOGINS,
            FUNCTION,
            upkeep.run(
                host.local(),
                connection,
                LookupFunction.of(round.role(), host.settings(), security)));
        problems.succeeded(TASK);
      }
    } catch (SQLException | RuntimeException e) {
      problems.retrying(TASK, e.toString());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
