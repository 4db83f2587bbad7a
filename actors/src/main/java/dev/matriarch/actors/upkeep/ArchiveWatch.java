package dev.matriarch.actors.upkeep;

import dev.matriarch.actors.postgres.Observation.Seen;
import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.connection.PgConnection;
import dev.matriarch.actors.postgres.file.ArchiveQueue;
import dev.matriarch.actors.postgres.os.Latest;
import dev.matriarch.actors.postgres.process.ArchiveCommands;
import dev.matriarch.actors.postgres.process.RunningPostmaster;
import dev.matriarch.actors.postgres.sql.Archiver;
import dev.matriarch.actors.state.NodeState;
import dev.matriarch.actors.state.Problems;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.status.ArchiveBacklog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the WAL archive complete across failovers. A primary publishes its {@link ArchiveBacklog}
 * and archives what it has inherited; a standby remembers the leader's backlog for its promotion.
 */
public final class ArchiveWatch {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveWatch.class);
  private static final Duration EVERY = Duration.ofSeconds(2);
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);

  /** Only a restart changes these settings. */
  private record Server(Instant startedAt, Archiver.Settings settings) {}

  private record Primary(Instant startedAt, Position flushed) {}

  private final PostgresHost host;
  private final Latest<Optional<Server>> server = new Latest<>(Optional.empty());
  private final Latest<Optional<ArchiveBacklog>> own = new Latest<>(Optional.empty());
  private Optional<Thread> running = Optional.empty();
  private Duration nextAt = Duration.ZERO;

  public ArchiveWatch(PostgresHost host) {
    this.host = host;
  }

  /** Called by the supervisor at every turn. */
  public void look(NodeState knowledge, Duration now) {
    var primary = primary(knowledge);
    if (primary.isPresent()) {
      own.get().ifPresent(it -> knowledge.archiveBacklogIs(Optional.of(it)));
    } else {
      own.set(Optional.empty());
      knowledge
          .leaderStatus()
          .filter(it -> it.role() == PgRole.PRIMARY && it.location().isPresent())
          .ifPresent(it -> knowledge.archiveBacklogIs(it.archiveBacklog()));
    }
    var isIdle = knowledge.work().busy().isEmpty() && running.filter(Thread::isAlive).isEmpty();
    if (isIdle && now.compareTo(nextAt) >= 0 && !knowledge.awaitsFirstStandby(now)) {
      nextAt = now.plus(EVERY);
      var problems = knowledge.problems();
      // On a hung disk a virtual thread would hold one of the few carriers.
      running =
          Optional.of(
              Thread.ofPlatform().daemon().name("archive").start(() -> check(primary, problems)));
    }
  }

  private static Optional<Primary> primary(NodeState knowledge) {
    return knowledge
        .postgres()
        .observed()
        .flatMap(it ->
            it.seen() instanceof Seen.Up(var status, _)
                    && status.role() instanceof InstanceStatus.Primary(var timeline, _, var flushed)
                ? Optional.of(new Primary(status.startedAt(), new Position(timeline, flushed)))
                : Optional.empty());
  }

  private void check(Optional<Primary> primary, Problems problems) {
    try {
      problems.report("archive", host.archiveGap().problem());
      if (primary.isPresent()) {
        check(primary.get());
      }
    } catch (SQLException | IOException | UncheckedIOException e) {
      LOG.debug("could not check the queue of the WAL archiver", e);
    }
  }

  private void check(Primary primary) throws SQLException, IOException {
    if (server.get().filter(it -> it.startedAt().equals(primary.startedAt())).isEmpty()) {
      try (var connection = connect()) {
        server.set(Optional.of(new Server(primary.startedAt(), Archiver.settings(connection))));
      }
    }
    var settings = server.get().orElseThrow().settings();
    if (!settings.isOn()) {
      return;
    }
    var queue = new ArchiveQueue(host.dataDir());
    var timeline = primary.flushed().timeline();
    var backlog = queue.backlog(primary.flushed(), settings.segmentBytes());
    own.set(Optional.of(backlog));
    if (queue.queueHistoryFiles(timeline)
        || (queue.hasInheritedFiles(timeline, backlog) && skipDuplicate(queue, timeline))) {
      RunningPostmaster.find(host.dataDir())
          .ifPresent(it -> ArchiveCommands.wakeArchiver(it.process()));
    }
  }

  private boolean skipDuplicate(ArchiveQueue queue, int timeline) throws SQLException, IOException {
    try (var connection = connect()) {
      var stuck = Archiver.stuck(connection);
      var skipped =
          stuck.isPresent()
              && queue.skipDuplicate(timeline, stuck.get().failed(), stuck.get().archived());
      if (skipped) {
        host.archiveGap()
            .record(
                "archive_command refused %s, which the previous primary may already have archived"
                    .formatted(stuck.get().failed()));
      }
      return skipped;
    }
  }

  private Connection connect() throws SQLException {
    return host.local().open(PgConnection.SHORT_JOB, QUERY_TIMEOUT);
  }
}
