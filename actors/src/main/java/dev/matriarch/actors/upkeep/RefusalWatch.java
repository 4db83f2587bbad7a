package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.ArchiveReader;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.process.ArchiveCommands;
import dev.matriarch.postgres.process.PgBackRestCall;
import dev.matriarch.postgres.sql.Archiver;
import dev.matriarch.postgres.wal.SegmentPadding;
import dev.matriarch.protocol.backup.RefusalRules;
import dev.matriarch.protocol.backup.RefusalRules.Command;
import dev.matriarch.protocol.backup.RefusalRules.Copy;
import dev.matriarch.protocol.backup.RefusalRules.Past;
import dev.matriarch.protocol.model.WalName;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gets a primary's archiver past a file that the archive refuses, as {@link RefusalRules} say. */
final class RefusalWatch {
  private static final Logger LOG = LoggerFactory.getLogger(RefusalWatch.class);
  private static final Duration EVERY = Duration.ofMillis(500);

  /** The archiver tries a file three times, one second apart, and then pauses. */
  private static final Duration REPEATED_AFTER = Duration.ofSeconds(2);

  private static final Duration READ_EVERY = Duration.ofSeconds(30);

  /**
   * A file that the archiver has not got past.
   *
   * @param dueAt of its next examination
   */
  private record Obstacle(
      String file, Duration since, Duration dueAt, boolean isFailing, Optional<Finding> found) {
    Obstacle(String file, Duration now) {
      this(file, now, now, false, Optional.empty());
    }

    Obstacle until(Duration next, boolean fails, Optional<Finding> finding) {
      return new Obstacle(file, since, next, fails, finding);
    }
  }

  /**
   * What an examination of the obstacle has shown.
   *
   * @param file the one that the archive refuses
   */
  private record Finding(String file, Command command, Copy copy, boolean isFirstAttempt) {}

  private final PostgresHost host;
  private final ArchiveQueue queue;
  private final ForeignTimelines foreign;
  private final RepeatedCheck checks;

  // Only the checks use these, one at a time.
  private final Set<String> overtaken = new HashSet<>();
  private Optional<Obstacle> obstacle = Optional.empty();

  /** The segment whose success shows that the deferred files are not refused for an outage. */
  private Optional<String> probe = Optional.empty();

  RefusalWatch(PostgresHost host, Problems problems, ForeignTimelines foreign) {
    this.host = host;
    this.foreign = foreign;
    queue = new ArchiveQueue(host.dataDir());
    checks = RepeatedCheck.ofArchive("examine a file that the archive refuses", EVERY, problems);
  }

  /** For a primary whose queue is not empty. Does not block. */
  void look(int timeline, Optional<String> stanza, Duration now) {
    checks.run(now, () -> check(timeline, stanza, now));
  }

  void cancel() {
    checks.cancel();
  }

  private void check(int timeline, Optional<String> stanza, Duration now)
      throws IOException, SQLException {
    var deferred = queue.deferred();
    if (!deferred.isEmpty() && probe.filter(queue::isUnarchived).isEmpty()) {
      if (probe.isPresent()) {
        overtaken.addAll(deferred);
      }
      queue.queueDeferred();
      proceed(Optional.empty());
      return;
    }
    overtaken.removeIf(it -> !queue.isUnarchived(it));
    var ready = queue.ready();
    if (ready.isEmpty() || !obstacle.map(Obstacle::file).equals(Optional.of(ready.getFirst()))) {
      obstacle = ready.stream().findFirst().map(it -> new Obstacle(it, now));
      return;
    }
    var examined = examine(obstacle.orElseThrow(), ready, stanza, now);
    obstacle = Optional.of(examined);
    if (examined.found().isPresent()) {
      resolve(examined.found().get(), ready, timeline);
    }
  }

