package dev.matriarch.actors.operation;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.process.PgReload;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.HaView.FenceState;
import dev.matriarch.protocol.postgres.LoadedFiles;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * Resets {@code wal_init_zero} after a failover. A standby creates the first WAL segment of a new
 * timeline while commits wait for it, and by default fills it with zeros first. The setting is
 * turned off to save that time, but only for this segment, because each flush into it is then
 * slower.
 */
final class FirstWalFile {

  /**
   * Soon, so that a primary notices a full disk before it writes WAL, but after the waiting
   * clients.
   */
  private static final Duration RESET_AFTER = Duration.ofSeconds(1);

  private static final Duration REPEAT_EVERY = Duration.ofSeconds(15);

  private final PostgresHost host;
  private final RepeatedCheck reset;

  FirstWalFile(PostgresHost host, Problems problems) {
    this.host = host;
    reset = new RepeatedCheck("reset " + PgConf.WAL_INIT_ZERO, REPEAT_EVERY, problems);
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
    if (node.postgres().loaded().filter(LoadedFiles::skipsZeroFill).isPresent()
        && isMade(node)
        && node.work().isIdle()
        && node.fenceState() == FenceState.OPEN
        && node.orders().fenceFor().isEmpty()) {
      reset.run(now, this::reset);
    } else {
      reset.suspend(now.plus(RESET_AFTER));
    }
  }

  /** Before a switchover, standbys follow a successor that has not begun its timeline yet. */
  private static boolean isMade(NodeState node) {
    return node.postgres().primary().isPresent()
        || (!node.isSwitchingOver()
            && node.postgres()
                .standby()
                .filter(it -> it.timeline() >= node.timeline())
                .isPresent());
  }

  private void reset() throws IOException {
    var outcome =
        host.withTools(tools ->
            new PgConf(ConfLocation.of(host.settings()), tools.binaries().version()).resetZeroFill()
                    instanceof PgConf.Result.NotWritten(var reason)
                ? new Outcome.Failed(reason)
                : new PgReload(host.dataDir()).run());
    if (outcome instanceof Outcome.Failed(var reason)) {
      throw new IOException(reason);
    }
  }
}
