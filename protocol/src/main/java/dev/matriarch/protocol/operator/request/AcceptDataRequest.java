package dev.matriarch.protocol.operator.request;

import dev.matriarch.protocol.model.NodeId;
import java.util.List;
import java.util.Optional;

/** One step of {@code matriarch accept-data}. The agent that receives it carries it out. */
public sealed interface AcceptDataRequest extends OperatorRequest {

  /**
   * The data that this member offers.
   *
   * @param directory beside the data directory; empty: the data directory itself
   * @param ignoresUnreachable the operator agrees to continue without unreachable members
   */
  record Offer(Optional<String> directory, boolean ignoresUnreachable) {}

  /** Describes the data and lists all problems. It changes nothing. */
  record Check(Offer offer) implements AcceptDataRequest {}

  /** Whether this member could run data of that version. */
  record CheckBinaries(int major) implements AcceptDataRequest {}

  /**
   * Puts the data into place and writes a generation ID into it.
   *
   * @param expected the fingerprint of the data that the operator has confirmed
   * @param id that other holders have been prepared with; empty: a new one is drawn
   */
  record Prepare(Offer offer, String expected, Optional<Long> id) implements AcceptDataRequest {}

  /**
   * Prepares this member's data, and begins to make it the cluster's.
   *
   * @param others the members that have been prepared with the same data and ID
   */
  record Accept(Prepare prepare, List<NodeId> others) implements AcceptDataRequest {
    public Accept {
      others = List.copyOf(others);
    }
  }

  /** Reports the progress of the last {@link Accept}. */
  record Progress() implements AcceptDataRequest {}
}
