package dev.matriarch.backup.job;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.backup.repository.BackupManifest;
import dev.matriarch.backup.repository.ListedArchive;
import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.backup.repository.StoredFormats;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.file.TimelineFiles;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.sql.Archiver;
import dev.matriarch.protocol.backup.BackupRules;
import dev.matriarch.protocol.backup.FirstBackup;
import dev.matriarch.protocol.backup.FormatRules;
import dev.matriarch.protocol.backup.Lineage;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.backup.StanzaMismatch;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.backup.BackupReport.Damage;
import dev.matriarch.protocol.status.backup.BackupReport.Repository;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;

/** Reads the stanza periodically, and compares it with the WAL of the local primary. */
final class RepositoryWatch {
  private static final Duration EVERY = Duration.ofMinutes(5);

  /** The shortest pause between checks that nothing has requested. */
  static final Duration SOON = Duration.ofSeconds(30);

  /** A slower check lengthens that pause in proportion, unless it has failed. */
  private static final Duration QUICK = Duration.ofSeconds(3);

  /** What is watched. A change of any part makes earlier results meaningless. */
  record Subject(
      String stanza,
      Optional<BackupSettings.Repository> configured,
      String systemIdentifier,
      Optional<List<String>> formerIdentifiers,
      int major,
      int timeline) {}

  private final PgBackRest pgBackRest;
  private final Subject subject;
  private final StoredFormats formats;
  private final Semaphore due = new Semaphore(0);

  /** A slow check must not overwrite the result of one that began after a backup. */
  private final ReentrantLock checking = new ReentrantLock();

  private volatile Optional<Lineage> lineage = Optional.empty();
  private volatile Lsn flushed = Lsn.ZERO;
  private volatile Optional<Repository> known = Optional.empty();
  private volatile Optional<String> checkedUpTo = Optional.empty();
  private volatile Optional<BackupRequest> first = Optional.empty();

  /** A repository whose backups have vanished is probably not mounted, and must not be filled. */
  private volatile boolean hadBackup;

  RepositoryWatch(PgBackRest pgBackRest, Subject subject) {
    this.pgBackRest = pgBackRest;
    this.subject = subject;
    formats = new StoredFormats(pgBackRest);
  }

  Subject subject() {
    return subject;
  }

  Optional<Repository> known() {
    return known;
  }

  StoredFormats formats() {
    return formats;
  }

  /** Why a member could not restore the last good backup. Does not block. */
  Optional<String> unreadable(FormatRules members) {
    return known
        .flatMap(Repository::last)
        .flatMap(
            last -> formats.ifKnown(last.label()).flatMap(it -> members.problem(last.label(), it)));
  }

  /** The backup that the leader should now take by itself. */
  Optional<BackupRequest> firstBackup() {
    return first;
  }

  void advance(Lsn end) {
    flushed = end;
  }

  void checkSoon() {
    due.release();
  }

  /** Ends when the thread is interrupted. */
  void run(Duration soon) throws InterruptedException {
    while (true) {
      var began = HostClock.now();
      var hasFailed = check().error().isPresent();
      var ended = HostClock.now();
      var earliest = ended.plus(soon.multipliedBy(ended.minus(began).dividedBy(QUICK)));
      while (!due.tryAcquire(soon.toMillis(), TimeUnit.MILLISECONDS)) {
        var now = HostClock.now();
        if (hasFailed
            || now.minus(ended).compareTo(EVERY) >= 0
            || (now.compareTo(earliest) >= 0 && hasArchiverAdvanced())) {
          break;
        }
      }
      due.drainPermits();
    }
  }

  /**
   * Its success proves nothing: with {@code archive-push-queue-max}, pgBackRest drops WAL and
   * reports it as archived.
   */
  private boolean hasArchiverAdvanced() {
    try {
      return !checkedUpTo.equals(Optional.of(backlog().firstSegment()));
    } catch (IOException | SQLException _) {
      return true; // the check reports it
    }
  }

  private ArchiveBacklog backlog() throws IOException, SQLException {
    return new ArchiveQueue(pgBackRest.host().dataDir())
        .backlog(new Position(subject.timeline(), flushed), lineage().segmentBytes());
  }

  /** Reads the repository now. If that fails, the last result is kept and gets the error. */
  Repository check() throws InterruptedException {
    checking.lockInterruptibly();
    try {
      var result = readOrKeep();
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      known = Optional.of(result);
      return result;
    } finally {
      checking.unlock();
    }
  }

