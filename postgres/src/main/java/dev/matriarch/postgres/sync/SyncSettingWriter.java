package dev.matriarch.postgres.sync;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.conf.ConfPlace;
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
 * The one hand on the local PostgreSQL's synchronous setting: whoever changes it does so here. It
 * works once PostgreSQL's programs are found. Any thread may use it.
 */
public final class SyncSettingWriter {
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(2);

  /** An answer takes a flush and a way; a standby that owes one for longer may be gone. */
  private static final Duration SILENCE = Duration.ofMillis(500);

  private final Supplier<PostgresSettings> settings;
  private final PostgresInstallation tools;
  private final SyncSettingFile file;
  private volatile StandbyWatch watch = new StandbyWatch(SILENCE);
  private volatile Optional<SyncSettingRollout> made = Optional.empty();
  private volatile List<SyncView.Standby> standbys = List.of();
  private @Nullable Connection connection;
  private @Nullable ConfPlace madeFor;

  public SyncSettingWriter(
      Supplier<PostgresSettings> settings, PostgresInstallation tools, Path controlDir) {
    this.settings = settings;
    this.tools = tools;
    file = new SyncSettingFile(controlDir);
  }

  /** As of the last look or change; never waits. */
  public SyncState state() {
    return made.map(SyncSettingRollout::state).orElse(SyncState.UNKNOWN);
  }

  /** See {@link SyncSettingRollout#isWatching}. */
  public boolean isWatching() {
    return made.filter(SyncSettingRollout::isWatching).isPresent();
  }

  /** Whether the setting was ever this agent's; if not, it is the operator's own. */
  public boolean isOurs() {
    return !(file.read() instanceof SyncSettingFile.Reading.Nothing);
  }

  /** What the configuration has to say whenever it is written; empty: the operator's own. */
  public Optional<StandbyNames> forConfiguration() {
    return file.forConfiguration();
  }

  /** As of the last look; never waits. */
  public List<SyncView.Standby> standbys() {
    return standbys;
  }

  /** Looks at the setting, and at who streams from here. */
  public synchronized void look(Duration now) {
    try {
      var open = connection(); // logging in for each look would be most of its work
      inForce().ifPresent(it -> it.look(open));
      standbys = watch.look(open, now);
    } catch (SQLException e) {
      close(); // what was seen last grows old, and nobody new is taken in
    }
  }

  private Connection connection() throws SQLException {
    var open = connection;
    if (open == null || open.isClosed()) {
      open = PgConnection.local(settings.get()).open(PgConnection.SHORT_JOB, QUERY_TIMEOUT);
      connection = open;
    }
    return open;
  }

  /**
   * The next look opens another one. Ending a session takes the server up to 10 ms of a processor,
   * for which clients would wait once it is being shut down.
   */
  public synchronized void endSession() {
    close();
  }

  private void close() {
    Sql.discard(connection);
    connection = null;
  }

  /** Nobody streams from here any more; what was seen of them says nothing about a later time. */
  public void forget() {
    if (!standbys.isEmpty()) {
      watch = new StandbyWatch(SILENCE);
      standbys = List.of();
    }
  }

  public SyncSettingRollout.Result bring(StandbyNames goal) {
    return inForce().map(it -> it.bring(goal)).orElseGet(SyncSettingWriter::noTools);
  }

  public SyncSettingRollout.Result prepareStandby(StandbyNames goal) {
    return inForce().map(it -> it.prepareStandby(goal)).orElseGet(SyncSettingWriter::noTools);
  }

  /** As above, on a connection of the superuser. */
  public SyncSettingRollout.Result prepareStandby(StandbyNames goal, Connection control) {
    return inForce()
        .map(it -> it.prepareStandby(goal, control))
        .orElseGet(SyncSettingWriter::noTools);
  }

  public Outcome beforeStart(StandbyNames goal) {
    return inForce()
        .map(it -> it.beforeStart(goal))
        .orElseGet(() -> new Outcome.Failed("could not find the PostgreSQL binaries"));
  }

  private static SyncSettingRollout.Result noTools() {
    return new SyncSettingRollout.Result.NotYet("could not find the PostgreSQL binaries");
  }

  private synchronized Optional<SyncSettingRollout> inForce() {
    // Debian's configuration directory changes with the version of the data.
    var files = ConfPlace.of(settings.get());
    if (!files.equals(madeFor)
        && tools.find() instanceof PostgresInstallation.Search.Found(var found)) {
      madeFor = files;
      var conf = new PgConf(files, found.binaries().version());
      var place =
          new SyncSettingRollout.Place(() -> PgConnection.local(settings.get()), conf, file);
      made = Optional.of(new SyncSettingRollout(place, SyncSettingRollout.Timing.DEFAULT));
    }
    return made;
  }
}
