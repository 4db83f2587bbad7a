package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.sql.MemberSlots;
import dev.matriarch.postgres.wal.UnarchivedWal;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.sync.StandbyProvisions;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.slot.ArchiveRetention;
import dev.matriarch.protocol.slot.GapRescue;
import dev.matriarch.protocol.slot.SlotView;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out {@link ArchiveRetention} and {@link GapRescue}. It is separate from the members'
 * slots, for which a new primary's standbys wait. Used only by the supervisor.
 */
final class RetentionKeeper {
  private static final Logger LOG = LoggerFactory.getLogger(RetentionKeeper.class);
  private static final Duration EVERY = Duration.ofSeconds(1);
  private static final String TASK = "retain unarchived WAL";

  /** Only a restart changes the setting. */
  private record Server(Instant startedAt, int slotsMax) {}

  private final PostgresHost host;
  private final Problems problems;
  private final RepeatedCheck checks;
  private Duration dueAt = Duration.ZERO;

  // These are used only by the check, whose runs do not overlap.
  private volatile Optional<Server> server = Optional.empty();
  private volatile ArchiveRetention retention = ArchiveRetention.NONE;
  private volatile GapRescue rescue = GapRescue.NONE;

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
          () -> {
            var isHeld = setAside(view, now);
            var slotsMax = slotsMax(startedAt);
            check(new ArchiveRetention.View(view, promotable, timeline, slotsMax, isHeld), now);
          });
    } else {
      checks.suspend(now);
    }
  }

  /** Returns whether the slot has to wait. A failure must not keep the disk limit from applying. */
  private boolean setAside(SlotView view, Duration now) {
    rescue = rescue.after(view, now);
    var due = List.<String>of();
    try {
      if (rescue.mayBeDue(view)) {
        due = rescue.due(view, UnarchivedWal.names(host.dataDir().resolve("pg_wal")));
      }
      for (var segment : due) {
        host.unarchivedWal().adopt(segment);
        rescue = rescue.withSetAside(segment);
        LOG.info("set aside {}, which is missing on the leader and may not be archived", segment);
      }
      return rescue.holdsSlot(due, now);
    } catch (IOException e) {
      problems.retrying("set aside WAL that is missing on the leader", e.toString());
      return true;
    }
  }

  private void check(ArchiveRetention.View view, Duration now) throws SQLException, IOException {
    var next = retention.next(view, now);
    retention = next;
    if (!next.steps().isEmpty()) {
      try (var connection = connect()) {
        if (MemberSlots.apply(connection, next.steps()) instanceof Outcome.Failed(var reason)) {
          throw new SQLException(reason);
        }
      }
    }
    try {
      if (next.exposed().isPresent()) {
        host.backlogStart().write(next.exposed().get());
      } else if (next.isKnownToRetainAll(view.slots())) {
        host.backlogStart().clear();
      }
    } finally { // a full disk must not hide the condition
      var exposed = next.exposedAndReplayed(view.slots());
      problems.report("retained WAL", next.condition(exposed.isPresent() && !has(exposed.get())));
    }
  }

  /** A former primary has its backlog outside {@code pg_wal}. */
  private boolean has(String segment) throws IOException {
    return Files.exists(host.dataDir().resolve("pg_wal").resolve(segment))
        || host.unarchivedWal().directories().stream()
            .anyMatch(it -> Files.exists(it.path().resolve(segment)));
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
