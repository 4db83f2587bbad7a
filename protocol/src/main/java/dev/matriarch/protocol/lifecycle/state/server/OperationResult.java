package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.timeline.Rejoin;
import dev.matriarch.protocol.timeline.WalGap;
import java.util.Optional;

/** How an operation ended, and what is known now that was not known before. */
public record OperationResult(Operation operation, Outcome outcome, Learned learned) {

  /** The leader and term that the local WAL was compared against. */
  public record Against(NodeId leader, long term) {}

  /** What an operation found out. */
  public sealed interface Learned {
    record Nothing() implements Learned {}

    /**
     * The leader has removed WAL that the standby needs, but there is a {@code restore_command}.
     *
     * @param isImplied the command is the agent's own, for the backup repository
     */
    record NeedsArchive(WalGap gap, Against against, boolean isImplied) implements Learned {}

    /** The data is a restored backup. If it cannot catch up, a clone still can. */
    record Restored() implements Learned {}

    /**
     * How the data directory can follow a leader.
     *
     * @param obstacle why the data cannot follow as they are, for operators; empty if it can
     */
    record WalCompared(Rejoin rejoin, Against against, Optional<String> obstacle)
        implements Learned {}

    /** The standby can follow after a repair of its WAL, which has removed its upstream. */
    record Repaired(WalCompared compared) implements Learned {}

    /** WAL may arrive. */
    record Open() implements Learned {}

    /** No WAL can arrive, and the end of the local WAL is not known yet. */
    record Closed() implements Learned {}

    /**
     * The end of the WAL of a fenced standby.
     *
     * @param atRecordBoundary whether no partial record follows that position
     * @param covers see {@link KnownData.Measured}
     */
    record Measured(Position position, boolean atRecordBoundary, Optional<Position> covers)
        implements Learned {
      public Measured(Position position, boolean atRecordBoundary) {
        this(position, atRecordBoundary, Optional.empty());
      }
    }

    /** PostgreSQL was killed, but its processes are stuck in the kernel. */
    record StuckInKernel() implements Learned {}

    /** The host did not let PostgreSQL run, so the failure says nothing about the data. */
    record NotAttempted() implements Learned {}

    /** This node must not become the primary: {@code pre_promote} has failed, or WAL is missing. */
    record Refused(String why) implements Learned {}

    /** The ID that is in the data directory now. */
    record DataIdAssigned(long incarnation) implements Learned {}
  }

  public static OperationResult of(Operation operation, Outcome outcome) {
    return new OperationResult(operation, outcome, new Learned.Nothing());
  }

  public static Outcome addressUnknown(NodeId leader) {
    return new Outcome.Failed("%s has not reported its PostgreSQL address".formatted(leader));
  }

  /** An operation that throws must still report a result. */
  public static OperationResult broken(Operation operation, Throwable failure) {
    return of(operation, new Outcome.Failed("unexpected error: " + failure));
  }
}
