package dev.matriarch.protocol.postgres;

/**
 * The free space where a server writes its WAL.
 *
 * @param freeBytes without what the file system reserves for root
 * @param segmentBytes of one WAL file, which is allocated whole before it is used
 */
public record WalSpace(long freeBytes, long segmentBytes) {
  private static final int ROOMY_SEGMENTS = 16;

  /** Healthy consumers lag by this much. */
  private static final int HARMLESS_SEGMENTS = 4;

  /** Whether the next segment cannot be created. */
  public boolean isFull() {
    return freeBytes < segmentBytes;
  }

  /**
   * Whether this much retained WAL is about to fill the disk: it has taken four fifths of the space
   * that it could take, or half of it on a disk with little room.
   */
  public boolean isExhaustedBy(long retainedBytes) {
    return isThreatenedBy(retainedBytes) && retainedBytes > freeBytes * (hasAmpleSpace() ? 4 : 1);
  }

  /** Whether this much retained WAL has taken a third of the space that it could take. */
  public boolean isThreatenedBy(long retainedBytes) {
    return retainedBytes > HARMLESS_SEGMENTS * segmentBytes && retainedBytes > freeBytes / 2;
  }

  /** How much WAL may be retained as a precaution: as much as remains free beside it. */
  public long retainableBytes() {
    return Math.max(freeBytes, HARMLESS_SEGMENTS * segmentBytes);
  }

  /** Whether a primary could write here for a good while. */
  public boolean hasAmpleSpace() {
    return freeBytes >= ROOMY_SEGMENTS * segmentBytes;
  }
}
