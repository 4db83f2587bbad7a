package dev.matriarch.actors.operation;

import dev.matriarch.config.settings.ScriptSettings;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Script;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.Promote;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.sql.Archiver;
import dev.matriarch.postgres.sync.SyncSettingRollout;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.ArchiveBacklog;
import dev.matriarch.protocol.sync.StandbyNames;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.SortedSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Promotes the local standby. */
record Promotion(PostgresHost host) {
  private static final Logger LOG = LoggerFactory.getLogger(Promotion.class);

  /**
   * Runs the pre_promote script. Taking longer than a lease counts as a refusal, because the
   * cluster has no primary meanwhile.
   *
   * @return why the promotion is refused
   */
  Optional<String> refusal(DynamicSettings dynamic) {
    return Script.of(host.agent(), dynamic, ScriptSettings::prePromote)
        .flatMap(script ->
            script
                .problem(dynamic.ttl())
                .map(it -> "pre_promote: %s %s".formatted(script.words().getFirst(), it)));
  }

  /**
   * Promotes the standby.
   *
   * @param names the synchronous standbys, in effect from the first commit
   * @param slots the replication slots to create
   * @param backlog what the previous primary had not archived, if known
   * @param defers whether the previous primary may still be archiving it
   * @param isRecorded whether the voter state file already has the new timeline
   * @param prepared a superuser connection, which this method closes
   */
  Promote.Result run(
      Decision.Promote order,
      StandbyNames names,
      SortedSet<String> slots,
      Optional<ArchiveBacklog> backlog,
      boolean defers,
      boolean isRecorded,
      Optional<Connection> prepared) {
    try {
      var connection = prepared.isPresent() ? prepared.get() : connect();
      try {
        if ((names.count() > 0 || host.resources().syncSetting().isManaged())
            && host.resources().syncSetting().prepareStandby(names, connection)
                instanceof SyncSettingRollout.Result.NotYet(var because)) {
          return new Promote.Result.NotPromoted(
              "could not enable synchronous replication: " + because);
        }
        var archiver = Archiver.settings(connection);
        if (archiver.isOn()) {
          takeOverArchiving(backlog, order.from(), archiver.segmentBytes(), defers);
        }
        note(order.timeline(), isRecorded);
        return new Promote(host.resources().numbers(), slots)
            .run(connection, order.from(), order.timeline(), host.settings().pgCtlTimeout());
      } finally {
        PgConnection.closeLater(connection);
      }
    } catch (SQLException e) {
      return new Promote.Result.NotPromoted("could not connect to PostgreSQL: " + e.getMessage());
    }
  }

  /** Before the promotion, whose checkpoint removes the segments that count as archived. */
  private void takeOverArchiving(
      Optional<ArchiveBacklog> backlog, int timeline, long segmentBytes, boolean defers) {
    try {
      new ArchiveQueue(host.dataDir())
          .takeOver(backlog, timeline, segmentBytes, defers)
          .map(
              "the previous primary had not archived %s, and this member had already removed it"
                  ::formatted)
          .ifPresent(host.archiveGap()::record);
    } catch (IOException | UncheckedIOException e) {
      host.archiveGap().record("could not queue the WAL of the previous primary: " + e);
    }
  }

  /**
   * Before the promotion. If the agent dies during it, nothing else may show that it was not
   * manual: with etcd, the history gets its entry only afterwards. Otherwise the note is a second
   * copy, and clients do not wait for its disk.
   */
  private void note(int timeline, boolean isRecorded) {
    if (host.promotionFile().write(timeline) instanceof Outcome.Failed(var reason)) {
      LOG.warn("{}", reason);
    } else if (isRecorded) {
      Thread.ofPlatform().name("promotion-note").daemon().start(this::syncNote);
    } else {
      syncNote();
    }
  }

  private void syncNote() {
    if (host.promotionFile().sync() instanceof Outcome.Failed(var reason)) {
      LOG.warn("{}", reason);
    }
  }

  private Connection connect() throws SQLException {
    return host.local().open(PgConnection.SHORT_JOB, PgConnection.LONG_STATEMENT_TIMEOUT);
  }
}
