package dev.matriarch.actors.operation;

import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.ServerFiles;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.PgReload;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.HaView.FenceState;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resets {@code wal_init_zero} after a failover. A standby creates the first WAL segment of a new
 * timeline while commits wait for it, and by default fills it with zeros first. The setting is
 * turned off to save that time, but only for this segment, because each flush into it is then
 * slower.
 */
final class FirstWalFile {
  private static final Logger LOG = LoggerFactory.getLogger(FirstWalFile.class);

  /** The segment exists this long after the standby was pointed at the new leader. */
  private static final Duration MADE_BY = Duration.ofSeconds(10);

  /**
   * Soon, so that a primary notices a full disk before it writes WAL, but after the waiting
   * clients.
   */
  private static final Duration AFTER_PROMOTION = Duration.ofSeconds(1);

  private final PostgresHost host;

  /** Due after startup too, because the previous agent may have been killed before the reset. */
  private Optional<Duration> due =
      Optional.of(Duration.ofNanos(HostClock.bootNanos()).plus(MADE_BY));

  FirstWalFile(PostgresHost host) {
    this.host = host;
  }

  /** Whether a standby that follows {@code leader} is about to switch to a new timeline. */
  static boolean isToCome(NodeState node, NodeId leader) {
    return !node.leader().equals(Optional.of(leader))
        || node.postgres().standby().filter(it -> it.timeline() < node.timeline()).isPresent();
  }

  /**
   * Called after each decision. The server is not reloaded while it is fenced or an operation runs.
   */
  void look(NodeState node, Duration now) {
    if (node.work().is(Operation.FOLLOW)) {
      due = Optional.of(now.plus(MADE_BY));
    } else if (node.work().is(Operation.PROMOTE)) {
      due = due.map(_ -> now.plus(AFTER_PROMOTION));
    } else if (node.work().isIdle()
        && due.filter(it -> now.compareTo(it) >= 0).isPresent()
        && node.fenceState() == FenceState.OPEN
        && node.orders().fenceFor().isEmpty()) {
      due = Optional.empty();
      if (!isConfigured(node.dynamic())) {
        BackgroundTask.start("settle-wal-files", this::settle);
      }
    }
  }

  private boolean isConfigured(DynamicSettings dynamic) {
    return EffectiveParameters.of(dynamic, host.settings(), host.agent().scope())
        .containsKey(ServerFiles.WAL_INIT_ZERO);
  }

  private void settle() {
    var settled =
        host.withTools(tools ->
            switch (new PgConf(ConfLocation.of(host.settings()), tools.binaries().version())
                .unset(ServerFiles.WAL_INIT_ZERO)) {
              case PgConf.Result.NotWritten(var reason) -> new Outcome.Failed(reason);
              case PgConf.Result.Written(var changed) ->
                  changed ? new PgReload(host.dataDir()).run() : new Outcome.Done("unchanged");
            });
    if (settled instanceof Outcome.Failed(var reason)) {
      LOG.debug("could not reset {}: {}", ServerFiles.WAL_INIT_ZERO, reason);
    }
  }
}