  private Obstacle examine(
      Obstacle known, List<String> ready, Optional<String> stanza, Duration now)
      throws IOException, SQLException {
    if (now.compareTo(known.dueAt()) < 0) {
      return known;
    }
    Optional<Archiver.Failure> failure;
    try (var connection =
        host.local().open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      failure = Archiver.failureOn(connection, known.file());
    }
    if (failure.isEmpty()) {
      // A command that hangs, or is empty, must not cause a new connection in each round.
      var pause = Collections.min(List.of(now.minus(known.since()).dividedBy(4), READ_EVERY));
      return known.until(now.plus(pause), false, Optional.empty());
    }
    if (!known.isFailing()) {
      return known.until(now.plus(REPEATED_AFTER), true, Optional.empty());
    }
    if (SegmentPadding.tryToClear(host.dataDir(), known.file())) {
      ArchiveCommands.wakeArchiver(host.dataDir());
      return new Obstacle(known.file(), now);
    }
    var pgBackRest =
        PgBackRestCall.restoreCommand(failure.get().command(), stanza)
            .map(it -> new ArchiveReader(host.dataDir(), it));
    var command = PgBackRestCall.kind(failure.get().command(), stanza);
    var file = blocking(command, ready);
    var reader = pgBackRest.or(foreign::archive);
    var archived = pgBackRest.isPresent() ? Optional.<String>empty() : failure.get().lastArchived();
    var copy =
        reader.isPresent() && RefusalRules.dependsOnCopy(file)
            ? reader.get().compare(file, archived)
            : Copy.UNKNOWN;
    var found = new Finding(file, command, copy, failure.get().isFirstAttempt());
    return known.until(now.plus(READ_EVERY), true, Optional.of(found));
  }

  /**
   * pgBackRest archives in the order of the names, whatever it is asked for, and stops at an error.
   * Another part of a command fails on the file that it is asked for.
   */
  private static String blocking(Command command, List<String> ready) {
    var asked = ready.getFirst();
    var partial =
        ready.stream().filter(it -> WalName.isPartial(it) && it.compareTo(asked) < 0).findFirst();
    return switch (command) {
      case PGBACKREST -> partial.orElse(Collections.min(ready));
      case WITH_PGBACKREST -> partial.orElse(asked);
      case OTHER -> asked;
    };
  }

  private void resolve(Finding found, List<String> ready, int timeline) throws IOException {
    var file = found.file();
    var other = ready.stream().filter(it -> WalName.isSegment(it) && !it.equals(file)).findFirst();
    var decision =
        RefusalRules.decide(
            new RefusalRules.Refusal(
                file, timeline, found.command(), found.copy(), past(found), other.isPresent()));
    // A probe that the archiver did not finish by itself shows nothing.
    var remaining = probe.filter(it -> !it.equals(file));
    switch (decision.action()) {
      case WAIT -> {}
      case DEFER -> {
        if (queue.defer(file)) {
          LOG.info("archive_command fails on {}; trying later WAL first", file);
          proceed(other);
        }
      }
      case SKIP -> {
        if (queue.skip(file)) {
          LOG.info("skipped {}, on which archive_command fails: {}", file, decision.reason());
          proceed(remaining);
        }
      }
      case SET_ASIDE -> {
        if (queue.isUnarchived(file)) {
          host.archiveGap().record(decision.reason());
          keepCopy(file);
          var _ = queue.skip(file);
          proceed(remaining);
        }
      }
    }
  }

  /** A full disk must not keep the archiver from passing the file. */
  private void keepCopy(String file) {
    try {
      host.unarchivedWal().adopt(file);
    } catch (IOException e) {
      LOG.warn("could not keep a copy of {}: {}", file, e.toString());
    }
  }

  /** Each success of a probe counts for one refusal of a file. */
  private Past past(Finding found) throws IOException {
    if (overtaken.remove(found.file())) {
      return Past.OVERTAKEN;
    }
    return found.isFirstAttempt() && queue.deferred().isEmpty() ? Past.RESTARTED : Past.ORDINARY;
  }

  private void proceed(Optional<String> nextProbe) {
    probe = nextProbe;
    obstacle = Optional.empty();
    ArchiveCommands.wakeArchiver(host.dataDir());
  }
}
