package dev.matriarch.protocol.status.server;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.text.ProgressText;
import java.time.Duration;
import java.util.Optional;

/**
 * A clone or rewind in progress.
 *
 * @param rewinds true for a rewind, false for a clone
 * @param source the member that the data comes from, unless a backup is restored
 * @param because why the existing data cannot be used
 */
public record Rebuilding(boolean rewinds, NodeId source, String because, Amount amount) {
  /**
   * The progress in bytes.
   *
   * @param total 0 until it is known
   * @param secondsLeft absent until a speed is known
   * @param restore present if the data comes from the backup repository
   */
  public record Amount(
      long copied, long total, Optional<Long> secondsLeft, Optional<Restore> restore) {
    public static final Amount UNKNOWN = new Amount(0, 0);

    public Amount(long copied, long total) {
      this(copied, total, Optional.empty(), Optional.empty());
    }

    public Amount(long copied, long total, Restore restore) {
      this(copied, total, Optional.empty(), Optional.of(restore));
    }

    @JsonIgnore
    public boolean isKnown() {
      return total > 0;
    }

    @JsonIgnore
    public int percent() {
      return isKnown() ? (int) Math.min(100, copied * 100 / total) : 0;
    }

    public Amount with(Optional<Duration> remaining) {
      return new Amount(copied, total, remaining.map(Duration::toSeconds), restore);
    }

    /** Such as {@code 42% of 10.0 GB, about 3 min left}. */
    public String text() {
      return (restore.filter(Restore::replays).isPresent() ? "replaying WAL, " : "")
          + ProgressText.of(copied, total, secondsLeft.map(Duration::ofSeconds));
    }
  }

  /**
   * The backup that a member is restored from.
   *
   * @param replays its files are restored, and the amount is that of the WAL behind it
   */
  public record Restore(String backup, boolean replays) {}

  /** Such as {@code node1}, or {@code backup 20270104-183000F}. */
  public String origin() {
    return amount.restore().map(it -> "backup " + it.backup()).orElse(source.value());
  }

  /** Such as {@code cloned from node1}. */
  public String action() {
    var verb = amount.restore().isPresent() ? "restored" : "cloned";
    return "%s from %s".formatted(rewinds ? "rewound" : verb, origin());
  }

  /** The member's state as shown to operators and monitoring. */
  public String state() {
    return rewinds ? "rewinding" : "creating replica";
  }

  public Rebuilding with(Amount newest) {
    return new Rebuilding(rewinds, source, because, newest);
  }
}
