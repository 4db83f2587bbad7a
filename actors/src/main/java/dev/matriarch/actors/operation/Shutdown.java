package dev.matriarch.actors.operation;

import dev.matriarch.config.settings.ScriptSettings;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Script;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.DrainingStop;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.sql.MemberSenders;
import dev.matriarch.protocol.lifecycle.request.WalSenderWait;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.request.AgentStop;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The blocking work of each {@link StopMode}. */
record Shutdown(PostgresHost host, NodeInbox inbox, NodeState node) {
  private static final Duration FAILING_STOP_TIMEOUT = Duration.ofSeconds(1);
  private static final Logger LOG = LoggerFactory.getLogger(Shutdown.class);

  OperationResult run(StopMode mode) {
    // A stop that is urgent does not wait for the operator's script.
    if (mode != StopMode.IMMEDIATE && mode != StopMode.FAILING) {
      Script.of(host.agent(), node.dynamic(), ScriptSettings::beforeStop)
          .ifPresent(this::beforeStop);
    }
    var outcome =
        switch (host.displaced().isPresent() ? StopMode.IMMEDIATE : mode) {
          case IMMEDIATE -> host.stop(true);
          case FAST -> host.stopFast(slots(), PgStop.DRAIN);
          case FAILING -> stopFailing();
          case DRAINING -> stopDraining(true, _ -> {});
          case HAND_OVER_ONCE_WRITTEN -> stopDraining(false, this::report);
          case HAND_OVER_ONCE_SENT -> stopDraining(true, this::report);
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
   * @param sent also {@code written}: see {@link DrainingStop}
   */
  private Outcome stopDraining(boolean sent, Consumer<ControlData> written) {
    var wait = WalSenderWait.of(node);
    Set<Integer> awaited;
    try {
      awaited = MemberSenders.of(wait.awaited(), host.local());
    } catch (SQLException e) {
      LOG.warn(
          "could not find the standbys' WAL senders, so all are waited for: {}", e.getMessage());
      return host.stopFast(slots(), wait.limit());
    }
    var senders = new DrainingStop.Senders(wait.limit(), slots(), wait.dispensable(), awaited);
    return new DrainingStop(host.dataDir(), senders, timeout(), this::state, sent, written).run();
  }

  /** The checkpoint and {@code before_stop} may have used up part of an agent's time to stop. */
  private Duration timeout() {
    var usual = host.settings().pgCtlTimeout();
    return node.stop()
        .since()
        .map(it -> it.plus(AgentStop.shutdownLimit(usual)).minus(HostClock.now()))
        .filter(left -> left.compareTo(usual) < 0)
        .orElse(usual);
  }

  private List<ReplicationSlot> slots() {
    return node.postgres().status().map(InstanceStatus::slots).orElse(List.of());
  }

  private Optional<ControlData.State> state() {
    return host.control() instanceof ControlData.Reading.Read(var control)
        ? Optional.of(control.state())
        : Optional.empty();
  }
}
