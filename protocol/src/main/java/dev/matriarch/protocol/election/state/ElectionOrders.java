package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import java.util.Optional;

/**
 * What the election requires of the local PostgreSQL. Orders describe a desired state and are
 * derived again at every step, so they survive a restart of either side. {@link LocalPostgres}
 * reports what has been done.
 *
 * @param fenceFor the ballot, promised or about to be, for which PostgreSQL must neither receive
 *     WAL nor write it as a primary; it follows no leader until the order is withdrawn
 * @param fetch WAL that this candidate must get from another voter
 * @param incarnation the new number to write into the data directory
 * @param guardFor the ID of a request that ends a pause; the guardian must get the lease deadline
 *     before that is proposed, and keep it
 * @param awaitsTimeline no heartbeat has reported the timeline of the record yet, so the leader may
 *     still serve part of a WAL record that its promotion discards
 */
public record ElectionOrders(
    Optional<Ballot> fenceFor,
    Optional<Fetch> fetch,
    Optional<Long> incarnation,
    Optional<Long> guardFor,
    boolean awaitsTimeline) {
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
   * The orders for a data directory with the number {@code found}. A new number that was meant for
   * other data is dropped: writing it would make the election see yet another incarnation.
   *
   * @param told the number that was last reported to the election
   */
  public ElectionOrders forData(Optional<Long> found, Optional<Long> told) {
    return found.equals(told) || incarnation.isEmpty()
        ? this
        : new ElectionOrders(fenceFor, fetch, Optional.empty(), guardFor, awaitsTimeline);
  }

  /** Orders {@code number} to be written, unless another one has to be. */
  public ElectionOrders orAssigning(Optional<Long> number) {
    return new ElectionOrders(
        fenceFor, fetch, incarnation.or(() -> number), guardFor, awaitsTimeline);
  }

  /** Asks for the confirmation of {@code change}, unless another one is awaited. */
  public ElectionOrders orGuarding(Optional<Long> change) {
    return new ElectionOrders(
        fenceFor, fetch, incarnation, guardFor.or(() -> change), awaitsTimeline);
  }

  public ElectionOrders withoutFence() {
    return new ElectionOrders(Optional.empty(), fetch, incarnation, guardFor, awaitsTimeline);
  }

  /** Stream from {@code from} up to {@code upTo}, then fence again. */
  public record Fetch(NodeId from, Position upTo) {}
}
