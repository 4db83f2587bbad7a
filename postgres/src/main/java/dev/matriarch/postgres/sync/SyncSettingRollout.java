package dev.matriarch.postgres.sync;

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
 * Brings values of {@code synchronous_standby_names} into force on the local PostgreSQL, with
 * proof. That a reload was asked for proves nothing: each process reads the configuration when it
 * comes to it, and until then goes by what it had.
 *
 * <p>What some process may still go by is kept on disk ({@link SyncSettingFile}), so that whoever
 * goes on after a crash of the agent or of PostgreSQL knows it. Calls block, and exclude each
 * other; {@link #state} never waits.
 */
public final class SyncSettingRollout {
  /**
   * The PostgreSQL at hand.
   *
   * @param server the local one, as superuser
   */
  public record Place(Supplier<PgConnection> server, PgConf conf, SyncSettingFile file) {}

  /**
   * How long is waited.
   *
   * @param patience for each proof
   * @param endSendersAfter from then on a walsender that does not show that it has read the setting
   *     is ended, so that its standby connects again; less than {@code patience}
   * @param checkpointPatience for a checkpoint, which takes long on a busy server
   */
  public record Timing(Duration patience, Duration endSendersAfter, Duration checkpointPatience) {
    public static final Timing DEFAULT =
        new Timing(Duration.ofSeconds(5), Duration.ofSeconds(2), Duration.ofMinutes(30));

    public Timing {
      if (endSendersAfter.compareTo(patience) >= 0) {
        throw new IllegalArgumentException(
            "walsenders would be ended after %s, but the wait is over after %s"
                .formatted(endSendersAfter, patience));
      }
    }
  }

  /** How far it came. */
  public sealed interface Result {
    /**
     * All processes go by the value.
     *
     * @param at every commit that was acknowledged by another value is older than this record; the
     *     value is proven once enough standbys have it
     * @param proofs one after the other
     */
    record InForce(Lsn at, List<Proof> proofs) implements Result {}

    /** Some process may still go by another value; trying again goes on from here. */
    record NotYet(String because) implements Result {}
  }

  public record Proof(String what, Duration took) {}

  private record Force(StandbyNames value, Lsn at, String run) {}

  /**
   * What a session of the server shows.
   *
   * @param names for whom commits wait, as PostgreSQL writes it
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

  private final Place place;
  private final Timing timing;
  private volatile SyncState state = SyncState.UNKNOWN;
  private volatile @Nullable Force force;

  public SyncSettingRollout(Place place, Timing timing) {
    this.place = place;
    this.timing = timing;
  }

  /** As of the last call. */
  public SyncState state() {
    return state;
  }

  /**
   * Whether one value is in force, and looks tell who has what was acknowledged by earlier ones. If
   * not, it has to be brought again, also if it is in force: another agent brought it, or a look
   * did not succeed. Never waits.
   */
  public boolean isWatching() {
    return force != null;
  }

  /** Brings the value into force on a running primary. */
  public synchronized Result bring(StandbyNames goal) {
    force = null;
    try (var control = open()) {
      var obstacle = obstacle(Server.ask(control), goal, false);
      if (obstacle.isPresent()) {
        return new Result.NotYet(obstacle.get());
      }
      SyncWaitProbe.endAll(control);
      try (var probe = new SyncWaitProbe(place.server().get(), control, timing.patience())) {
        return bring(goal, control, probe);
      }
    } catch (SQLException | IOException e) {
      return new Result.NotYet(Objects.requireNonNullElse(e.getMessage(), e.toString()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Result.NotYet("cancelled");
    }
  }

  private Result bring(StandbyNames goal, Connection control, SyncWaitProbe probe)
      throws SQLException, IOException, InterruptedException {
    var proofs = new ArrayList<Proof>();
    var inUse = inUse(Server.ask(control));
    while (!inUse.isOnly(goal)) {
      var next = inUse.next(goal);
      inUse = note(inUse.with(goal, next));
      var doubt = new SyncSettingStep(place, timing, control, inUse, proofs).onPrimary(probe);
      if (doubt.isPresent()) {
        return new Result.NotYet(doubt.get());
      }
      inUse = note(ActiveStandbyNames.only(goal, next));
    }
    if (place.conf().set(SyncSettingFile.PARAMETER, goal.format())
        instanceof PgConf.Result.NotWritten(var why)) {
      return new Result.NotYet(why);
    }
    // Only now: what old processes acknowledged until this moment has to be caught up with, too.
    var at = mark(control);
    force = new Force(goal, at, run(control));
    note(inUse.with(goal, goal));
    return new Result.InForce(at, List.copyOf(proofs));
  }

  /**
   * Sets a running standby to the value with which it is to be promoted. It acknowledges nothing,
   * so no placeholder is needed; but it must not be promoted while its checkpointer could still
   * hold that commits wait for nobody.
   */
  public Result prepareStandby(StandbyNames goal) {
    try (var control = open()) {
      return prepareStandby(goal, control);
    } catch (SQLException e) {
      return new Result.NotYet(Objects.requireNonNullElse(e.getMessage(), e.toString()));
    }
  }

  /**
   * As above. A standby that has the value already, and was proven to have no other, is left as it
   * is: a promotion waits for this.
   *
   * @param control the superuser's
   */
  public synchronized Result prepareStandby(StandbyNames goal, Connection control) {
    force = null;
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
        return new Result.InForce(Lsn.ZERO, List.copyOf(proofs));
      }
      var inUse = note(before.with(goal, goal));
      var doubt = new SyncSettingStep(place, timing, control, inUse, proofs).onStandby();
      if (doubt.isEmpty()) {
        doubt = obstacle(Server.ask(control), goal, true);
      }
      if (doubt.isPresent()) {
        return new Result.NotYet(doubt.get());
      }
      note(ActiveStandbyNames.only(goal, goal));
      return new Result.InForce(Lsn.ZERO, List.copyOf(proofs));
    } catch (SQLException | IOException e) {
      return new Result.NotYet(Objects.requireNonNullElse(e.getMessage(), e.toString()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Result.NotYet("cancelled");
    }
  }

  /**
   * Writes the value for a PostgreSQL that does not run: whoever starts then goes by it. Backends
   * that outlived a killed postmaster would go by another, and are ended.
   */
  public synchronized Outcome beforeStart(StandbyNames goal) {
    force = null;
    // In this order: a postmaster that is gone leaves nothing new behind.
    var running = RunningPostmaster.byLockFile(place.conf().dataDir());
    if (running.isPresent()) {
      return new Outcome.Failed(running.get());
    }
    var remains = ServerProcesses.end(place.conf().dataDir());
    if (remains.isPresent()) {
      return new Outcome.Failed(remains.get());
    }
    try {
      note(
          switch (place.file().read()) {
            case SyncSettingFile.Reading.Noted(var noted) -> noted.with(goal, goal);
            case SyncSettingFile.Reading.Nothing _, SyncSettingFile.Reading.Unreadable _ ->
                ActiveStandbyNames.unknown(goal);
          });
      if (place.conf().set(SyncSettingFile.PARAMETER, goal.format())
          instanceof PgConf.Result.NotWritten(var why)) {
        return new Outcome.Failed(why);
      }
      note(ActiveStandbyNames.only(goal, goal));
      return new Outcome.Done("%s = '%s'".formatted(SyncSettingFile.PARAMETER, goal.format()));
    } catch (IOException e) {
      return new Outcome.Failed("could not save the synchronous replication setting: " + e);
    }
  }

  /**
   * Looks whether the setting is what it should be, and has been caught up with. To be called again
   * and again: operators set values by hand, and PostgreSQL restarts.
   */
  public SyncState look() {
    try (var control = open()) {
      return look(control);
    } catch (SQLException e) {
      return unseen();
    }
  }

  /**
   * As above.
   *
   * @param control the superuser's, which may be kept open from one look to the next
   */
  public synchronized SyncState look(Connection control) {
    try {
      var inUse = inUse(Server.ask(control));
      var now = force;
      if (now != null && !(inUse.isOnly(now.value()) && now.run().equals(run(control)))) {
        now = null;
        force = null;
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
      return unseen();
    }
  }

  private synchronized SyncState unseen() {
    force = null;
    state = state.unproven();
    return state;
  }

  /** Whether the file says so as well, and said so before this look at it. */
  private boolean isConfigured(StandbyNames goal) {
    return place.conf().set(SyncSettingFile.PARAMETER, goal.format())
            instanceof PgConf.Result.Written(var changed)
        && !changed;
  }

  /** What has been noted, and what is shown if that is something else. */
  private ActiveStandbyNames inUse(Server server) {
    // None of ours is unreadable; nothing may be expected of it.
    var shown = StandbyNames.parse(server.names()).orElse(StandbyNames.NONE);
    return switch (place.file().read()) {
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

  private ActiveStandbyNames note(ActiveStandbyNames inUse) throws IOException {
    // Reported first: a value that was only about to be noted is possible already.
    state = new SyncState(inUse.values(), inUse.goal(), Optional.empty());
    place.file().note(inUse);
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
    var control = place.server().get().open(PgConnection.SHORT_JOB, timing.patience());
    try (var statement = control.createStatement()) {
      // Its own commits must not wait for what they are to prove.
      statement.execute("SET synchronous_commit = local");
      return control;
    } catch (SQLException e) {
      control.close();
      throw e;
    }
  }

  /** Writes a record that is on disk here, and on its way, when the call returns. */
  static Lsn mark(Connection control) throws SQLException {
    return Sql.value(control, "SELECT pg_logical_emit_message(true, 'matriarch', '')::text")
        .map(Lsn::parse)
        .orElseThrow(() -> new SQLException("could not get the WAL position of the marker"));
  }

  /** Unlike in any earlier run of PostgreSQL. */
  private static String run(Connection control) throws SQLException {
    return Sql.value(control, "SELECT pg_is_in_recovery() || ' ' || pg_postmaster_start_time()")
        .orElse("");
  }
}
