package dev.matriarch.postgres.sync;

import static dev.matriarch.postgres.connection.Sql.lsn;
import static dev.matriarch.postgres.connection.Sql.text;

import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.sync.ActiveStandbyNames;
import dev.matriarch.protocol.sync.StandbyNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * One WAL sender, from {@code pg_stat_replication}.
 *
 * @param backendStart its {@code backend_start}, which identifies the process together with {@code
 *     pid}
 * @param priority its {@code sync_priority}; 0 if its own copy of the setting does not name it
 * @param throughSlot whether it holds a physical slot, which admits no second connection
 * @param replied when the standby sent its last reply, by the standby's clock
 * @param confirmed the position that commits wait for: flush, or replay with {@code remote_apply}
 */
record SyncSender(
    int pid,
    String backendStart,
    String name,
    String state,
    int priority,
    Optional<Lsn> sent,
    Optional<Lsn> flushed,
    boolean throughSlot,
    Optional<String> replied,
    Optional<Lsn> confirmed) {

  private static final String SQL =
      """
      SELECT r.pid, r.backend_start::text, r.application_name, r.state, r.sync_priority,
             r.sent_lsn::text, r.flush_lsn::text,
             EXISTS (SELECT FROM pg_replication_slots s
                      WHERE s.active_pid = r.pid AND s.slot_type = 'physical'),
             r.reply_time::text,
             CASE current_setting('synchronous_commit')
               WHEN 'remote_apply' THEN r.replay_lsn ELSE r.flush_lsn END::text
        FROM pg_stat_replication r\
      """;

  static List<SyncSender> all(Connection connection) throws SQLException {
    return Sql.rows(
        connection,
        SQL,
        row ->
            new SyncSender(
                row.getInt(1),
                text(row, 2).orElse(""),
                text(row, 3).orElse(""),
                text(row, 4).orElse(""),
                row.getInt(5),
                lsn(row, 6),
                lsn(row, 7),
                row.getBoolean(8),
                text(row, 9),
                lsn(row, 10)));
  }

  /**
   * Why this process is not yet proven to use {@code value}; empty if it is, or if it cannot
   * release commits.
   *
   * <p>A WAL sender reloads its configuration at the top of its loop, before it processes replies.
   * Once it has processed a reply to WAL that was written after the signal, it therefore has the
   * new value ({@code WalSndLoop}, {@code walsender.c}).
   *
   * @param before the values that it may have been using
   * @param mark a WAL record that was written after all processes had been signaled
   */
  Optional<String> whyUnproven(ActiveStandbyNames before, StandbyNames value, Lsn mark) {
    if (!value.names(name)) {
      return priority == 0
          ? Optional.empty()
          : Optional.of(
              "%s still treats %s as synchronous under an older setting".formatted(this, name));
    }
    if (!throughSlot) {
      return Optional.of(
          "%s streams as %s without a physical slot, so it could be counted twice"
              .formatted(this, name));
    }
    if (hasFlushed(mark) || (priority > 0 && isNew(before))) {
      return Optional.empty();
    }
    return Optional.of("%s has not confirmed %s".formatted(this, mark));
  }

  /** Whether the standby has confirmed that it flushed this WAL record. */
  boolean hasFlushed(Lsn mark) {
    return sent.filter(it -> it.compareTo(mark) >= 0).isPresent()
        && flushed.filter(it -> it.compareTo(mark) >= 0).isPresent();
  }

  /**
   * Whether no older value names this standby, so that a priority can only come from the new one.
   */
  private boolean isNew(ActiveStandbyNames before) {
    return before.settled()
        && before.values().subList(0, before.values().size() - 1).stream()
            .noneMatch(it -> it.names(name));
  }

  /** Identifies a process even if its PID is reused. */
  record Identity(int pid, String since) {}

  Identity identity() {
    return new Identity(pid, backendStart);
  }

  /** Terminates exactly this process. The standby reconnects to a WAL sender with the new value. */
  void terminate(Connection connection) throws SQLException {
    Sql.execute(
        connection,
        "SELECT pg_terminate_backend(pid) FROM pg_stat_replication"
            + " WHERE pid = ? AND backend_start::text = ?",
        pid,
        backendStart);
  }

  /** How many of the named standbys have the record on disk. */
  static int holders(List<SyncSender> all, StandbyNames value, Lsn mark) {
    var names = new HashSet<String>();
    for (var it : all) {
      if (value.names(it.name) && it.throughSlot && it.hasFlushed(mark)) {
        names.add(it.name.toLowerCase(Locale.ROOT));
      }
    }
    return names.size();
  }

  @Override
  public String toString() {
    return "walsender %d (%s)".formatted(pid, state);
  }
}
