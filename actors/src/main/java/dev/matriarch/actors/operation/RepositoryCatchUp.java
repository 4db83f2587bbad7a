package dev.matriarch.actors.operation;

import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.dynamic.Spool;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.RepositoryFeed;
import dev.matriarch.postgres.conf.SettingLookup;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.process.WalTransfers;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.PendingParameter;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.timeline.ArchivedRange;
import dev.matriarch.protocol.timeline.WalGap;
import java.sql.SQLException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a standby the backup repository for as long as it needs WAL that the leader has removed.
 * The ordinary operations write the {@link RepositoryFeed} into the configuration, so fences hold.
 */
final class RepositoryCatchUp {
  private static final Logger LOG = LoggerFactory.getLogger(RepositoryCatchUp.class);

  private final PostgresHost host;
  private final NodeInbox inbox;
  private boolean wasRunning;

  RepositoryCatchUp(PostgresHost host, NodeInbox inbox) {
    this.host = host;
    this.inbox = inbox;
  }

  /** Blocks. Returns false without backups, or if the operator has a {@code restore_command}. */
  static boolean open(PostgresHost host, NodeState node, Upstream leader, WalGap gap)
      throws SQLException {
    var backup = node.dynamic().backup().filter(_ -> !node.followsSource());
    if (backup.isEmpty() || hasOwnCommand(host, node.dynamic())) {
      return false;
    }
    var feed = LeaderHistory.read(host, node, leader).feed(backup.get().stanza(), gap.from());
    if (!feed.equals(host.resources().feed().get())) {
      feed.ifPresent(it ->
          LOG.info(
              "catching up from the backup repository, to {}",
              it.range().ends().lastEntry().getValue()));
    }
    host.resources().feed().set(feed);
    return true;
  }

  private static boolean hasOwnCommand(PostgresHost host, DynamicSettings dynamic) {
    if (!(host.resources().tools().find()
        instanceof PostgresInstallation.Search.Found(var tools))) {
      return false;
    }
    var conf = new PgConf(ConfLocation.of(host.settings()), tools.binaries().version());
    return new SettingLookup(tools.binaries(), tools.user(), conf, PgConf.RESTORE_COMMAND)
        .with(EffectiveParameters.of(dynamic, host.settings(), host.agent().scope()))
        .filter(it -> !it.isBlank())
        .isPresent();
  }

  /** Called after each decision. */
  void look(NodeState node) {
    // There is no observation just after an operation.
    var isRunning =
        node.postgres().observed().map(it -> it.postmaster().isPresent()).orElse(wasRunning);
    if (wasRunning && !isRunning && node.dynamic().backup().isPresent()) {
      end(Spool.values());
    }
    wasRunning = isRunning;
    var feed = host.resources().feed();
    if (!node.work().isIdle()) {
      return;
    }
    if (feed.get().filter(it -> isOver(it.range(), node)).isPresent()) {
      LOG.info("no longer reading WAL from the backup repository");
      feed.set(Optional.empty());
      inbox.send(NodeInput.Changed::new);
      end(Spool.GET);
    }
    if (needsRestart(node)) {
      inbox.send(at -> new NodeInput.RestartNeeded(at, "restore_command has changed"));
    }
  }

  private static boolean isOver(ArchivedRange range, NodeState node) {
    return range.timeline() != node.timeline()
        || node.postgres()
            .standby()
            .flatMap(InstanceStatus.Standby::replayed)
            .filter(range::isReplayedAt)
            .isPresent();
  }

  /** PostgreSQL 13 reads {@code restore_command} only at startup. */
  private static boolean needsRestart(NodeState node) {
    return node.postgres().status().stream()
            .flatMap(it -> it.pendingRestart().stream())
            .anyMatch(it -> concernsFeed(it, node))
        && node.cures().needed().isEmpty()
        && node.fenceState() == HaView.FenceState.OPEN
        && node.lease() instanceof LeaseView.Theirs
        && node.tasks().asked().isEmpty()
        && !node.isLeftToOperator();
  }

  /** A standby that does not stream yet may still need the command that an earlier agent set. */
  private static boolean concernsFeed(PendingParameter it, NodeState node) {
    var streams = node.postgres().standby().filter(InstanceStatus.Standby::isStreaming).isPresent();
    return RepositoryFeed.isCommand(it.newValue())
        || (streams && RepositoryFeed.isCommand(it.oldValue()));
  }

  private void end(Spool... spools) {
    BackgroundTask.start("end-transfers", () -> new WalTransfers(host.dataDir()).end(spools));
  }
}
