package dev.matriarch.protocol.status;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.matriarch.protocol.model.NodeId;

/**
 * A clone or rewind in progress.
 *
 * @param rewinds true for a rewind, false for a clone
 * @param source the member that the data comes from
 * @param because why the existing data cannot be used
 */
public record Rebuilding(boolean rewinds, NodeId source, String because, Amount amount) {
  private static final long MEGABYTE = 1024 * 1024;

  /**
   * The progress in bytes.
   *
   * @param total 0 until it is known
   */
  public record Amount(long copied, long total) {
    public static final Amount UNKNOWN = new Amount(0, 0);

    @JsonIgnore
    public boolean isKnown() {
      return total > 0;
    }

    @JsonIgnore
    public int percent() {
      return isKnown() ? (int) Math.min(100, copied * 100 / total) : 0;
    }

    public String text() {
      return "%d of %d MB (%d %%)".formatted(copied / MEGABYTE, total / MEGABYTE, percent());
    }
  }

  /** The member's state as shown to operators and monitoring. */
  public String state() {
    return rewinds ? "rewinding" : "creating replica";
  }

  public Rebuilding with(Amount newest) {
    return new Rebuilding(rewinds, source, because, newest);
  }
}
