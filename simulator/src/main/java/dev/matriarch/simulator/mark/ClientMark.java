package dev.matriarch.simulator.mark;

/** What runs with PgBouncer and a virtual IP must reach. */
public enum ClientMark implements Situation {
  ADDRESS_TAKEN,
  NO_CLIENT_FAILED,
  REFUSED_FOR_A_TRANSACTION,
  PAUSE_TAKEN_OVER,
  RESUMED_BY_THE_SCRIPT
}
