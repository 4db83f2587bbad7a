package dev.matriarch.testkit;

/**
 * A row that a node has acknowledged.
 *
 * @param session the number of the connection that wrote it; later connections have higher numbers
 * @param lsn the end of the WAL when it was written
 */
public record AcknowledgedRow(
    String writer,
    String node,
    long session,
    long id,
    int timeline,
    long lsn,
    long begun,
    long acknowledged)
    implements ClientAttempt {
  @Override
  public long invoked() {
    return begun;
  }

  @Override
  public long completed() {
    return acknowledged;
  }
}
