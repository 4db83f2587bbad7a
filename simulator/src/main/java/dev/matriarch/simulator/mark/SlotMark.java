package dev.matriarch.simulator.mark;

/** Coverage points for runs with replication slots. */
public enum SlotMark implements Situation {
  CONSUMER_SERVED,
  FAILED_OVER_WITH_ONE_COPY,
  SENDER_TERMINATION_PLANNED;

  @Override
  public boolean isRare() {
    return this == SENDER_TERMINATION_PLANNED;
  }
}
