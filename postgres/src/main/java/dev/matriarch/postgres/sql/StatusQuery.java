package dev.matriarch.postgres.sql;

import static dev.matriarch.postgres.connection.Sql.lsn;
import static dev.matriarch.postgres.connection.Sql.text;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.InstanceStatus.Primary;
import dev.matriarch.protocol.postgres.InstanceStatus.Role;
import dev.matriarch.protocol.postgres.InstanceStatus.Standby;
import dev.matriarch.protocol.postgres.InstanceStatus.UpstreamSetting;
import dev.matriarch.protocol.postgres.InstanceStatus.WalReceiver;
import dev.matriarch.protocol.postgres.LoadedFiles;
import dev.matriarch.protocol.postgres.LoginFault;
import dev.matriarch.protocol.postgres.PendingParameter;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the status of the local PostgreSQL in one round trip. The connection stays open, and is
 * reopened after an error. Not thread-safe.
 */
public final class StatusQuery implements AutoCloseable {
  private static final String CANNOT_CONNECT_NOW = "57P03";

  private static final String NOT_IN_THIS_STATE = "55000";

  /**
   * The recovery state is read only once, because a promotion may happen during the query. CASE
   * guards the functions that fail in one of the two states. A primary's timeline comes from the
   * name of its current WAL segment; the control file shows it only after the next checkpoint.
   *
   * <p>The agents' own replication connections stream nothing, and are left out.
   *
   * <p>A WAL receiver reports "streaming" from its start, even if the sender rejects it at once.
   * Until the first message its two message times are equal, so it then counts as starting. An idle
   * upstream may send nothing for long, so a receiver that survives a second counts as streaming,
   * unless it has asked for the rest of a record: version 18 waits if the upstream lacks that.
   */
  private static final String SQL =
      """
      WITH r AS MATERIALIZED (SELECT pg_is_in_recovery() AS standby)
      SELECT r.standby,
             (SELECT system_identifier::text FROM pg_control_system()),
             current_setting('server_version_num')::int,
             extract(epoch FROM pg_postmaster_start_time()) * 1000,
             pg_conf_load_time(),
             CASE WHEN NOT r.standby THEN pg_walfile_name(pg_current_wal_lsn()) END,
             CASE WHEN NOT r.standby THEN pg_current_wal_lsn()::text END,
             CASE WHEN NOT r.standby THEN pg_current_wal_flush_lsn()::text END,
             CASE WHEN r.standby THEN (
               SELECT greatest(c.min_recovery_end_timeline, p.timeline_id)
                 FROM pg_control_recovery() c, pg_control_checkpoint() p) END,
             CASE WHEN r.standby THEN pg_last_wal_receive_lsn()::text END,
             CASE WHEN r.standby THEN pg_last_wal_replay_lsn()::text END,
             CASE WHEN r.standby
               THEN extract(epoch FROM pg_last_xact_replay_timestamp()) * 1000 END,
             CASE WHEN r.standby THEN pg_is_wal_replay_paused() END,
             current_setting('primary_conninfo', true),
             CASE WHEN w.last_msg_send_time = w.last_msg_receipt_time
                   AND (clock_timestamp() - w.last_msg_receipt_time < interval '1 s'
                        OR w.receive_start_lsn > pg_last_wal_replay_lsn())
               THEN 'starting' ELSE w.status END,
             w.received_tli, w.flushed_lsn::text, w.latest_end_lsn::text,
             w.sender_host, w.sender_port, w.slot_name,
             extract(epoch FROM clock_timestamp() - w.last_msg_receipt_time) * 1000,
             (SELECT json_agg(json_build_object(
                'user', usename, 'application', application_name, 'address', host(client_addr),
                'state', state, 'syncState', sync_state, 'syncPriority', sync_priority,
                'sent', sent_lsn, 'written', write_lsn, 'flushed', flush_lsn,
                'replayed', replay_lsn)) FROM pg_stat_replication WHERE application_name <> '%s'),
             (%s),
             CASE WHEN r.standby AND current_setting('recovery_min_apply_delay') <> '0' THEN EXISTS (
               SELECT FROM pg_stat_activity WHERE wait_event = 'RecoveryApplyDelay') END AS delayed,
             w.pid, w.conninfo,
             current_setting('%s', true) AS revision,
             current_setting('%s', true) = 'on' AS skips_zero_fill,
             current_setting('%s', true) = 'on' AS keeps_segments
        FROM r LEFT JOIN pg_stat_wal_receiver w ON true\
      """
          .formatted(
              PgConnection.SHORT_JOB,
              StatusLists.SLOTS,
              LoadedFiles.REVISION,
              LoadedFiles.SKIPS_ZERO_FILL,
              LoadedFiles.KEEPS_SEGMENTS);

  private static final Pattern REVISION = Pattern.compile("\\d{1,18}");

