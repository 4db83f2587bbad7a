package dev.matriarch.actors.operation;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.wal.WalFiles;
import dev.matriarch.protocol.lifecycle.server.PromotionRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.lifecycle.sync.StandbyProvisions;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.timeline.TimelineOwnership;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Starts the leader's stopped primary, unless its data has been replaced or has lost WAL.
 *
 * @param deadlineMs the end of the lease, read just before the start
 */
record PrimaryStart(PostgresHost host, LongSupplier deadlineMs, Consumer<Guardian> watching) {
  OperationResult run(int timeline, NodeState node) {
    if (ControlFile.read(host.dataDir())
        .filter(it ->
            !TimelineOwnership.mayStart(
                timeline, it.systemIdentifier(), it.newest().timeline(), node.record()))
        .isPresent()) {
      return OperationResult.of(
          Operation.START_PRIMARY, new Outcome.Failed("the data directory has been replaced"));
    }
    var lost = PromotionRules.requiredWal(node).filter(new WalFiles(host.dataDir())::endsBefore);
    if (lost.isPresent()) {
      var unnumbered = host.incarnationFile().write(PromotionRules.idAfterLoss(node));
      return unnumbered instanceof Outcome.Failed
          ? OperationResult.of(Operation.START_PRIMARY, unnumbered)
          : new OperationResult(
              Operation.START_PRIMARY,
              new Outcome.Failed(
                  "the WAL no longer reaches %s; the data directory may be an older copy"
                      .formatted(lost.get())),
              new Learned.Refused(PromotionRules.LOST_WAL));
    }
    var names =
        host.resources()
            .syncSetting()
            .forConfiguration()
            .map(StandbyProvisions.atRestart(node))
            .orElse(StandbyProvisions.standbyNames(node));
    return OperationResult.of(
        Operation.START_PRIMARY, host.startPrimary(node.dynamic(), names, deadlineMs, watching));
  }
}
