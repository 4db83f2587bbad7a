package dev.matriarch.actors.operation;

import dev.matriarch.config.settings.ScriptSettings;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Script;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.DrainingStop;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The blocking work of each {@link StopMode}. */
record Shutdown(PostgresHost host, NodeInbox inbox, List<ReplicationSlot> slots) {
  private static final Duration FAILING_STOP_TIMEOUT = Duration.ofSeconds(1);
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
          case FAST -> host.stopFast(slots, PgStop.DRAIN);
          case FAILING -> stopFailing();
          case DRAINING -> stopDraining(drain, dispensableSenders, true, _ -> {});
          case HAND_OVER_ONCE_WRITTEN ->
              stopDraining(drain, dispensableSenders, false, this::report);
          case HAND_OVER_ONCE_SENT -> stopDraining(drain, dispensableSenders, true, this::report);
        };
    var held = outcome instanceof Outcome.Done && RunningPostmaster.isStuckInKernel(host.dataDir());
    if (mode == StopMode.FAST && outcome instanceof Outcome.Done && !held) {
      changeSlotFiles();
    }
    return new OperationResult(
        Operation.STOP,
        outcome,
        held ? new OperationResult.Learned.StuckInKernel() : new OperationResult.Learned.Nothing());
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

  /** Stops a server that cannot commit: a fast shutdown if that is quick, else an immediate one. */
  private Outcome stopFailing() {
    var fast = new PgStop(host.dataDir(), PgStop.Mode.FAST, FAILING_STOP_TIMEOUT).run();
    return fast instanceof Outcome.Done ? fast : host.stop(true);
  }

  /**
   * A fast stop that does not wait for ever for standbys and logical subscribers.
   *
   * @param drain how long they may take, before the shutdown checkpoint and after it
   * @param dispensable also {@code sent} and {@code written}: see {@link DrainingStop}
   */
  private Outcome stopDraining(
      Duration drain, Set<Integer> dispensable, boolean sent, Consumer<ControlData> written) {
    var timeout = host.settings().pgCtlTimeout();
    return new DrainingStop(
            host.dataDir(), drain, timeout, this::state, slots, dispensable, sent, written)
        .run();
  }

  private Optional<ControlData.State> state() {
    return host.control() instanceof ControlData.Reading.Read(var control)
        ? Optional.of(control.state())
        : Optional.empty();
  }
}
