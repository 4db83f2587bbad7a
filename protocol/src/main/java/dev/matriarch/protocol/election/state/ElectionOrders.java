package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import java.util.Optional;

/**
 * What the election needs done to the local PostgreSQL. It is a wish that stands until {@link
 * LocalPostgres} says that it is fulfilled, so it survives a restart of either side.
 *
 * @param fenceFor no WAL may be received, and none be written as primary, since this ballot is, or
 *     shall be, promised; nothing is followed before the wish is gone
 * @param fetch WAL that a candidate lacks, from a node that has it and cannot lead
 * @param incarnation the number to be kept in the data directory from now on, which has another
 * @param guardFor a change with this number ends a pause: the guardian is to have the deadline of
 *     the lease again before it is proposed, and keep it
 * @param awaitsTimeline no heartbeat has reported the timeline of the record yet, so the leader may
 *     still serve part of a WAL record that its promotion discards
 */
public record ElectionOrders(
    Optional<Ballot> fenceFor,
    Optional<Fetch> fetch,
    Optional<Long> incarnation,
    Optional<Long> guardFor,
    boolean awaitsTimeline) {
  /** Nothing is asked for. */
  public static final ElectionOrders NONE =
      new ElectionOrders(Optional.empty(), Optional.empty(), Optional.empty());

  /** Outside of a pause. */
  public ElectionOrders(
      Optional<Ballot> fenceFor, Optional<Fetch> fetch, Optional<Long> incarnation) {
    this(fenceFor, fetch, incarnation, Optional.empty());
  }

  public ElectionOrders(
      Optional<Ballot> fenceFor,
      Optional<Fetch> fetch,
      Optional<Long> incarnation,
      Optional<Long> guardFor) {
    this(fenceFor, fetch, incarnation, guardFor, false);
  }

  /**
   * What is to be done with data that have the number {@code found}. A new one that was wanted for
   * others is out of date: taken all the same, it would be taken for yet another life of the data.
   *
   * @param told the number that the election has heard of last
   */
  public ElectionOrders forData(Optional<Long> found, Optional<Long> told) {
    return found.equals(told) || incarnation.isEmpty()
        ? this
        : new ElectionOrders(fenceFor, fetch, Optional.empty(), guardFor, awaitsTimeline);
  }

  public ElectionOrders withoutFence() {
    return new ElectionOrders(Optional.empty(), fetch, incarnation, guardFor, awaitsTimeline);
  }

  /** Stream from {@code from} until {@code upTo} is held, and be fenced again. */
  public record Fetch(NodeId from, Position upTo) {}
}
