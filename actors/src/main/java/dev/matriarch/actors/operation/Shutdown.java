package dev.matriarch.actors.operation;

import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.Script;
import dev.matriarch.actors.postgres.os.NodeInbox;
import dev.matriarch.actors.postgres.process.ControlData;
import dev.matriarch.actors.postgres.process.RunningPostmaster;
import dev.matriarch.config.settings.ScriptSettings;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The blocking work of each {@link StopMode}. */
record Shutdown(PostgresHost host, NodeInbox inbox) {
  private static final Logger LOG = LoggerFactory.getLogger(Shutdown.class);

  /** How long standbys may take to receive the last WAL, which holds no acknowledged commit. */
  private static final Duration DRAIN_SYNCHRONOUS = Duration.ofSeconds(1);

  private static final Duration DRAIN_ASYNCHRONOUS = Duration.ofSeconds(5);

  OperationResult run(
      StopMode mode,
      DynamicSettings dynamic,
      boolean synchronous,
      Set<Integer> dispensableSenders) {
    // A stop that is urgent does not wait for the operator's script.
    if (mode != StopMode.IMMEDIATE && mode != StopMode.FAILING) {
      Script.of(host.agent(), dynamic, ScriptSettings::beforeStop).ifPresent(this::beforeStop);
    }
    var drain = synchronous ? DRAIN_SYNCHRONOUS : DRAIN_ASYNCHRONOUS;
    var outcome =
        switch (mode) {
          case IMMEDIATE -> host.stop(true);
          case FAST -> host.stop(false);
          case FAILING -> host.stopSick();
          case DRAINING -> host.stopDraining(drain, dispensableSenders, true, _ -> {});
          case HAND_OVER_ONCE_WRITTEN ->
              host.stopDraining(drain, dispensableSenders, false, this::report);
          case HAND_OVER_ONCE_SENT ->
              host.stopDraining(drain, dispensableSenders, true, this::report);
        };
    var held = outcome instanceof Outcome.Done && RunningPostmaster.isHeld(host.dataDir());
    if (mode == StopMode.FAST && outcome instanceof Outcome.Done && !held) {
      changeSlotFiles();
    }
    return new OperationResult(
        Operation.STOP,
        outcome,
        held ? new OperationResult.Learned.Held() : new OperationResult.Learned.Nothing());
  }

  private void report(ControlData control) {
    inbox.send(now -> new NodeInput.ShutDown(now, control.systemIdentifier(), control.newest()));
  }

  private void beforeStop(Script script) {
    var name = script.words().getFirst();
    script
        .problem(host.settings().pgCtlTimeout())
        .ifPresentOrElse(
            it -> LOG.warn("before_stop: {} {}; stopping PostgreSQL anyway", name, it),
            () -> LOG.info("before_stop: {} completed", name));
  }

  private void changeSlotFiles() {
    try {
      host.resources().slotFiles().apply();
    } catch (IOException e) {
      LOG.warn("could not update the copies of the logical replication slots: {}", e.toString());
    }
  }
}
