package dev.matriarch.simulator.mark;

/** Coverage points for the choice among candidates, with either backend. */
public enum CandidateMark implements Situation {
  UNREACHABLE_STANDBY_PASSED_OVER,
  /** No client can use the winner, but there was no other candidate. */
  LAST_RESORT_PROMOTED,
  OTHER_COLLATION_PROMOTED_BY_NAME
}