  @GuardedBy("checking")
  private Repository readOrKeep() {
    try {
      var result = read();
      // A backup that ended during the check may have expired the WAL of the previous one.
      var others = result.others().orElse(List.of());
      return result.hole().isPresent() || others.stream().anyMatch(it -> it.hole().isPresent())
          ? read()
          : result;
    } catch (IOException | SQLException | RuntimeException e) {
      return new Repository(
          known.flatMap(Repository::last),
          known.flatMap(Repository::hole),
          Optional.of(reason(e)),
          known.flatMap(Repository::others),
          known.flatMap(Repository::damage),
          known.flatMap(Repository::recent));
    }
  }

  @GuardedBy("checking")
  private Repository read() throws IOException, SQLException {
    first = Optional.empty();
    var primary = lineage();
    var backlog = backlog();
    checkedUpTo = Optional.of(backlog.firstSegment());
    var stanza = pgBackRest.info();
    var last = BackupRules.lastGood(stanza, primary);
    if (last.isEmpty() && !stanza.errors().isEmpty()) {
      throw new PgBackRest.Failure(stanza.errors().getFirst());
    }
    hadBackup |= last.isPresent();
    last.ifPresent(it -> formats.of(it.database().repository(), it.summary().label()));
    var needed =
        FirstBackup.of(stanza, primary).filter(_ -> subject.configured().isPresent() && !hadBackup);
    if (needed.isPresent() && !isArchiving()) {
      throw new PgBackRest.Failure(
          "archive_mode is off. The first backup starts after the pending restart");
    }
    first = needed;
    Function<Stanza.Backup, Optional<String>> hole =
        backup ->
            BackupRules.hole(
                backup,
                primary,
                backlog,
                new ListedArchive(pgBackRest, List.of(backup.database()), primary.segmentBytes()));
    return new Repository(
        last.map(Stanza.Backup::summary),
        last.flatMap(hole),
        needsCreation(stanza)
            ? Optional.of(
                "stanza %s does not exist. Check that the repository is available, and create the stanza with: matriarch backup"
                    .formatted(stanza.name()))
            : BackupRules.problem(stanza, mismatch(stanza)),
        last.map(it -> BackupRules.others(stanza, primary, it, hole)),
        BackupRules.newestIfDamaged(stanza, primary).map(this::damage),
        Optional.of(BackupRules.recent(stanza, primary)));
  }

  /** A manifest can be large, so it is read once. */
  Damage damage(Stanza.Backup backup) {
    var label = backup.summary().label();
    return known
        .flatMap(Repository::damage)
        .filter(it -> it.label().equals(label))
        .orElseGet(() -> Damage.of(label, BackupManifest.read(pgBackRest, backup).damagedFiles()));
  }

  private boolean isArchiving() throws SQLException {
    try (var connection =
        pgBackRest.host().local().open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      return Archiver.isEnabled(connection);
    }
  }

  Optional<StanzaMismatch> mismatch(Stanza stanza) throws SQLException {
    return StanzaMismatch.of(stanza, lineage(), subject.formerIdentifiers());
  }

  /** Whether the next backup creates the stanza. In the operator's own repository it never does. */
  boolean needsCreation(Stanza stanza) {
    return subject.configured().isPresent()
        && stanza.databases().isEmpty()
        && stanza.errors().isEmpty();
  }

  /** Kept, so that checks also work while PostgreSQL restarts. */
  Lineage lineage() throws SQLException {
    if (lineage.isEmpty()) {
      var host = pgBackRest.host();
      try (var connection =
          host.local().open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
        lineage =
            Optional.of(
                new Lineage(
                    subject.systemIdentifier(),
                    subject.major(),
                    subject.timeline(),
                    TimelineFiles.history(host.dataDir(), subject.timeline())
                        .orElse(TimelineHistory.EMPTY),
                    Archiver.settings(connection).segmentBytes()));
      }
    }
    return lineage.orElseThrow();
  }

  static String reason(Exception failure) {
    return switch (failure) {
      case PgBackRest.Failure _ -> String.valueOf(failure.getMessage());
      case SQLException _ -> "could not query PostgreSQL: " + failure.getMessage();
      default -> failure.toString();
    };
  }
}
