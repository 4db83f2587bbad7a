package dev.matriarch.protocol.postgres;

/**
 * The free space where a server writes its WAL.
 *
 * @param freeBytes without what the file system reserves for root
 * @param segmentBytes of one WAL file, which is allocated whole before it is used
 */
public record WalSpace(long freeBytes, long segmentBytes) {
  private static final int ROOMY_SEGMENTS = 16;

  /** Whether the next segment cannot be created. */
  public boolean isFull() {
    return freeBytes < segmentBytes;
  }

  /** Whether a primary could write here for a good while. */
  public boolean isRoomy() {
    return freeBytes >= ROOMY_SEGMENTS * segmentBytes;
  }
}
