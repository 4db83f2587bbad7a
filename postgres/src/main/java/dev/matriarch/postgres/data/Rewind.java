package dev.matriarch.postgres.data;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.conf.Conninfo;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.SessionSettings;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.IncarnationFile;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.file.SecretFile;
import dev.matriarch.postgres.file.WalDirectory;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.StaleLockFiles;
import dev.matriarch.postgres.sql.Checkpoint;
import dev.matriarch.postgres.wal.WalRepair;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.WalSpace;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Runs pg_rewind to undo local changes that are not in the leader's history. PostgreSQL must be
 * stopped. pg_rewind recovers a crashed primary itself; a crashed standby must first be started and
 * stopped cleanly. The member keeps its {@link OwnFiles}.
 *
 * @param agentDir the agent's own directory, for the file with the password
 * @param mark set before anything changes. After {@link Result.Broken} it stays until the caller
 *     has replaced the directory
 * @param configFile {@code postgresql.conf} if it is not in the data directory
 * @param archive who can fetch missing WAL
 * @param options further arguments
 */
public record Rewind(
    Path binDir,
    Optional<String> osUser,
    Path dataDir,
    Path agentDir,
    RebuildMark mark,
    Optional<Path> configFile,
    Archive archive,
    CrashRecovery recovery,
    List<String> options) {
  /** A checkpoint may take long; {@link SourceWatch} detects a lost source. */
  private static final Duration CHECKPOINT_TIMEOUT = Duration.ofDays(1);

  private static final String INSUFFICIENT_PRIVILEGE = "42501";

  /** Those in the tablespace {@code pg_default}. */
  private static final String DATABASES = "SELECT oid FROM pg_database WHERE dattablespace = 1663";

  private static final long FIRST_USER_OID = 16384;

  private static final Pattern FIRST_LOG =
      Pattern.compile("START WAL LOCATION: \\S+ \\(file ([0-9A-F]{24})\\)");

  /** Access to a WAL archive. */
  public enum Archive {
    NONE,
    /** Only the server reads it afterward, so that pg_rewind never waits for it. */
    FOR_SERVER,
    FOR_BOTH
  }

  /** The result of a rewind. */
  public sealed interface Result {
    /** The directory can follow as it is. */
    record NotRequired() implements Result {}

    record Done(String detail) implements Result {}

    /**
     * The source did not answer, is not ready or does not lead, the disk is full, or there are
     * {@link InaccessibleFiles}; nothing was changed.
     */
    record TryAgain(String why) implements Result {}

    /** The source has refused the login; nothing was changed. */
    record Refused(String why) implements Result {}

    /** A permanent failure; nothing was changed. The member must be cloned. */
    record Cannot(String why) implements Result {}

    /** The rewind has left the data unusable. The member must be cloned. */
    record Broken(String why) implements Result {}
  }

  /**
   * The server to rewind against, with the rewind role.
   *
   * @param timeline the timeline that it must be on
   * @param mayBeStandby as in a standby cluster; PostgreSQL 13 cannot rewind against a standby
   */
  public record Source(Endpoint server, Credentials role, int timeline, boolean mayBeStandby) {}

  /** Work that needs the data as it was. Its failure postpones the rewind. */
  public interface Precaution {
    void take() throws IOException;
  }

  /**
   * Runs the rewind. If it is canceled, the directory is either unchanged or unusable.
   *
   * @param precaution is taken once the source is ready, before anything changes
   */
  public Result from(Source source, SourceWatch watch, Precaution precaution) {
    if (mark.isSet()) {
      return new Result.Broken("%s is incomplete: %s".formatted(dataDir, mark.describe()));
    }
    var running = RunningPostmaster.in(dataDir);
    if (running.isPresent()) {
      return new Result.TryAgain(running.get());
    }
    if (stoppedStandby().isPresent() && ControlFile.awaitsBackupEnd(dataDir)) {
      return new Result.Cannot("the data has not become consistent since it was copied or rewound");
    }
    // pg_rewind copies the WAL of the new timeline before it deletes anything.
    if (WalDirectory.space(dataDir).filter(WalSpace::isFull).isPresent()) {
      return new Result.TryAgain(
          "not enough disk space for pg_rewind in %s. Enlarge the disk, or free some space"
              .formatted(dataDir.resolve(WalLocation.LINK)));
    }
    var unready = watch.during(() -> prepare(source));
    if (unready.isPresent()) {
      return watch.ended().<Result>map(Result.TryAgain::new).orElse(unready.get());
    }
    var own = new OwnFiles(dataDir);
    try (var passFile = SecretFile.passFile(agentDir, source.server(), source.role(), osUser);
        Closeable _ = own::removeUnused) {
      precaution.take();
      own.prepare();
      mark.set(RebuildMark.Work.REWIND, dataDir);
      var incarnation = IncarnationFile.contentOf(dataDir);
      var writesWal = hidesTimeline();
      if (writesWal && recovery.run() instanceof Outcome.Failed(var reason)) {
        return new Result.Broken(reason);
      }
      // pg_rewind starts a single-user server if crash recovery is needed.
      var environment = StaleLockFiles.prepareStart(dataDir);
      var command = new PgCommand(osUser, argv(source, passFile.path()), environment);
      PgCommand.Result ended;
      try {
        own.setAside();
        ended = watch.during(() -> command.run(SourceWatch.UNTIL_ENDED, watch));
      } finally {
        own.putBack();
      }
      var judged = judge(ended, watch);
      if (judged instanceof Result.Done) {
        new WalRepair(dataDir).afterRewind(source.timeline());
      }
      var result = usable(judged);
      if (result instanceof Result.Done) {
        // pg_rewind has replaced the data directory's ID with the source's, or removed it.
        IncarnationFile.restore(dataDir, incarnation);
      }
      if (writesWal && !(result instanceof Result.Done)) {
        // No leader wrote that checkpoint, so this WAL must not count in an election.
        return new Result.Broken(reason(result));
      }
      // Rewound data has no position until it is consistent, and its recovery can be repeated.
      if (!(result instanceof Result.Broken)) {
        mark.clear();
      }
      return result;
    } catch (IOException e) {
      return new Result.TryAgain("could not prepare the rewind of %s: %s".formatted(dataDir, e));
    }
  }

  /**
   * Before version 16, pg_rewind takes the target's timeline from its last checkpoint. A standby
   * that has replayed none on its newest timeline needs one, which crash recovery writes.
   */
  private boolean hidesTimeline() {
    return PgVersion.majorOf(dataDir).orElse(ServerTraits.OLDEST) < 16
        && stoppedStandby()
            .filter(it -> it.newest().timeline() > it.checkpoint().timeline())
            .isPresent();
  }

  private Optional<ControlData> stoppedStandby() {
    return ControlFile.read(dataDir)
        .filter(it -> it.state() == ControlData.State.SHUT_DOWN_IN_RECOVERY);
  }

  private static String reason(Result result) {
    return switch (result) {
      case Result.NotRequired() -> "pg_rewind has found nothing to undo";
      case Result.Done(var detail) -> detail;
      case Result.TryAgain(var why) -> why;
      case Result.Refused(var why) -> why;
      case Result.Cannot(var why) -> why;
      case Result.Broken(var why) -> why;
    };
  }

  /**
   * pg_rewind reads the source's timeline from its control file, where a promotion shows only after
   * the next checkpoint; before that it would find nothing to do. The files come first, so that
   * attempts which they prevent cause no checkpoints.
   */
  private Optional<Result> prepare(Source source) {
    var target = PgConnection.to(source.server(), source.role());
    try (var connection = target.open(PgConnection.SHORT_JOB, CHECKPOINT_TIMEOUT)) {
      if (!source.mayBeStandby()
          && Sql.row(connection, "SELECT pg_is_in_recovery()", row -> row.getBoolean(1))) {
        return Optional.of(
            new Result.TryAgain("%s is not a primary yet".formatted(source.server())));
      }
      var obstacle =
          new InaccessibleFiles(dataDir, osUser)
              .rewindObstacle(connection, source.server().format());
      if (obstacle.isPresent()) {
        return obstacle;
      }
      var lost = lostDatabase(connection);
      if (lost.isPresent()) {
        return Optional.of(new Result.Cannot("files of a database are missing in " + lost.get()));
      }
      checkpointIfAllowed(connection);
      var timeline = Checkpoint.timeline(connection);
      return timeline == source.timeline()
          ? Optional.empty()
          : Optional.of(
              new Result.TryAgain(
                  "%s is on timeline %d, expected %d"
                      .formatted(source.server(), timeline, source.timeline())));
    } catch (SQLException e) {
      return Optional.of(
          PgConnection.isRefusal(e) || PgConnection.isFull(e)
              ? new Result.Refused(RewindLogin.describe(source.server(), e))
              : new Result.TryAgain(
                  "could not run a checkpoint on %s: %s"
                      .formatted(source.server(), e.getMessage())));
    }
  }

  /**
   * The directory of a database whose files were deleted. Recovery creates them again with only the
   * blocks in the WAL. pg_rewind would keep those holes, and hide them by adding {@code
   * PG_VERSION}. A directory that is absent may be of a database that only the source has created.
   */
  private Optional<Path> lostDatabase(Connection source) throws SQLException {
    for (long oid : Sql.rows(source, DATABASES, row -> row.getLong(1))) {
      var directory = dataDir.resolve("base/" + oid);
      if ((oid < FIRST_USER_OID || Files.exists(directory))
          && Files.notExists(directory.resolve("PG_VERSION"))) {
        return Optional.of(directory);
      }
    }
    return Optional.empty();
  }

  /**
   * Before PostgreSQL 15 only a superuser may run CHECKPOINT. Other roles have to wait for the
   * source's own.
   */
  private static void checkpointIfAllowed(Connection connection) throws SQLException {
    try {
      Sql.execute(connection, "CHECKPOINT");
    } catch (SQLException e) {
      if (!INSUFFICIENT_PRIVILEGE.equals(e.getSQLState())) {
        throw e;
      }
    }
  }

  private List<String> argv(Source source, Path passFile) {
    var argv = new ArrayList<String>();
    var major = PgVersion.majorOf(dataDir).orElse(ServerTraits.OLDEST);
    argv.add(binDir.resolve("pg_rewind").toString());
    argv.add("--progress");
    argv.addAll(options);
    argv.add("--target-pgdata=" + dataDir);
    argv.add(
        "--source-server="
            + Conninfo.of(
                    source.server(), source.role(), PgConnection.SHORT_JOB, passFile, Conninfo.COPY)
                .resolved()
                .with(SessionSettings.forReader(new ServerTraits(major)))
                .format("postgres"));
    configFile.ifPresent(file -> argv.add("--config-file=" + file));
    if (archive == Archive.FOR_BOTH) {
      argv.add("--restore-target-wal");
    }
    return argv;
  }

  /** PostgreSQL's messages are English: programs run with {@code LC_ALL=C}. */
  private static Result judge(PgCommand.Result result, SourceWatch watch) {
    return switch (result) {
      case PgCommand.Result.Exited(var code, _, var tail) when code == 0 ->
          tail.contains("no rewind required")
              ? new Result.NotRequired()
              : new Result.Done(summary(tail));
      case PgCommand.Result.NotRun(var reason) when reason.startsWith("could not run") ->
          new Result.Cannot(reason);
      case PgCommand.Result.NotRun(var reason) -> failed(watch.ended().orElse(reason), true, watch);
      case PgCommand.Result.TimedOut(_, var tail) -> failed(lastLines(tail), true, watch);
      case PgCommand.Result.Exited(var code, _, var tail) ->
          failed(
              "pg_rewind exited with status %d: %s".formatted(code, lastLines(tail)),
              lostTheSource(tail),
              watch);
    };
  }

  /**
   * Checks that the first WAL segment for recovery exists. pg_rewind deletes segments that the
   * source has removed, and keeps WAL only back to the last common checkpoint record. Replay starts
   * at that checkpoint's redo position, which may be in an earlier segment; the server would wait
   * for it forever.
   */
  private Result usable(Result result) throws IOException {
    var label = dataDir.resolve("backup_label");
    if (!(result instanceof Result.Done) || archive != Archive.NONE || Files.notExists(label)) {
      return result;
    }
    var first = FIRST_LOG.matcher(Files.readString(label));
    return first.find() && Files.notExists(dataDir.resolve("pg_wal").resolve(first.group(1)))
        ? new Result.Broken(
            "the source has removed the WAL segment %s, which is required for recovery"
                .formatted(first.group(1)))
        : result;
  }

  private static Result failed(String why, boolean mayWorkLater, SourceWatch watch) {
    if (!watch.progress().hasChangedNothing()) {
      return new Result.Broken(why);
    }
    return mayWorkLater ? new Result.TryAgain(why) : new Result.Cannot(why);
  }

  private static boolean lostTheSource(String tail) {
    return tail.contains("connection to server")
        || tail.contains("could not connect")
        || tail.contains("server closed the connection")
        || tail.contains("terminating connection");
  }

  /** The lines that say where the servers diverged, and how much was copied. */
  private static String summary(String tail) {
    return tail.lines()
        .filter(it -> it.contains("servers diverged") || it.contains("need to copy"))
        .map(it -> it.replaceFirst("^pg_rewind: ", ""))
        .collect(Collectors.joining("; "));
  }

  private static String lastLines(String tail) {
    var lines = tail.lines().toList();
    return String.join(" | ", lines.subList(Math.max(0, lines.size() - 6), lines.size()));
  }
}
