package dev.matriarch.backup.job;

import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.backup.repository.PgBackRestFile;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.backup.BackupText;
import dev.matriarch.protocol.backup.FirstBackup;
import dev.matriarch.protocol.backup.FormatRules;
import dev.matriarch.protocol.backup.PgBackRestVersion;
import dev.matriarch.protocol.backup.StanzaMismatch;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.RefusalCode;
import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Watches the backups and runs the backup job while this member is the leader. Used only by the
 * supervisor; no method blocks.
 */
public final class Backups {
  private record Watches(RepositoryWatch repository, BackgroundTask task) {}

  private final PostgresHost host;
  private final Problems problems;
  private final PgBackRestFile file;
  private final ArchiverWatch archiver;
  private volatile Optional<Watches> watches = Optional.empty();
  private Optional<BackupJob> job = Optional.empty();
  private int problemCount;
  private Instant serverStartedAt = Instant.EPOCH;
  private Duration jobSeenAt = Duration.ZERO;
  private int attempts;

  public Backups(PostgresHost host, Problems problems) {
    this.host = host;
    this.problems = problems;
    file = new PgBackRestFile(host, problems);
    // An archiver can also recover by dropping WAL, as with archive-push-queue-max.
    archiver =
        new ArchiverWatch(
            host, problems, () -> watches.ifPresent(it -> it.repository().checkSoon()));
  }

  /**
   * Called after each decision. Returns what to publish.
   *
   * @param archives whether WAL is archived, perhaps by another tool
   */
  public Optional<BackupReport> look(NodeState node, boolean archives, Duration now) {
    file.look(node, now);
    if (!node.holdsLease()) {
      job.ifPresent(it -> it.cancel(node.self() + " is no longer the leader"));
    }
    var settings = node.dynamic().backup().filter(_ -> node.holdsLease() && !node.followsSource());
    // A primary that misses a probe keeps its watches.
    if (settings.isEmpty()) {
      stopWatching();
    } else if (node.servesAsLeader() && !node.awaitsFirstStandby(now)) {
      takeFirst(node, settings.get(), now);
    }
    if (host.resources().repositoryWasRead().getAndSet(false)) {
      watches.ifPresent(it -> it.repository().checkSoon());
    }
    var report =
        new BackupReport(
            watches.flatMap(it -> it.repository().known()),
            archiver.look(node, archives || watches.isPresent(), now),
            job.map(BackupJob::report));
    problems.report(
        ConditionCode.BACKUP_PROBLEM,
        "backup format",
        watches.flatMap(it -> it.repository().unreadable(formats(node))));
    show(settings.map(it -> BackupText.problems(report, it, Instant.now())).orElse(List.of()));
    return Optional.of(report).filter(_ -> watches.isPresent() || job.isPresent());
  }

  private static FormatRules formats(NodeState node) {
    return FormatRules.of(node.members().all().values())
        .with(node.self(), node.readings().duties().pgBackRest().flatMap(PgBackRestVersion::parse));
  }

  private void takeFirst(NodeState node, BackupSettings settings, Duration now) {
    var repository = watch(node, settings).repository();
    var startedAt = node.postgres().status().orElseThrow().startedAt();
    if (!startedAt.equals(serverStartedAt)) {
      serverStartedAt = startedAt;
      attempts = 0;
      // The restart may have turned archive_mode on.
      repository.known().ifPresent(_ -> repository.checkSoon());
    }
    if (job.filter(BackupJob::isRunning).isPresent()) {
      jobSeenAt = now;
      return;
    }
    var isDue = now.minus(jobSeenAt).compareTo(FirstBackup.pause(attempts)) >= 0;
    var isConfigured = settings.repository().equals(repository.subject().configured());
    var isUndisturbed = !node.isLeftToOperator() && node.replacement().procedure().isEmpty();
    if (isDue && isConfigured && isUndisturbed) {
      repository
          .firstBackup()
          .ifPresent(it -> {
            attempts++;
            jobSeenAt = now;
            run(it, true, repository, node);
          });
    }
  }

  private void run(
      BackupRequest request, boolean isAutomatic, RepositoryWatch repository, NodeState node) {
    var pgBackRest = new PgBackRest(host, repository.subject().stanza());
    job = Optional.of(new BackupJob(request, isAutomatic, pgBackRest, repository, formats(node)));
    job.get().start();
  }

