package dev.matriarch.actors.upkeep;

import dev.matriarch.actors.condition.Problems;
import dev.matriarch.actors.condition.RepeatedCheck;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.LastSegment;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.postgres.process.ArchiveCommands;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.sql.Archiver;
import dev.matriarch.postgres.wal.SegmentPadding;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.status.ArchiveBacklog;
import dev.matriarch.protocol.status.BackupReport;
import dev.matriarch.protocol.status.MemberStatus;
import java.io.IOException;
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

  /** Otherwise leaders in quick succession pass a backlog on until its WAL has been removed. */
  private static final Duration WHILE_INHERITED = Duration.ofMillis(200);

  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);

  /** A previous primary that takes longer to stop is hanging. */
  private static final Duration DEFER_MAX = Duration.ofSeconds(30);

  /** Only a restart changes these settings. */
  private record Server(Instant startedAt, Archiver.Settings settings) {}

  private record Primary(Instant startedAt, Position flushed) {}

  private final PostgresHost host;
  private final Problems problems;
  private final ForeignTimelines foreign;
  private final Latest<Optional<Server>> server = new Latest<>(Optional.empty());
  private final Latest<Optional<ArchiveBacklog>> own = new Latest<>(Optional.empty());
  private volatile Optional<Integer> unarchivedTimeline = Optional.empty();
  private final RepeatedCheck checks;
  private Duration deferUntil = Duration.ZERO;
  private volatile Optional<Archiver.Stuck> lastStuck = Optional.empty();
  private volatile Duration stuckSince = Duration.ZERO;
  private Optional<ArchiveBacklog> backlog = Optional.empty();
  private Optional<Long> generation = Optional.empty();

  public ArchiveWatch(PostgresHost host, Problems problems, ForeignTimelines foreign) {
    this.host = host;
    this.problems = problems;
    this.foreign = foreign;
    checks = new RepeatedCheck("check the archiver's queue", EVERY, problems);
  }

  /** What the most recent primary, this node or another, had not archived; empty if unknown. */
  public Optional<ArchiveBacklog> backlog() {
    return backlog;
  }

  /** Shows the failure until this member has left that timeline. For any thread. */
  public void lastSegmentFailed(int timeline) {
    unarchivedTimeline = Optional.of(timeline);
  }

  /** Called after each decision. */
  public void look(NodeState node, Duration now) {
    if (unarchivedTimeline.filter(it -> timeline(node) > it).isPresent()) {
      unarchivedTimeline = Optional.empty();
    }
    problems.report(
        ConditionCode.ARCHIVE_GAP,
        "last segment",
        unarchivedTimeline.map(_ -> LastSegment.PROBLEM));
    var current = node.record().flatMap(ClusterRecord::generation).map(Generation::id);
    if (!current.equals(generation)) {
      generation = current;
      backlog = Optional.empty(); // it names WAL files of the replaced data
    }
    var primary = primary(node);
    if (primary.isPresent()) {
      backlog = own.get().or(() -> backlog);
    } else {
      own.set(Optional.empty());
      deferUntil = now.plus(DEFER_MAX);
      backlog = ArchiveBacklog.remembered(backlog, node.leaderStatus());
    }
    if (node.work().isIdle() && !node.awaitsFirstStandby(now)) {
      var backup =
          node.leaderStatus()
              .flatMap(MemberStatus::backup)
              .flatMap(BackupReport::repository)
              .flatMap(BackupReport.Repository::last);

      var isNew = now.compareTo(deferUntil) < 0;
      var defers = isNew && ArchiveBacklog.isBeingArchived(node.members().all().values());
      var round =
          primary
              .filter(it -> isNew && hasInheritedSegments(it))
              .map(_ -> now.dividedBy(WHILE_INHERITED));
      checks.run(round, now, () -> check(primary, backup, defers, now));
    }
  }

  private boolean hasInheritedSegments(Primary primary) {
    return backlog.filter(it -> it.beginsBefore(primary.flushed().timeline())).isPresent();
  }

  private static int timeline(NodeState node) {
    return node.postgres()
        .primary()
        .map(it -> it.timeline())
        .or(() -> node.postgres().standby().map(it -> it.timeline()))
        .orElse(0);
  }

  private static Optional<Primary> primary(NodeState node) {
    return node.postgres()
        .status()
        .flatMap(status ->
            node.postgres()
                .primary()
                .map(it ->
                    new Primary(status.startedAt(), new Position(it.timeline(), it.flushed()))));
  }

  private void check(
      Optional<Primary> primary,
      Optional<BackupReport.Backup> lastGood,
      boolean defers,
      Duration now)
      throws SQLException, IOException {
    if (lastGood.isPresent()) {
      host.archiveGap().clearIfBefore(Instant.ofEpochSecond(lastGood.get().startedAt()));
    }
    problems.report(ConditionCode.ARCHIVE_GAP, "archive", host.archiveGap().problem());
    if (primary.isPresent()) {
      check(primary.get(), defers, now);
    }
  }

  private void check(Primary primary, boolean defers, Duration now)
      throws SQLException, IOException {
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
    var current = queue.backlog(primary.flushed(), settings.segmentBytes());
    own.set(Optional.of(current));
    var queued = !defers && queueDeferred(queue);
    if (queue.queueHistoryFiles(timeline, foreign.numbers())
        || queued
        || (queue.hasInheritedFiles(timeline, current) && unblock(queue, timeline, now))) {
      RunningPostmaster.find(host.dataDir())
          .ifPresent(it -> ArchiveCommands.wakeArchiver(it.process()));
    }
  }

  private boolean queueDeferred(ArchiveQueue queue) throws IOException {
    queue.deferred().forEach(this::clearPadding);
    return queue.queueDeferred();
  }

  /** A failure must not keep the segment, or any other, from being archived. */
  private boolean clearPadding(String segment) {
    try {
      return SegmentPadding.clear(host.dataDir(), segment);
    } catch (IOException e) {
      LOG.warn("could not clear the unused end of the WAL segment {}: {}", segment, e.toString());
      return false;
    }
  }

  /** Repairs or skips a duplicate on which the archiver is stuck, and returns whether it did. */
  private boolean unblock(ArchiveQueue queue, int timeline, Duration now)
      throws SQLException, IOException {
    try (var connection = connect()) {
      var stuck = Archiver.stuck(connection);
      var next = queue.next();
      if (next.equals(stuck.map(Archiver.Stuck::failed))
          && next.filter(this::clearPadding).isPresent()) {
        lastStuck = Optional.empty();
        return true;
      }
      if (!stuck.equals(lastStuck)) {
        lastStuck = stuck;
        stuckSince = now;
      }
      // The first attempt at a deferred segment comes long after the last success.
      var isRepeated = now.minus(stuckSince).compareTo(EVERY) >= 0;
      var skipped =
          stuck.isPresent()
              && isRepeated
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
