package dev.matriarch.actors.operation;

import dev.matriarch.config.dynamic.Spool;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.process.WalTransfers;
import dev.matriarch.protocol.backup.DeltaRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Outcome;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tries a {@link DeltaRestore} before a clone, where that is allowed. */
final class InPlaceRebuild {
  private static final Logger LOG = LoggerFactory.getLogger(InPlaceRebuild.class);

  private final Rebuild rebuild;
  private final Supplier<Optional<NodeId>> leads;
  private final BooleanSupplier mayFollow;
  private final Consumer<Guardian> watching;
  private volatile boolean wasInVain;

  InPlaceRebuild(
      Rebuild rebuild,
      Supplier<Optional<NodeId>> leads,
      BooleanSupplier mayFollow,
      Consumer<Guardian> watching) {
    this.rebuild = rebuild;
    this.leads = leads;
    this.mayFollow = mayFollow;
    this.watching = watching;
  }

  /** Called after each decision. */
  void look(NodeState node) {
    if (rebuild.host().resources().feed().get().isEmpty()
        && node.postgres().standby().filter(InstanceStatus.Standby::isStreaming).isPresent()) {
      wasInVain = false;
    }
  }

  /** Blocks. Empty if the member has to be cloned. */
  Optional<OperationResult> attempt(Decision.Clone clone, NodeState node) {
    var host = rebuild.host();
    host.resources().feed().set(Optional.empty());
    new WalTransfers(host.dataDir()).end(Spool.values());
    var settings = node.dynamic().backup().filter(_ -> !node.followsSource());
    var upstream = Upstream.of(node, clone.leader());
    if (settings.isEmpty() || upstream.isEmpty()) {
      return Optional.empty();
    }
    var leader = upstream.get();
    var delta = new DeltaRestore(host, node, leader);
    if (!DeltaRules.overwrites(clone, settings.get(), delta.data(), wasInVain)) {
      return Optional.empty();
    }
    var watch = rebuild.watch("delta restore to follow", leader, leader, leads, delta::hang);
    var restored = host.withToolsForClone(tools -> watch.during(() -> delta.run(tools, watch)));
    if (restored instanceof Outcome.Failed(var reason)) {
      if (Thread.currentThread().isInterrupted()
          || (watch.ended().isPresent() && delta.hang().isEmpty())) {
        return Optional.of(OperationResult.of(Operation.CLONE, restored));
      }
      LOG.warn("could not restore the backup in place, so the member is cloned: {}", reason);
      return Optional.empty();
    }
    var started =
        host.withToolsForClone(
            tools -> rebuild.rebuilt(tools, node.dynamic(), leader, leads, mayFollow, watching));
    wasInVain = !Thread.currentThread().isInterrupted();
    return Optional.of(
        new OperationResult(Operation.CLONE, started, new OperationResult.Learned.Restored()));
  }
}
