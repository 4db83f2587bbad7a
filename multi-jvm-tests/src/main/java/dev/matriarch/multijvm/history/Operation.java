package dev.matriarch.multijvm.history;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.matriarch.testkit.ClientAttempt;
import java.util.Optional;

/**
 * One client request and its outcome. A client has at most one in flight.
 *
 * @param node the name of the node that received it
 * @param invoked {@link System#nanoTime} before it was sent
 * @param completed the time after the response arrived, or when the client gave up
 */
public record Operation(
    String client, Kind kind, String node, long invoked, long completed, Outcome outcome)
    implements ClientAttempt {
  /** The result, if the operation succeeded. */
  public Optional<Value> value() {
    return outcome instanceof Outcome.Ok(var value) ? Optional.of(value) : Optional.empty();
  }

  /** Only an operation with a {@link #value} has one. */
  @Override
  public int timeline() {
    return value().orElseThrow().timeline();
  }

  /** Whether the operation wrote something and its commit was acknowledged. */
  @JsonIgnore
  public boolean isAcknowledgedWrite() {
    return outcome instanceof Outcome.Ok(var value)
        && switch (kind) {
          case Kind.Insert _ -> value instanceof Value.Stored;
          case Kind.Increment _,
              Kind.RegisterWrite _,
              Kind.RegisterCas _,
              Kind.Transfer _,
              Kind.ListAppend _ ->
              true;
          case Kind.RegisterRead(var _, var confirmed) -> confirmed;
          case Kind.Balances _, Kind.ReplicaRead _ -> false;
        };
  }
}
