package dev.matriarch.simulator.mark;

/** Coverage points for runs in which an operator replaces the cluster's data. */
public enum ReplacementMark implements Situation {
  UPGRADED,
  UPGRADED_KEEPING_A_MEMBER,
  UPGRADED_KEEPING_NONE,
  FIRST_LEADER_LOST,
  UPGRADE_ABORTED,
  UPGRADE_FINISHED,
  FINISHED_AFTER_A_CRASH,
  REVERTED,
  RESTORED,
  RESTORED_BY_THE_AGENT,
  RESTORE_CONTINUED_IN_THE_OUTAGE,
  RESTORE_GIVEN_UP,
  RESTORE_FINISHED,
  REPLACED_AGAIN,
  REPLACED_DURING_FAULTS,
  SECOND_HOLDER_ELECTED,
  REPLACEMENT_BEGUN_AGAIN;

  @Override
  public boolean isRare() {
    return this == REPLACEMENT_BEGUN_AGAIN;
  }
}
