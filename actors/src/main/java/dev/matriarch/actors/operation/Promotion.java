package dev.matriarch.actors.operation;

import dev.matriarch.config.settings.ScriptSettings;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Script;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.SettingLookup;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.Promote;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.file.TimelineFiles;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.sql.Archiver;
import dev.matriarch.postgres.sync.SyncSettingRollout;
import dev.matriarch.postgres.wal.UnarchivedWal;
import dev.matriarch.protocol.backup.Lineage;
import dev.matriarch.protocol.backup.UnarchivedWalRules;
import dev.matriarch.protocol.lifecycle.server.PromotionRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.sync.StandbyProvisions;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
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
   * @param backlog what the previous primary had not archived, if known
   * @param prepared a superuser connection, which this method closes
   */
  Promote.Result run(
      Decision.Promote order,
      NodeState node,
      Optional<ArchiveBacklog> backlog,
      Optional<Connection> prepared) {
    try {
      var connection = prepared.isPresent() ? prepared.get() : connect();
      try {
        var names = managedNames(node);
        if (names.isPresent()
            && host.resources().syncSetting().prepareStandby(names.get(), connection)
                instanceof SyncSettingRollout.Result.NotYet(var because)) {
          return new Promote.Result.NotPromoted(
              "could not enable synchronous replication: " + because);
        }
        if (host.preparePromotion(node.dynamic()) instanceof Outcome.Failed(var reason)) {
          return new Promote.Result.NotPromoted(reason);
        }
        return prepare(order, node, backlog, Archiver.settings(connection))
            .run(connection, order.from(), order.timeline(), host.settings().pgCtlTimeout());
      } finally {
        PgConnection.closeLater(connection);
      }
    } catch (SQLException e) {
      return Promote.acceptsNoConnections(e) && node.postgres().standby().isEmpty()
          ? withoutSession(order, node, backlog)
          : new Promote.Result.NotPromoted("could not connect to PostgreSQL: " + e.getMessage());
    }
  }

  private Promote.Result withoutSession(
      Decision.Promote order, NodeState node, Optional<ArchiveBacklog> backlog) {
    var setting = host.resources().syncSetting();
    var missing = managedNames(node).filter(it -> !setting.isOnly(it));
    if (missing.isPresent()) {
      // A reload cannot be verified without a session.
      var _ = host.stop(false);
      return new Promote.Result.NotPromoted(
          setting.beforeStart(missing.get()) instanceof Outcome.Failed(var reason)
              ? reason
              : "PostgreSQL accepts no connections, and is restarted to set"
                  + " synchronous_standby_names");
    }
    var control = ControlFile.read(host.dataDir());
    if (control.isEmpty()) {
      return new Promote.Result.NotPromoted("could not read the control file");
    }
    if (host.preparePromotion(node.dynamic()) instanceof Outcome.Failed(var reason)) {
      return new Promote.Result.NotPromoted(reason);
    }
    var mode =
        new SettingLookup(tools().binaries(), tools().user(), conf(), "archive_mode").inForce();
    return prepare(
            order,
            node,
            backlog,
            new Archiver.Settings(mode.strip().equals("on"), control.get().walSegmentBytes()))
        .runWithoutSession(
            host.local(), order.from(), order.timeline(), host.settings().pgCtlTimeout());
  }

  /** The synchronous standbys, in effect from the first commit; empty if the operator sets them. */
  private Optional<StandbyNames> managedNames(NodeState node) {
    return Optional.of(StandbyProvisions.standbyNames(node))
        .filter(it -> it.count() > 0 || host.resources().syncSetting().isManaged());
  }

  private Promote prepare(
      Decision.Promote order,
      NodeState node,
      Optional<ArchiveBacklog> backlog,
      Archiver.Settings archiver) {
    if (archiver.isOn()) {
      takeOverArchiving(backlog, order.from(), archiver.segmentBytes());
    }
    note(order.timeline(), node.record().filter(ClusterRecord::reservesTimelines).isPresent());
    return new Promote(
        host.resources().numbers(),
        StandbyProvisions.slots(node),
        PromotionRules.requiredWal(node).map(it -> new Promote.Required(it, conf())));
  }

  private PgConf conf() {
    return host.fencePlace(tools()).conf();
  }

  private Tools tools() {
    return host.resources().tools().found().orElseThrow(); // they have started the server
  }

  /** Before the promotion, whose checkpoint removes the segments that count as archived. */
  private void takeOverArchiving(
      Optional<ArchiveBacklog> backlog, int timeline, long segmentBytes) {
    var queue = new ArchiveQueue(host.dataDir());
    try {
      queue.takeOver(backlog, timeline, segmentBytes);
      var first =
          backlog.isPresent()
              ? backlog.map(ArchiveBacklog::firstSegment)
              : host.backlogStart().read();
      if (first.isPresent() && queue.beginsAfter(first.get())) {
        var history = TimelineFiles.history(host.dataDir(), timeline).orElse(TimelineHistory.EMPTY);
        host.archiveGap()
            .recordMissing(
                UnarchivedWalRules.missing(
                    first.get(),
                    UnarchivedWal.names(host.dataDir().resolve("pg_wal")),
                    Lineage.ofWal(timeline, history, segmentBytes)));
      }
      host.backlogStart().clear();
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
      BackgroundTask.start("promotion-note", this::syncNote);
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
