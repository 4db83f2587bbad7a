package dev.matriarch.simulator.mark;

/** Coverage points for runs with replication slots. */
public enum SlotMark implements Situation {
  CONSUMER_SERVED,
  FAILED_OVER_WITH_ONE_COPY,
  WAL_SENDER_TERMINATED;

  @Override
  public boolean isRare() {
    return this == WAL_SENDER_TERMINATED;
  }
}
