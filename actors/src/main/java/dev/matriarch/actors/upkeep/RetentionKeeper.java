package dev.matriarch.actors.upkeep;

import dev.matriarch.actors.condition.Problems;
import dev.matriarch.actors.condition.RepeatedCheck;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.sql.MemberSlots;
import dev.matriarch.protocol.lifecycle.StandbyProvisions;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.slot.ArchiveRetention;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Carries out {@link ArchiveRetention}. It is separate from the members' slots, for which a new
 * primary's standbys wait. Used only by the supervisor.
 */
final class RetentionKeeper {
  private static final Duration EVERY = Duration.ofSeconds(1);
  private static final String TASK = "retain unarchived WAL";

  /** Only a restart changes the setting. */
  private record Server(Instant startedAt, int slotsMax) {}

  private final PostgresHost host;
  private final Problems problems;
  private final RepeatedCheck checks;
  private Duration dueAt = Duration.ZERO;

  // These two are used only by the check, whose runs do not overlap.
  private volatile Optional<Server> server = Optional.empty();
  private volatile ArchiveRetention retention = ArchiveRetention.NONE;

  RetentionKeeper(PostgresHost host, Problems problems) {
    this.host = host;
    this.problems = problems;
    checks = new RepeatedCheck(TASK, EVERY, problems);
  }

  /** Does not block. */
  void look(NodeState node, Duration now) {
    var status = node.postgres().status();
    if (now.compareTo(dueAt) < 0
        || status.isEmpty()
        || !node.work().isIdle()
        || node.awaitsFirstStandby(now)) {
      return;
    }
    dueAt = now.plus(EVERY);
    var view = StandbyProvisions.slotView(node);
    if (ArchiveRetention.applies(view) || retention.cause().isPresent()) {
      var promotable = node.readings().tags().mayLead();
      var timeline = node.postgres().standby().map(it -> it.timeline()).orElse(0);
      var startedAt = status.get().startedAt();
      checks.run(
          now,
          () ->
              check(
                  new ArchiveRetention.View(view, promotable, timeline, slotsMax(startedAt)), now));
    } else {
      checks.suspend(now);
    }
  }

  private void check(ArchiveRetention.View view, Duration now) throws SQLException {
    var next = retention.next(view, now);
    retention = next;
    var wal = host.dataDir().resolve("pg_wal");
    var isRemoved = next.exposed().filter(it -> Files.notExists(wal.resolve(it))).isPresent();
    problems.report("retained WAL", next.condition(isRemoved));
    if (!next.steps().isEmpty()) {
      try (var connection = connect()) {
        if (MemberSlots.apply(connection, next.steps()) instanceof Outcome.Failed(var reason)) {
          throw new SQLException(reason);
        }
      }
    }
  }

  private int slotsMax(Instant startedAt) throws SQLException {
    if (server.filter(it -> it.startedAt().equals(startedAt)).isEmpty()) {
      try (var connection = connect()) {
        server = Optional.of(new Server(startedAt, MemberSlots.maximum(connection)));
      }
    }
    return server.orElseThrow().slotsMax();
  }

  private Connection connect() throws SQLException {
    return host.local().open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT);
  }
}
