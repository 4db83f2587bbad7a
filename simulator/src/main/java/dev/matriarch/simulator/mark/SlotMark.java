package dev.matriarch.simulator.mark;

/** What runs with replication slots must reach. */
public enum SlotMark implements Situation {
  CONSUMER_SERVED,
  FAILED_OVER_WITH_ONE_COPY
}
