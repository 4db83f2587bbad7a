package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.status.server.Rebuilding;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Optional;

/**
 * The operation in progress.
 *
 * @param epoch counts changes of the server; an observation of an earlier epoch is out of date
 * @param becomingPrimaryOn the timeline on which an operation makes a primary, from before it
 *     begins until its result has been observed
 * @param stoppedByAgent whether PostgreSQL is down because this agent stopped it
 * @param stopBegan when the stop began, if the last operation was a stop
 */
@RecordBuilder
public record Work(
    long epoch,
    Optional<Operation> busy,
    boolean canceled,
    Optional<Integer> becomingPrimaryOn,
    boolean stoppedByAgent,
    Optional<Duration> stopBegan,
    Optional<Rebuilding> rebuilding)
    implements WorkBuilder.With {
  public static final Work NONE =
      new Work(
          0, Optional.empty(), false, Optional.empty(), false, Optional.empty(), Optional.empty());

  public boolean isIdle() {
    return busy.isEmpty();
  }

  public boolean is(Operation operation) {
    return busy.isPresent() && busy.get() == operation;
  }

  public boolean rebuildsData() {
    return busy.filter(Operation::rebuildsData).isPresent();
  }

  public Work begun(Decision decision, Optional<Rebuilding> copy, Duration now) {
    var stops = decision instanceof Decision.Stop;
    var began = Optional.of(stopBegan.orElse(now)).filter(_ -> stops);
    return new Work(
        epoch + 1,
        decision.operation(),
        false,
        decision.becomesPrimaryOn(),
        stoppedByAgent || stops,
        began,
        copy);
  }

  public Work cancel() {
    return withCanceled(true);
  }

  /** In a pause, PostgreSQL then stays down as if an operator had stopped it. */
  public Work withoutRestart() {
    return withStoppedByAgent(false);
  }

  public Work ended() {
    return new Work(
        epoch + 1,
        Optional.empty(),
        false,
        becomingPrimaryOn,
        stoppedByAgent,
        stopBegan,
        Optional.empty());
  }

  /** The postmaster has exited, which may justify canceling the operation again. */
  public Work nextEpoch() {
    return with().epoch(epoch + 1).canceled(false).build();
  }

  /** PostgreSQL was observed in a state that does not lead to a new primary by itself. */
  public Work settled(boolean runs) {
    return busy.isPresent()
        ? this
        : with()
            .becomingPrimaryOn(Optional.empty())
            .stoppedByAgent(stoppedByAgent && !runs)
            .build();
  }
}
