package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Version;

/** An action that the caller of the election machine performs. */
public sealed interface ElectionEffect {
  record Send(NodeId to, ElectionMessage message) implements ElectionEffect {}

  /** Reports the outcome of the change request {@code id}. */
  record Decided(long id, Verdict verdict) implements ElectionEffect {}

  /**
   * The outcome of a change request. If it is unknown, a later leader may still adopt the change.
   */
  sealed interface Verdict {
    record Chosen(Version version) implements Verdict {}

    record Refused(String reason) implements Verdict {}

    record Unknown(String reason) implements Verdict {}
  }
}