  /** The view shows all options of the connection in libpq's order, and without quotes. */
  private static final Pattern RECEIVER_NAME =
      Pattern.compile(" application_name=(.*) fallback_application_name=");

  /**
   * The command line overrides the files, so PostgreSQL does not flag those parameters as {@code
   * pending_restart}; they are compared here. ALTER SYSTEM is ignored for them, because the next
   * command line overrides it too. The exception is the list of libraries, which each start takes
   * from the files.
   *
   * <p>PostgreSQL keeps the flag if a value is removed from the files before it has taken effect.
   */
  private static final String PENDING_RESTART =
      """
      SELECT s.name, s.setting, coalesce(f.setting, s.boot_val, '') FROM pg_settings s
        LEFT JOIN LATERAL (SELECT setting, sourcefile FROM pg_file_settings
                            WHERE lower(name) = lower(s.name) ORDER BY seqno DESC LIMIT 1) f ON true
       WHERE s.pending_restart
             AND (f.setting IS NOT NULL OR s.source IN ('configuration file', 'command line')
                                           AND s.setting IS DISTINCT FROM s.boot_val)
          OR s.source = 'command line' AND f.sourcefile NOT LIKE '%postgresql.auto.conf'
             AND CASE s.vartype WHEN 'bool' THEN f.setting::bool <> s.setting::bool
                                ELSE f.setting <> s.setting END
          OR s.source = 'command line' AND s.name = 'shared_preload_libraries'
             AND coalesce(f.setting, '') <> s.setting
       ORDER BY 1\
      """;

  /** The result of the query. */
  public sealed interface Answer {
    record Answered(InstanceStatus status) implements Answer {}

    /** The server rejects connections, because it is starting up or shutting down. */
    record NotAccepting(String why) implements Answer {}

    record Unreachable(String why) implements Answer {}

    /** The server hangs, or the host is overloaded. */
    record TimedOut(String why) implements Answer {}
  }

  /**
   * The newest timeline that a standby has requested.
   *
   * @param server the start time of its postmaster
   */
  private record Requested(Instant server, int timeline, TimelineHistory history) {}

  /**
   * A cache that is valid until the next reload. Scanning all settings takes longer than the rest
   * of the status query.
   */
  private record Configuration(Instant readAt, List<PendingParameter> pendingRestart) {}

  private final Supplier<PgConnection> target;
  private final Duration timeout;
  private @Nullable Connection connection;
  private Optional<Requested> requested = Optional.empty();
  private Optional<Configuration> configuration = Optional.empty();

  /**
   * Connects lazily.
   *
   * @param target read for each new connection
   * @param timeout the statement timeout
   */
  public StatusQuery(Supplier<PgConnection> target, Duration timeout) {
    this.target = target;
    this.timeout = timeout;
  }

  public Answer ask() {
    try {
      return new Answer.Answered(askOnce());
    } catch (SQLException e) {
      if (!NOT_IN_THIS_STATE.equals(e.getSQLState())) {
        close();
        return classify(e);
      }
    }
    // It was promoted while the statement ran.
    try {
      return new Answer.Answered(askOnce());
    } catch (SQLException e) {
      close();
      return classify(e);
    }
  }

  /** What an error of opening or using a connection says about the server. */
  public static Answer classify(SQLException e) {
    var why = Objects.requireNonNullElse(e.getMessage(), e.toString());
    if (CANNOT_CONNECT_NOW.equals(e.getSQLState())) {
      return new Answer.NotAccepting(why);
    }
    return LoginErrors.classify(e).fault() == LoginFault.SILENT
        ? new Answer.TimedOut(why)
        : new Answer.Unreachable(why);
  }

  @Override
  public void close() {
    var open = connection;
    connection = null;
    Sql.discard(open);
  }

  private InstanceStatus askOnce() throws SQLException {
    var open = connection;
    if (open == null) {
      open = target.get().open(PgConnection.HEARTBEAT, timeout);
      connection = open;
    }
    return withTimeline(open, ask(open));
  }

  /**
   * Finds the timeline of a standby's last replayed record. The control file lags after a failover,
   * and the WAL receiver shows a timeline from the moment it is requested. The request is
   * remembered after the receiver has exited: a position that went back would count as different
   * data.
   */
  private InstanceStatus withTimeline(Connection connection, InstanceStatus status)
      throws SQLException {
    if (!(status.role() instanceof Standby standby) || standby.received().isEmpty()) {
      requested = Optional.empty();
      return status;
    }
    requested =
        requested.filter(
            it -> it.server().equals(status.startedAt()) && it.timeline() > standby.timeline());
    int shown = standby.walReceiver().map(WalReceiver::timeline).orElse(0);
    if (shown > requested.map(Requested::timeline).orElse(standby.timeline())) {
      requested = Optional.of(new Requested(status.startedAt(), shown, history(connection, shown)));
    }
    if (requested.isEmpty() || standby.replayed().isEmpty()) {
      return status;
    }
    var replayed = standby.replayed().get();
    var parent = requested.get().history().ancestorAt(new Lsn(replayed.bytes() - 1));
    // A timeline is requested only when replay has reached the end of its parent.
    return parent.isPresent()
        ? status.as(standby.on(parent.get())).received(replayed)
        : status.as(standby.on(requested.get().timeline()));
  }

