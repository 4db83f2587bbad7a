package dev.matriarch.simulator.mark;

/** Coverage points for runs that lose more than the cluster can tolerate. */
public enum RemedyMark implements Situation {
  LOST_TOO_MUCH,
  REPAIRED_BY_FAILOVER,
  REPAIRED_BY_RECOVER_MAJORITY
}
