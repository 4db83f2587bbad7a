package dev.matriarch.postgres.sync;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.SyncSettingFile;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.postgres.sql.SyncWaitProbe;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.sync.ActiveStandbyNames;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncState;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies {@code synchronous_standby_names} to the local PostgreSQL, and proves that it is in
 * effect. A reload alone proves nothing, because each process keeps its old value until it handles
 * the signal.
 *
 * <p>For each value, the order is:
 *
 * <ol>
 *   <li>Add it to the possible values in {@link SyncSettingFile}, so that it is known after a crash
 *       of the agent or of PostgreSQL.
 *   <li>Write it, reload, and verify the processes ({@link SyncSettingStep}).
 *   <li>Remove the older values from the file.
 * </ol>
 *
 * <p>A WAL marker follows the last value. The setting is <em>proven</em> once enough standbys have
 * flushed the marker, and with it all earlier commits.
 *
 * <p>Calls block and are mutually exclusive, except {@link #state} and {@link #isWatching}.
 *
 * <p>For example, from the empty value to {@code ANY 1 (b)}, the placeholder comes first, until a
 * test commit is seen waiting. Then {@code ANY 1 (b)} is written, and the WAL sender of b is
 * verified. Once b has flushed the marker, it also has the commits that waited for no standby.
 */
public final class SyncSettingRollout {
  /**
   * The login and files of the local PostgreSQL.
   *
   * @param server connects as the superuser
   */
  public record Target(Supplier<PgConnection> server, PgConf conf, SyncSettingFile file) {}

  /**
   * The time limits of a rollout.
   *
   * @param timeout for verifying each value
   * @param terminateSendersAfter after this time an unverified WAL sender is terminated, so that
   *     its standby reconnects; less than {@code timeout}
   * @param checkpointTimeout for a checkpoint, which is slow on a busy server
   */
  public record Timing(
      Duration timeout, Duration terminateSendersAfter, Duration checkpointTimeout) {
    public static final Timing DEFAULT =
        new Timing(Duration.ofSeconds(5), Duration.ofSeconds(2), Duration.ofMinutes(30));

    public Timing {
      if (terminateSendersAfter.compareTo(timeout) >= 0) {
        throw new IllegalArgumentException(
            "walsenders would be ended after %s, but the wait is over after %s"
                .formatted(terminateSendersAfter, timeout));
      }
    }
  }

  /** The outcome of a rollout. */
  public sealed interface Result {
    /**
     * All processes use the value.
     *
     * @param at a WAL record after every commit that was acknowledged under another value; the
     *     value is proven once enough standbys have it
     * @param proofs the completed checks, in order
     */
    record InEffect(Lsn at, List<Proof> proofs) implements Result {}

    /** A process may still be using another value. A retry continues from this state. */
    record NotYet(String because) implements Result {}
  }

  public record Proof(String what, Duration took) {}

  private record Applied(StandbyNames value, Lsn at, String run) {}

  /**
   * What a session of the server reports.
   *
   * @param names the text of {@code synchronous_standby_names}
   */
  private record Server(boolean standby, int version, String names) {
    private static final String SQL =
        """
        SELECT pg_is_in_recovery(), current_setting('server_version_num')::int,
               current_setting('synchronous_standby_names')\
        """;

    static Server ask(Connection control) throws SQLException {
      try (var statement = control.prepareStatement(SQL);
          var row = statement.executeQuery()) {
        row.next();
        return new Server(row.getBoolean(1), row.getInt(2), row.getString(3));
      }
    }
  }

  private final Target target;
  private final Timing timing;
  private volatile SyncState state = SyncState.UNKNOWN;
  private volatile @Nullable Applied applied;

  public SyncSettingRollout(Target target, Timing timing) {
    this.target = target;
    this.timing = timing;
  }

  /** The state as of the last call. */
  public SyncState state() {
    return state;
  }

  /**
   * Whether a value is in effect and has a WAL marker whose replication can be tracked. If not, as
   * after an agent restart or a failed observation, the value must be applied again. Never blocks.
   */
  public boolean isWatching() {
    return applied != null;
  }

  /** Applies the value to a running primary. */
  public synchronized Result apply(StandbyNames goal) {
    applied = null;
    try (var control = open()) {
      var obstacle = obstacle(Server.ask(control), goal, false);
      if (obstacle.isPresent()) {
        return new Result.NotYet(obstacle.get());
      }
      SyncWaitProbe.endAll(control);
      try (var probe = new SyncWaitProbe(target.server().get(), control, timing.timeout())) {
        return apply(goal, control, probe);
      }
    } catch (SQLException | IOException e) {
      return new Result.NotYet(Objects.requireNonNullElse(e.getMessage(), e.toString()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Result.NotYet("cancelled");
    }
  }

  @GuardedBy("this")
  private Result apply(StandbyNames goal, Connection control, SyncWaitProbe probe)
      throws SQLException, IOException, InterruptedException {
    var proofs = new ArrayList<Proof>();
    var inUse = inUse(Server.ask(control));
    while (!inUse.isOnly(goal)) {
      var next = inUse.next(goal);
      inUse = persist(inUse.with(goal, next));
      var doubt = new SyncSettingStep(target, timing, control, inUse, proofs).onPrimary(probe);
      if (doubt.isPresent()) {
        return new Result.NotYet(doubt.get());
      }
      inUse = persist(ActiveStandbyNames.only(goal, next));
    }
    if (target.conf().set(SyncSettingFile.PARAMETER, goal.format())
        instanceof PgConf.Result.NotWritten(var why)) {
      return new Result.NotYet(why);
    }
    // Write the marker last: until now, commits may have been acknowledged under an old value.
    var at = mark(control);
    applied = new Applied(goal, at, serverRunId(control));
    persist(inUse.with(goal, goal));
    return new Result.InEffect(at, List.copyOf(proofs));
  }

  /**
   * Applies the value with which a running standby is to be promoted. A standby acknowledges no
   * commits, so the placeholder is not needed. But it must not be promoted while its checkpointer
   * may still have the empty value, under which commits do not wait.
   */
  public synchronized Result prepareStandby(StandbyNames goal) {
    try (var control = open()) {
      return prepareStandby(goal, control);
    } catch (SQLException e) {
      return new Result.NotYet(Objects.requireNonNullElse(e.getMessage(), e.toString()));
    }
  }

  /**
   * Like {@link #prepareStandby(StandbyNames)}. It returns at once if the standby is known to use
   * only this value, because a promotion is waiting.
   *
   * @param control a superuser connection
   */
  public synchronized Result prepareStandby(StandbyNames goal, Connection control) {
    applied = null;
    try {
      var server = Server.ask(control);
      var obstacle = obstacle(server, goal, true);
      if (obstacle.isPresent()) {
        return new Result.NotYet(obstacle.get());
      }
      var proofs = new ArrayList<Proof>();
      var before = inUse(server);
      if (before.isOnly(goal) && before.goal().equals(goal) && isConfigured(goal)) {
        state = new SyncState(before.values(), goal, Optional.empty());
        return new Result.InEffect(Lsn.ZERO, List.copyOf(proofs));
      }
      var inUse = persist(before.with(goal, goal));
      var doubt = new SyncSettingStep(target, timing, control, inUse, proofs).onStandby();
      if (doubt.isEmpty()) {
        doubt = obstacle(Server.ask(control), goal, true);
      }
      if (doubt.isPresent()) {
        return new Result.NotYet(doubt.get());
      }
      persist(ActiveStandbyNames.only(goal, goal));
      return new Result.InEffect(Lsn.ZERO, List.copyOf(proofs));
    } catch (SQLException | IOException e) {
      return new Result.NotYet(Objects.requireNonNullElse(e.getMessage(), e.toString()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Result.NotYet("cancelled");
    }
  }

  /** Whether the files show that no process can have another value. It needs no session. */
  public synchronized boolean isOnly(StandbyNames goal) {
    return target.file().read() instanceof SyncSettingFile.Reading.Noted(var noted)
        && noted.isOnly(goal)
        && noted.goal().equals(goal)
        && isConfigured(goal);
  }

  /**
   * Writes the value while PostgreSQL is stopped, so that all new processes use it. Backends that
   * survived a killed postmaster would keep an old value, and are terminated.
   */
  public synchronized Outcome beforeStart(StandbyNames goal) {
    applied = null;
    // Check the postmaster first: once it is gone, no new backend can appear.
    var running = RunningPostmaster.byLockFile(target.conf().dataDir());
    if (running.isPresent()) {
      return new Outcome.Failed(running.get());
    }
    var remains = ServerProcesses.end(target.conf().dataDir());
    if (remains.isPresent()) {
      return new Outcome.Failed(remains.get());
    }
    try {
      persist(
          switch (target.file().read()) {
            case SyncSettingFile.Reading.Noted(var noted) -> noted.with(goal, goal);
            case SyncSettingFile.Reading.Nothing _, SyncSettingFile.Reading.Unreadable _ ->
                ActiveStandbyNames.unknown(goal);
          });
      if (target.conf().set(SyncSettingFile.PARAMETER, goal.format())
          instanceof PgConf.Result.NotWritten(var why)) {
        return new Outcome.Failed(why);
      }
      persist(ActiveStandbyNames.only(goal, goal));
      return new Outcome.Done("%s = '%s'".formatted(SyncSettingFile.PARAMETER, goal.format()));
    } catch (IOException e) {
      return new Outcome.Failed("could not save the synchronous replication setting: " + e);
    }
  }

  /**
   * Checks that the setting is still in effect, and whether the standbys have reached the marker.
   * Call it periodically, because an operator may change the value and PostgreSQL may restart.
   */
  public SyncState observe() {
    try (var control = open()) {
      return observe(control);
    } catch (SQLException e) {
      return dropProof();
    }
  }

  /**
   * Like {@link #observe()}.
   *
   * @param control a superuser connection, which may be reused between calls
   */
  public synchronized SyncState observe(Connection control) {
    try {
      var inUse = inUse(Server.ask(control));
      var now = applied;
      if (now != null && !(inUse.isOnly(now.value()) && now.run().equals(serverRunId(control)))) {
        now = null;
        applied = null;
      }
      var caughtUp =
          now != null
              && SyncSender.holders(SyncSender.all(control), now.value(), now.at())
                  >= now.value().count();
      state =
          new SyncState(
              inUse.values(),
              inUse.goal(),
              caughtUp ? Optional.of(inUse.goal()) : Optional.empty());
      return state;
    } catch (SQLException e) {
      return dropProof();
    }
  }

  private synchronized SyncState dropProof() {
    applied = null;
    state = state.unproven();
    return state;
  }

  /** Writes the value to the configuration file, and returns whether it was already there. */
  @GuardedBy("this")
  private boolean isConfigured(StandbyNames goal) {
    return target.conf().set(SyncSettingFile.PARAMETER, goal.format())
            instanceof PgConf.Result.Written(var changed)
        && !changed;
  }

  /** The recorded values, plus the one that the server reports if it differs. */
  private ActiveStandbyNames inUse(Server server) {
    // An unparsable value is not the agent's, and guarantees nothing.
    var shown = StandbyNames.parse(server.names()).orElse(StandbyNames.NONE);
    return switch (target.file().read()) {
      case SyncSettingFile.Reading.Noted(var noted) when noted.newest().sameAs(shown) -> noted;
      case SyncSettingFile.Reading.Noted(var noted) -> {
        var values = new ArrayList<>(noted.values());
        values.add(shown);
        yield new ActiveStandbyNames(false, noted.goal(), values);
      }
      case SyncSettingFile.Reading.Nothing _, SyncSettingFile.Reading.Unreadable _ ->
          ActiveStandbyNames.unknown(shown);
    };
  }

  @GuardedBy("this")
  private ActiveStandbyNames persist(ActiveStandbyNames inUse) throws IOException {
    // Publish first: the value must be treated as possible even if the write then fails.
    state = new SyncState(inUse.values(), inUse.goal(), Optional.empty());
    target.file().note(inUse);
    return inUse;
  }

  private static Optional<String> obstacle(Server server, StandbyNames goal, boolean standby) {
    if (server.standby() != standby) {
      return Optional.of(
          standby ? "PostgreSQL is not a standby" : "PostgreSQL is not a primary yet");
    }
    return goal.names().isEmpty() ? Optional.empty() : SyncVersions.problem(server.version());
  }

  private Connection open() throws SQLException {
    var control = target.server().get().open(PgConnection.SHORT_JOB, timing.timeout());
    try (var statement = control.createStatement()) {
      // This session's commits must not wait for the standbys that it is checking.
      statement.execute("SET synchronous_commit = local");
      return control;
    } catch (SQLException e) {
      control.close();
      throw e;
    }
  }

  /** Writes a WAL marker, which is flushed locally when the call returns. */
  static Lsn mark(Connection control) throws SQLException {
    return Sql.value(control, "SELECT pg_logical_emit_message(true, 'matriarch', '')::text")
        .map(Lsn::parse)
        .orElseThrow(() -> new SQLException("could not get the WAL position of the marker"));
  }

  /** A value that changes when PostgreSQL restarts or is promoted. */
  private static String serverRunId(Connection control) throws SQLException {
    return Sql.value(control, "SELECT pg_is_in_recovery() || ' ' || pg_postmaster_start_time()")
        .orElse("");
  }
}