  /** Only the replication slots, on a connection of the caller. */
  public static List<ReplicationSlot> slots(Connection connection) throws SQLException {
    return StatusLists.slots(Sql.row(connection, StatusLists.SLOTS, row -> text(row, 1)));
  }

  private static TimelineHistory history(Connection connection, int timeline) throws SQLException {
    // The names of restore points in this file may be in any encoding.
    var read =
        """
        SELECT encode(pg_read_binary_file(f, 0, (pg_stat_file(f, true)).size, true), 'escape')
          FROM concat('pg_wal/%08X.history') f\
        """
            .formatted(timeline);
    return Sql.value(connection, read).map(TimelineHistory::parse).orElse(TimelineHistory.EMPTY);
  }

  private InstanceStatus ask(Connection connection) throws SQLException {
    // Prepared, as planning takes the server twice as long as answering.
    try (var statement = connection.prepareStatement(SQL);
        var row = statement.executeQuery()) {
      row.next();
      var readAt = row.getObject(5, OffsetDateTime.class).toInstant();
      return new InstanceStatus(
          row.getString(2),
          row.getInt(3),
          Instant.ofEpochMilli(row.getLong(4)),
          role(row),
          pendingRestart(connection, readAt),
          StatusLists.walSenders(text(row, 23)),
          StatusLists.slots(text(row, 24)),
          loaded(row, readAt));
    }
  }

  private static Optional<LoadedFiles> loaded(ResultSet row, Instant readAt) throws SQLException {
    var revision = row.getString("revision");
    return revision == null || !REVISION.matcher(revision).matches()
        ? Optional.empty()
        : Optional.of(
            new LoadedFiles(
                Long.parseLong(revision),
                readAt,
                row.getBoolean("skips_zero_fill"),
                row.getBoolean("keeps_segments")));
  }

  private List<PendingParameter> pendingRestart(Connection connection, Instant readAt)
      throws SQLException {
    var known = configuration.filter(it -> it.readAt().equals(readAt));
    if (known.isPresent()) {
      return known.get().pendingRestart();
    }
    var pending =
        Sql.rows(
            connection,
            PENDING_RESTART,
            row -> new PendingParameter(row.getString(1), row.getString(2), row.getString(3)));
    configuration = Optional.of(new Configuration(readAt, pending));
    return pending;
  }

  private static Role role(ResultSet row) throws SQLException {
    return row.getBoolean(1) ? standby(row) : primary(row);
  }

  private static Role primary(ResultSet row) throws SQLException {
    var timeline = Integer.parseInt(row.getString(6).substring(0, 8), 16);
    return new Primary(timeline, Lsn.parse(row.getString(7)), Lsn.parse(row.getString(8)));
  }

  private static Role standby(ResultSet row) throws SQLException {
    var replayedAt = row.getLong(12);
    return new Standby(
        row.getInt(9),
        lsn(row, 10),
        lsn(row, 11),
        replayedAt == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(replayedAt)),
        row.getBoolean(13),
        UpstreamSetting.of(text(row, 14).orElse("")),
        walReceiver(row),
        row.getBoolean("delayed"));
  }

  private static Optional<WalReceiver> walReceiver(ResultSet row) throws SQLException {
    var status = text(row, 15);
    if (status.isEmpty()) {
      return Optional.empty();
    }
    var host = text(row, 19);
    var port = row.getInt(20);
    var sender =
        host.isPresent() && port > 0
            ? Optional.of(new Endpoint(host.get(), port))
            : Optional.<Endpoint>empty();
    return Optional.of(
        new WalReceiver(
            row.getInt("pid"),
            status.get(),
            row.getInt(16),
            lsn(row, 17),
            lsn(row, 18),
            sender,
            Optional.ofNullable(row.getString("conninfo"))
                .map(RECEIVER_NAME::matcher)
                .filter(Matcher::find)
                .map(it -> it.group(1)),
            text(row, 21),
            silence(row)));
  }

  /** The time since the upstream's last message; empty if unknown, or if the clock was set back. */
  private static Optional<Duration> silence(ResultSet row) throws SQLException {
    var ms = row.getDouble(22);
    return row.wasNull() || ms < 0 ? Optional.empty() : Optional.of(Duration.ofMillis((long) ms));
  }
}
