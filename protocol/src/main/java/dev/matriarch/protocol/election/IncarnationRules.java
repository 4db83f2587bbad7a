package dev.matriarch.protocol.election;

import dev.matriarch.protocol.record.Incarnation;
import java.util.Optional;

/**
 * Decides when the local data directory becomes a new {@link Incarnation}.
 *
 * <p>The incarnation number is kept in the data directory and in the voter state file. If the two
 * differ, one of them was recreated. If the WAL ends before a position that was reported to a
 * candidate, the data was rolled back. In both cases the data gets a new number, so that no
 * candidate relies on it for commits that the old incarnation confirmed.
 *
 * <p>For example, b has promised at position 120, and its host is then restored from a snapshot of
 * the data that ends at 80. The numbers still match, but the WAL is shorter than reported. With a
 * new number, b is not the member that the synchronous set names, so its 80 proves nothing to a
 * candidate.
 */
final class IncarnationRules {

  private IncarnationRules() {}

  /**
   * Handles an observation of the data directory.
   *
   * @param before the directory's number at the previous observation
   */
  static void onLocal(Transition turn, Optional<Long> before) {
    var found = turn.local.replication().incarnation();
    var known = turn.voter.incarnation().number();
    var wasRecreated = found.isPresent() && found.get() != known && !found.equals(before);
    var wasRolledBack =
        found.filter(it -> it == known).isPresent()
            && !turn.local.replication().mayHaveMore()
            && turn.local.position().filter(turn::isLessThanReported).isPresent();
    if (wasRecreated || wasRolledBack) {
      turn.voter = turn.voter.withIncarnation(new Incarnation(turn.self(), next(turn)));
    }
    if (wasRecreated && Incarnation.isAssigned(found.get())) {
      turn.voter = turn.voter.withPredecessor(found.get());
    }
  }

  /** The number to write into the data directory; empty if none has to be written. */
  static Optional<Long> numberToWrite(Transition turn) {
    var known = turn.voter.incarnation().number();
    return turn.local.replication().incarnation().filter(it -> it != known).map(_ -> known);
  }

  /**
   * Whether this voter has no record but may have lost one: an earlier state file knew its data, an
   * agent has left unusable data, or the data has not been inspected yet. A majority of such voters
   * could bootstrap a second cluster.
   */
  static boolean mayHaveLostRecord(Transition turn) {
    var isInspected =
        turn.local
            .hasData()
            .filter(it -> !it || turn.local.replication().incarnation().isPresent())
            .isPresent();
    return turn.voter.accepted().isEmpty()
        && (turn.voter.predecessor().isPresent() || turn.local.hasRemains() || !isInspected);
  }

  /**
   * Derives a new number from the random store ID, so that it repeats no earlier one on any node.
   * (SplitMix64's finalizer, Steele et al., "Fast Splittable Pseudorandom Number Generators",
   * 2014.)
   */
  private static long next(Transition turn) {
    var name = turn.voter.store().value();
    var z = turn.voter.incarnation().number() + 0x9E3779B97F4A7C15L;
    for (var i = 0; i < name.length(); i++) {
      z = z * 31 + name.charAt(i);
    }
    z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
    z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
    return z ^ (z >>> 31);
  }
}
