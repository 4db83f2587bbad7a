package dev.matriarch.simulator.mark;

/** Coverage points for runs with PgBouncer and a virtual IP. */
public enum ClientMark implements Situation {
  ADDRESS_TAKEN,
  NO_CLIENT_FAILED,
  REFUSED_FOR_A_TRANSACTION,
  PAUSE_TAKEN_OVER,
  RESUMED_BY_THE_SCRIPT
}
