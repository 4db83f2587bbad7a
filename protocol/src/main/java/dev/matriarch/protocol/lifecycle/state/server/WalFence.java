package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import java.util.Optional;

/**
 * Whether this agent has cut PostgreSQL off from all WAL. A restarted agent assumes that it has
 * not.
 *
 * <p>For example, a clone is running when an election asks for a fence. The clone has not connected
 * to the old leader yet, so it is told to start without an upstream, and the member can promise at
 * once. A clone that may already follow is stopped instead.
 *
 * @param least the position that the last fence measured, as long as the same standby runs
 * @param atRecordBoundary whether no partial record follows that position. Only then may standbys
 *     stream from here during the promotion: they would otherwise report WAL that the new timeline
 *     lacks
 * @param upstream the member that PostgreSQL was last told to stream from, if known
 */
public record WalFence(
    boolean isClosed,
    Optional<Position> least,
    boolean atRecordBoundary,
    Optional<NodeId> upstream,
    Gate gate) {
  public static final WalFence OPEN =
      new WalFence(false, Optional.empty(), false, Optional.empty(), Gate.PASSED);

  /** Whether a clone or rewind in progress may end by following its source. */
  public enum Gate {
    UNDECIDED,
    PASSED,
    CLOSED
  }

  /**
   * The standby's position. Without a WAL receiver the server shows the timeline of its control
   * file, which may be one behind, and a position that went back would count as different data.
   */
  public Position position(Position shown) {
    return least.filter(it -> it.compareTo(shown) > 0).orElse(shown);
  }

  public WalFence begun(Decision decision) {

    var none = Optional.<Position>empty();
    return switch (decision) {
      case Decision.Follow(var source, _, _) ->
          new WalFence(false, least, false, Optional.of(source), gate);
      case Decision.Promote _ -> new WalFence(false, none, atRecordBoundary, upstream, gate);
      case Decision.Initialise _, Decision.StartPrimary _, Decision.RecoverCrash _ ->
          new WalFence(false, none, false, upstream, gate);
      case Decision.Clone(var source, _, _, _) ->
          new WalFence(false, none, false, Optional.of(source), Gate.UNDECIDED);
      case Decision.Rewind(var source, _) ->
          new WalFence(false, none, false, Optional.of(source), Gate.UNDECIDED);
      case Decision.CloneFromBackup _ -> new WalFence(false, none, false, upstream, Gate.UNDECIDED);
      case Decision.StartStandby(var source, _) ->
          new WalFence(source.isEmpty(), none, false, source, gate);
      case Decision.Restore _,
          Decision.Stop _,
          Decision.CompareWal _,
          Decision.Fence _,
          Decision.Fetch _,
          Decision.AssignDataId _,
          Decision.Configure _,
          Decision.Stay _,
          Decision.Identify _,
          Decision.ReleaseLease _,
          Decision.Resign _ ->
          this;
    };
  }

  /** Keeps the operation in progress from following, unless it has passed the gate. */
  public WalFence closeGate() {
    return gate == Gate.PASSED ? this : closed().with(Gate.CLOSED);
  }

  public WalFence with(Gate next) {
    return new WalFence(isClosed, least, atRecordBoundary, upstream, next);
  }

  /** No WAL can arrive. */
  public WalFence closed() {
    return new WalFence(true, least, atRecordBoundary, Optional.empty(), gate);
  }

  public WalFence measured(Position end, boolean isWhole) {
    return new WalFence(true, Optional.of(end), isWhole, Optional.empty(), gate);
  }

  public WalFence unmeasured() {
    return new WalFence(isClosed, Optional.empty(), false, upstream, gate);
  }

  public WalFence withUnknownUpstream() {
    return new WalFence(isClosed, least, atRecordBoundary, Optional.empty(), gate);
  }

  public WalFence opened() {
    return new WalFence(false, least, false, upstream, gate);
  }
}
