package dev.matriarch.protocol.response;

import dev.matriarch.protocol.status.Rebuilding;
import java.util.Optional;

/** A clone or rewind in progress. The amounts are all known, or all empty. */
public record CloneProgress(
    String from,
    String because,
    Optional<Long> copiedBytes,
    Optional<Long> totalBytes,
    Optional<Integer> percent) {
  public static CloneProgress of(Rebuilding work) {
    var amount = Optional.of(work.amount()).filter(Rebuilding.Amount::isKnown);
    return new CloneProgress(
        work.source().value(),
        work.because(),
        amount.map(Rebuilding.Amount::copied),
        amount.map(Rebuilding.Amount::total),
        amount.map(Rebuilding.Amount::percent));
  }
}
