package dev.matriarch.protocol.status.failover;

import com.fasterxml.jackson.annotation.JsonIgnore;

/**
 * How much of the leader's hot data a standby has in its page cache.
 *
 * @param pendingBytes what it is about to read. Data that does not fit or stay in its memory is
 *     neither cached nor pending
 */
public record Warmth(long hotBytes, long cachedBytes, long pendingBytes) {
  /** Clients read this much within a moment. */
  private static final long NEGLIGIBLE_BYTES = 8L << 20;

  public int percent() {
    return hotBytes == 0 ? 100 : (int) Math.round(100.0 * cachedBytes / hotBytes);
  }

  /** Whether a switchover gains from waiting. The hot data keeps changing a little. */
  @JsonIgnore
  public boolean isRising() {
    return pendingBytes > Math.max(NEGLIGIBLE_BYTES, hotBytes / 100);
  }

  public Warmth afterReading(long bytes) {
    var gain = Math.min(bytes, pendingBytes);
    return new Warmth(hotBytes, cachedBytes + gain, pendingBytes - gain);
  }

  public Warmth withNothingPending() {
    return new Warmth(hotBytes, cachedBytes, 0);
  }
}
