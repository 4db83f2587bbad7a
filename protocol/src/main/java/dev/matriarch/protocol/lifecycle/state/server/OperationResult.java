package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.timeline.Rejoin;
import java.util.Optional;

/** How an operation ended, and what is known now that was not known before. */
public record OperationResult(Operation operation, Outcome outcome, Learned learned) {

  /** One leadership. */
  public record Against(NodeId leader, long term) {}

  /** What an operation found out. */
  public sealed interface Learned {
    record Nothing() implements Learned {}

    /**
     * How to get back behind a leader.
     *
     * @param obstacle why the data cannot follow as they are, for people; empty: they can
     */
    record Judged(Rejoin rejoin, Against against, Optional<String> obstacle) implements Learned {}

    /** WAL may come in. */
    record Open() implements Learned {}

    /** Nothing comes in any more; how much is there is not known yet. */
    record Closed() implements Learned {}

    /**
     * All the WAL that a standby has from which all sources were taken.
     *
     * @param whole whether not even a part of another record is there behind it
     */
    record Measured(Position position, boolean whole) implements Learned {}

    /** What is left of PostgreSQL was killed, and is held by the kernel. */
    record Held() implements Learned {}

    /** The operator's program does not want this node to be promoted; {@code why} is for people. */
    record Refused(String why) implements Learned {}

    /** The number of the incarnation that is in the directory now. */
    record Numbered(long incarnation) implements Learned {}
  }

  public static OperationResult of(Operation operation, Outcome outcome) {
    return new OperationResult(operation, outcome, new Learned.Nothing());
  }

  public static Outcome unheard(NodeId leader) {
    return new Outcome.Failed("%s has not reported its PostgreSQL address".formatted(leader));
  }

  /** A bug in an operation must not lose the supervisor its answer. */
  public static OperationResult broken(Operation operation, Throwable failure) {
    return of(operation, new Outcome.Failed("unexpected error: " + failure));
  }
}
