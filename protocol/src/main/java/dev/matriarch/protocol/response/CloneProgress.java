package dev.matriarch.protocol.response;

import dev.matriarch.protocol.status.server.Rebuilding;
import java.util.Optional;

/**
 * A clone or rewind in progress. The amounts are all known, or all empty.
 *
 * @param backup the label of the backup that is restored instead of copying {@code from}
 * @param replayingWal with a backup: whether the amounts are those of the WAL behind it
 */
public record CloneProgress(
    String from,
    String because,
    Optional<Long> copiedBytes,
    Optional<Long> totalBytes,
    Optional<Integer> percent,
    Optional<Long> remainingSeconds,
    Optional<String> backup,
    Optional<Boolean> replayingWal) {
  public static CloneProgress of(Rebuilding work) {
    var amount = Optional.of(work.amount()).filter(Rebuilding.Amount::isKnown);
    var restore = work.amount().restore();
    return new CloneProgress(
        work.source().value(),
        work.because(),
        amount.map(Rebuilding.Amount::copied),
        amount.map(Rebuilding.Amount::total),
        amount.map(Rebuilding.Amount::percent),
        work.amount().secondsLeft(),
        restore.map(Rebuilding.Restore::backup),
        restore.map(Rebuilding.Restore::replays));
  }

  /** As {@link Rebuilding#origin}. */
  public String origin() {
    return backup.map("backup "::concat).orElse(from);
  }

  public Rebuilding.Amount amount() {
    return new Rebuilding.Amount(
        copiedBytes.orElse(0L),
        totalBytes.orElse(0L),
        remainingSeconds,
        backup.map(it -> new Rebuilding.Restore(it, replayingWal.orElse(false))));
  }
}