  /** Starts a backup, or joins the running one. The text of a successful answer is the job's ID. */
  public OperatorAnswer start(BackupRequest request, NodeState node) {
    var running = job.filter(BackupJob::isRunning);
    var obstacle = obstacle(node, running.isPresent());
    if (obstacle.isPresent()) {
      return obstacle.get();
    }
    if (running.filter(BackupJob::isCanceled).isPresent()) {
      return new OperatorAnswer(
              OperatorAnswer.Result.BUSY, "a canceled backup has not ended yet. Try again.")
          .with(RefusalCode.TRY_AGAIN);
    }
    if (running.filter(it -> !it.fulfills(request)).isPresent()) {
      return new OperatorAnswer(
          OperatorAnswer.Result.BUSY,
          "a backup with other options is running. Wait for it with `matriarch backup`, then try"
              + " again.");
    }
    if (running.isEmpty()) {
      var settings = node.dynamic().backup().orElseThrow();
      if (settings.repository().isPresent() && !settings.repository().equals(file.repository())) {
        return new OperatorAnswer(
                OperatorAnswer.Result.BUSY,
                "pgBackRest's configuration is not written yet. Try again.")
            .with(RefusalCode.TRY_AGAIN);
      }
      run(request, false, watch(node, settings).repository(), node);
    }
    return new OperatorAnswer(
        OperatorAnswer.Result.DONE, Long.toString(job.orElseThrow().report().id()));
  }

  public void close() {
    job.ifPresent(it -> it.cancel("the agent is stopping"));
    stopWatching();
  }

  private static Optional<OperatorAnswer> obstacle(NodeState node, boolean joins) {
    if (!node.holdsLease()) {
      return Optional.of(
          OperatorAnswer.notPossible(
                  node.self() + " is not the leader. Send the request to the leader.")
              .with(RefusalCode.TRY_AGAIN));
    }
    if (node.followsSource()) {
      return Optional.of(
          OperatorAnswer.notPossible(
              "a standby cluster has no primary. Back up its source cluster."));
    }
    if (node.dynamic().backup().isEmpty()) {
      return Optional.of(
          OperatorAnswer.notPossible(
              "backups are not configured. Name pgBackRest's stanza with `matriarch edit-config -s"
                  + " backup.stanza=NAME`."));
    }
    return Optional.of(
            OperatorAnswer.notPossible(
                    "PostgreSQL is not running as the primary. Try again when it is.")
                .with(RefusalCode.TRY_AGAIN))
        .filter(_ -> !joins && !node.servesAsLeader());
  }

  /** Only while this node serves as the primary. */
  private Watches watch(NodeState node, BackupSettings settings) {
    var status = node.postgres().status().orElseThrow();
    var primary = node.postgres().primary().orElseThrow();
    var subject =
        new RepositoryWatch.Subject(
            settings.stanza(),
            settings.repository().flatMap(_ -> file.repository()),
            status.systemIdentifier(),
            node.record().flatMap(StanzaMismatch::formerIdentifiers),
            status.serverVersion() / 10_000,
            primary.timeline());
    var current = watches.filter(it -> it.repository().subject().equals(subject));
    if (current.isPresent()) {
      current.get().repository().advance(primary.flushed());
      return current.get();
    }
    stopWatching();
    var repository = new RepositoryWatch(new PgBackRest(host, settings.stanza()), subject);
    repository.advance(primary.flushed());
    var task =
        RepeatedCheck.loop(
            "watch the repository", problems, () -> repository.run(RepositoryWatch.SOON));
    watches = Optional.of(new Watches(repository, task));
    return watches.get();
  }

  private void stopWatching() {
    job.filter(BackupJob::isAutomatic)
        .ifPresent(it -> it.cancel("the backup settings or the data have changed"));
    attempts = 0;
    watches.ifPresent(it -> it.task().interrupt());
    watches = Optional.empty();
  }

  private void show(List<String> current) {
    for (var i = 0; i < Math.max(problemCount, current.size()); i++) {
      problems.report(
          ConditionCode.BACKUP_PROBLEM, "backup " + i, current.stream().skip(i).findFirst());
    }
    problemCount = current.size();
  }
}
