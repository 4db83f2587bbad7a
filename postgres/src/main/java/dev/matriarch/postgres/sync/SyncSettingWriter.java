package dev.matriarch.postgres.sync;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.SyncSettingFile;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncState;
import dev.matriarch.protocol.sync.SyncView;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The only writer of the local {@code synchronous_standby_names}. It works once the PostgreSQL
 * binaries have been found. Thread-safe.
 */
public final class SyncSettingWriter {
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(2);

  /** A reply takes a flush and a round trip. A standby that takes longer than this is suspected. */
  private static final Duration REPLY_TIMEOUT = Duration.ofMillis(500);

  private final Supplier<PostgresSettings> settings;
  private final PostgresInstallation tools;
  private final SyncSettingFile file;
  private volatile StandbyWatch watch = new StandbyWatch(REPLY_TIMEOUT);
  private volatile Optional<SyncSettingRollout> rollout = Optional.empty();
  private volatile List<SyncView.Standby> standbys = List.of();

  @GuardedBy("this")
  private @Nullable Connection connection;

  @GuardedBy("this")
  private @Nullable ConfLocation rolloutFiles;

  public SyncSettingWriter(
      Supplier<PostgresSettings> settings, PostgresInstallation tools, Path controlDir) {
    this.settings = settings;
    this.tools = tools;
    file = new SyncSettingFile(controlDir);
  }

  /** The state as of the last observation or change. Never blocks. */
  public SyncState state() {
    return rollout.map(SyncSettingRollout::state).orElse(SyncState.UNKNOWN);
  }

  /** See {@link SyncSettingRollout#isWatching}. */
  public boolean isWatching() {
    return rollout.filter(SyncSettingRollout::isWatching).isPresent();
  }

  /** Whether the agent has ever managed the setting. If not, it belongs to the operator. */
  public boolean isManaged() {
    return !(file.read() instanceof SyncSettingFile.Reading.Nothing);
  }

  /** The value to include whenever the configuration is written; empty to keep the operator's. */
  public Optional<StandbyNames> forConfiguration() {
    return file.forConfiguration();
  }

  /** The standbys as of the last observation. Never blocks. */
  public List<SyncView.Standby> standbys() {
    return standbys;
  }

  /** Observes the setting and the standbys. */
  public synchronized void observe(Duration now) {
    try {
      var open = connection(); // reused: a login costs more than the queries
      currentRollout().ifPresent(it -> it.observe(open));
      standbys = watch.observe(open, now);
    } catch (SQLException e) {
      close(); // the last observation remains, so no new standby is added
    }
  }

  /** Writes a WAL record that waits for no standby, and returns why that failed, if it did. */
  public synchronized Optional<String> writeMarker() {
    try {
      var open = connection();
      Sql.execute(open, "SET synchronous_commit = local");
      SyncSettingRollout.mark(open);
      Sql.execute(open, "RESET synchronous_commit"); // observations read the server's value
      return Optional.empty();
    } catch (SQLException e) {
      close();
      return Optional.of("could not write a WAL record: " + e.getMessage());
    }
  }

  @GuardedBy("this")
  private Connection connection() throws SQLException {
    var open = connection;
    if (open == null || open.isClosed()) {
      open = PgConnection.local(settings.get()).open(PgConnection.SHORT_JOB, QUERY_TIMEOUT);
      connection = open;
    }
    return open;
  }

  /**
   * Closes the session; the next observation opens another. Ending a session costs the server up to
   * 10 ms of CPU time, which clients would otherwise wait for during a shutdown.
   */
  public synchronized void endSession() {
    close();
  }

  @GuardedBy("this")
  private void close() {
    Sql.discard(connection);
    connection = null;
  }

  /**
   * Forgets the standbys when they no longer stream from this server, so that stale data is not
   * used later.
   */
  public void forget() {
    if (!standbys.isEmpty()) {
      watch = new StandbyWatch(REPLY_TIMEOUT);
      standbys = List.of();
    }
  }

  public SyncSettingRollout.Result apply(StandbyNames goal) {
    return currentRollout().map(it -> it.apply(goal)).orElseGet(SyncSettingWriter::noTools);
  }

  public SyncSettingRollout.Result prepareStandby(StandbyNames goal) {
    return currentRollout()
        .map(it -> it.prepareStandby(goal))
        .orElseGet(SyncSettingWriter::noTools);
  }

  /** As above, on a connection of the superuser. */
  public SyncSettingRollout.Result prepareStandby(StandbyNames goal, Connection control) {
    return currentRollout()
        .map(it -> it.prepareStandby(goal, control))
        .orElseGet(SyncSettingWriter::noTools);
  }

  /** See {@link SyncSettingRollout#isOnly}. */
  public boolean isOnly(StandbyNames goal) {
    return currentRollout().filter(it -> it.isOnly(goal)).isPresent();
  }

  public Outcome beforeStart(StandbyNames goal) {
    return currentRollout()
        .map(it -> it.beforeStart(goal))
        .orElseGet(() -> new Outcome.Failed("could not find the PostgreSQL binaries"));
  }

  private static SyncSettingRollout.Result noTools() {
    return new SyncSettingRollout.Result.NotYet("could not find the PostgreSQL binaries");
  }

  private synchronized Optional<SyncSettingRollout> currentRollout() {
    // Debian's configuration directory changes with the version of the data.
    var files = ConfLocation.of(settings.get());
    if (!files.equals(rolloutFiles)
        && tools.find() instanceof PostgresInstallation.Search.Found(var found)) {
      rolloutFiles = files;
      var conf = new PgConf(files, found.binaries().version());
      var target =
          new SyncSettingRollout.Target(() -> PgConnection.local(settings.get()), conf, file);
      rollout = Optional.of(new SyncSettingRollout(target, SyncSettingRollout.Timing.DEFAULT));
    }
    return rollout;
  }
}
