package dev.matriarch.simulator.election;

import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.simulator.basis.Violation;
import java.util.ArrayList;
import java.util.Collection;

/** The invariants of the sequence of chosen records. */
final class RecordOrder {
  private RecordOrder() {}

  static void require(ClusterRecord earlier, ClusterRecord later) {
    Violation.require(
        earlier.members().equals(later.members())
            || earlier.memberList().revision() < later.memberList().revision(),
        () -> "the member list goes back: " + earlier + ", then " + later);
    Violation.require(
        later.voters().stores().keySet().stream().noneMatch(later.memberList()::hasRemoved)
            && later.leader().filter(later.memberList()::hasRemoved).isEmpty(),
        () -> "a removed member votes or leads: " + later);
    Violation.require(
        earlier.term() <= later.term() && earlier.timeline() <= later.timeline(),
        () -> "a chosen record goes back: " + earlier + ", then " + later);
    Violation.require(
        earlier.systemIdentifier().isEmpty()
            || !earlier.generation().equals(later.generation())
            || earlier.systemIdentifier().equals(later.systemIdentifier()),
        () -> "the system identifier changes: " + earlier + ", then " + later);
  }

  /** A configuration that has been replaced never returns. */
  static void requireNoReturn(Collection<ClusterRecord> chosen) {
    var seen = new ArrayList<Object>();
    for (var record : chosen) {
      var change = record.config().get("n");
      Violation.require(
          !seen.contains(change) || seen.getLast().equals(change),
          () -> "change " + change + " came back after " + seen.getLast());
      if (!seen.contains(change)) {
        seen.add(change);
      }
    }
  }
}
