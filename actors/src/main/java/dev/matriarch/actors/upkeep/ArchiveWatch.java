package dev.matriarch.actors.upkeep;

import dev.matriarch.config.dynamic.Spool;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.LastSegment;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.file.TimelineFiles;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.postgres.process.ArchiveCommands;
import dev.matriarch.postgres.process.WalTransfers;
import dev.matriarch.postgres.sql.Archiver;
import dev.matriarch.postgres.wal.SegmentPadding;
import dev.matriarch.protocol.backup.ArchiverSuccession;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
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

  private static final Duration NEW_FOR = Duration.ofSeconds(30);

  /** Each segment is read before it is queued, and there may be thousands. */
  private static final Duration QUEUE_FOR = Duration.ofSeconds(1);

  /** Only a restart changes these settings. */
  private record Server(Instant startedAt, Archiver.Settings settings) {}

  private record Primary(Instant startedAt, Position flushed) {}

  /** One server's time as the primary of one timeline. */
  private record Tenure(Instant startedAt, int timeline) {}

  private record Inherited(Tenure tenure, InheritedWal wal) {}

  /** What is due on a primary besides its backlog. */
  private record Duties(boolean queuesSegments, boolean switchesSegment) {}

  private final PostgresHost host;
  private final Problems problems;
  private final ForeignTimelines foreign;
  private final Latest<Optional<Server>> server = new Latest<>(Optional.empty());
  private final Latest<Optional<ArchiveBacklog>> own = new Latest<>(Optional.empty());
  private volatile Optional<Integer> unarchivedTimeline = Optional.empty();
  private final RepeatedCheck checks;
  private final RefusalWatch refusals;
  private volatile boolean hasQueue;
  private volatile Optional<Tenure> switched = Optional.empty();
  private volatile Optional<Inherited> inherited = Optional.empty();
  private Optional<Duration> yieldsAt = Optional.empty();
  private Optional<ArchiveBacklog> backlog = Optional.empty();
  private Optional<Long> generation = Optional.empty();

  public ArchiveWatch(PostgresHost host, Problems problems, ForeignTimelines foreign) {
    this.host = host;
    this.problems = problems;
    this.foreign = foreign;
    checks = new RepeatedCheck("check the archiver's queue", EVERY, problems);
    refusals = new RefusalWatch(host, problems, foreign);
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
      var isOff = settings(primary.get()).filter(it -> !it.isOn()).isPresent();
      backlog = isOff ? Optional.empty() : own.get().or(() -> backlog);
    } else {
      own.set(Optional.empty());
      backlog = MemberStatus.rememberedBacklog(backlog, node.leaderStatus());
    }
    yieldToSuccessor(node, now);
    if (primary.isPresent() && node.work().isIdle() && hasQueue) {
      var stanza = node.dynamic().backup().map(BackupSettings::stanza);
      refusals.look(primary.get().flushed().timeline(), stanza, now);
    } else if (node.postgres().primarySince().isEmpty() || !hasQueue) {
      refusals.cancel();
    }
    if (node.work().isIdle() && !node.awaitsFirstStandby(now)) {
      var backup =
          node.leaderStatus()
              .flatMap(MemberStatus::backup)
              .flatMap(BackupReport::repository)
              .flatMap(BackupReport.Repository::last);
      var age = now.minus(node.postgres().primarySince().orElse(now));
      var duties =
          new Duties(
              !ArchiverSuccession.awaitsPredecessor(node.members().all().values(), age),
              node.servesAsLeader() && age.compareTo(ArchiverSuccession.SWITCH_AFTER) >= 0);
      if (age.compareTo(NEW_FOR) < 0 && primary.filter(this::hasInheritedSegments).isPresent()) {
        checks.hurry(WHILE_INHERITED);
      }
      checks.run(duties, now, () -> check(primary, backup, duties));
    }
  }

  /** A shutdown waits for the archiver, and the successor waits for the shutdown. */
  private void yieldToSuccessor(NodeState node, Duration now) {
    var isSucceeded =
        node.work().busy().flatMap(Operation::state).equals(Optional.of(PgState.STOPPING))
            && server.get().filter(it -> it.settings().isOn()).isPresent()
            && node.members().all().values().stream()
                .anyMatch(it -> it.role() == PgRole.PRIMARY && !it.node().equals(node.self()));
    if (!isSucceeded) {
      yieldsAt = Optional.empty();
    } else if (yieldsAt.isEmpty()) {
      yieldsAt = Optional.of(now.plus(ArchiverSuccession.YIELD_AFTER));
    } else if (now.compareTo(yieldsAt.get()) >= 0) {
      yieldsAt = Optional.empty();
      LOG.info("stopping the archiver, because the new primary archives the remaining WAL");
      BackgroundTask.start(
          "stop-archiver",
          () -> {
            ArchiveCommands.stopArchiver(host.dataDir());
            new WalTransfers(host.dataDir()).end(Spool.PUSH);
          });
    }
  }

  private Optional<Archiver.Settings> settings(Primary primary) {
    return server
        .get()
        .filter(it -> it.startedAt().equals(primary.startedAt()))
        .map(Server::settings);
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
      Optional<Primary> primary, Optional<BackupReport.Backup> lastGood, Duties duties)
      throws SQLException, IOException {
    if (lastGood.isPresent()) {
      host.archiveGap().clearIfBefore(Instant.ofEpochSecond(lastGood.get().startedAt()));
    }
    problems.report(ConditionCode.ARCHIVE_GAP, "archive", host.archiveGap().problem());
    if (primary.isPresent()) {
      check(primary.get(), duties);
    }
  }

  private void check(Primary primary, Duties duties) throws SQLException, IOException {
    if (settings(primary).isEmpty()) {
      try (var connection = connect()) {
        server.set(Optional.of(new Server(primary.startedAt(), Archiver.settings(connection))));
      }
    }
    var settings = settings(primary).orElseThrow();
    var queue = new ArchiveQueue(host.dataDir());
    if (settings.isOn()) {
      var current = queue.backlog(primary.flushed(), settings.segmentBytes());
      own.set(Optional.of(current));
      inherited(primary, settings.segmentBytes()).noteArchived(current);
      var changed = queue.removeOrphans();
      if (duties.queuesSegments()) {
        changed |= queueSome(queue, queue.unqueued(primary.flushed(), settings.segmentBytes()));
      }
      changed |=
          queue.queueHistoryFiles(
              primary.flushed().timeline(), foreign.numbers(), foreign::isAbsent);
      if (changed) {
        ArchiveCommands.wakeArchiver(host.dataDir());
      }
    }
    hasQueue = settings.isOn() && queue.next().isPresent();
    if (duties.switchesSegment()) {
      leaveFirstSegment(primary, settings.segmentBytes());
    }
  }

  private InheritedWal inherited(Primary primary, long segmentBytes) throws IOException {
    var tenure = new Tenure(primary.startedAt(), primary.flushed().timeline());
    if (inherited.filter(it -> it.tenure().equals(tenure)).isEmpty()) {
      inherited =
          Optional.of(
              new Inherited(tenure, new InheritedWal(host, tenure.timeline(), segmentBytes)));
    }
    return inherited.orElseThrow().wal();
  }

  /** Returns whether it has queued any. */
  private boolean queueSome(ArchiveQueue queue, List<String> segments) throws IOException {
    var until = System.nanoTime() + QUEUE_FOR.toNanos();
    var added = false;
    for (var segment : segments) {
      var _ = SegmentPadding.tryToClear(host.dataDir(), segment);
      added |= queue.add(segment);
      if (System.nanoTime() - until > 0) {
        break;
      }
    }
    return added;
  }

  private void leaveFirstSegment(Primary primary, long segmentBytes) throws SQLException {
    var timeline = primary.flushed().timeline();
    var tenure = Optional.of(new Tenure(primary.startedAt(), timeline));
    if (switched.equals(tenure)) {
      return;
    }
    var end =
        TimelineFiles.history(host.dataDir(), timeline)
            .flatMap(it -> ArchiverSuccession.endOfFirstSegment(it, segmentBytes));
    if (end.isPresent()) {
      try (var connection = connect()) {
        Archiver.switchBefore(connection, end.get());
      }
    }
    switched = tenure;
  }

  private Connection connect() throws SQLException {
    return host.local().open(PgConnection.SHORT_JOB, QUERY_TIMEOUT);
  }
}
