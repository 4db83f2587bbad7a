package dev.matriarch.simulator.mark;

/** Coverage points for changes of the member list. */
public enum MemberMark implements Situation {
  MEMBER_ADDED,
  MEMBER_MOVED,
  MEMBER_REMOVED,
  SENDER_FOUND_BY_ITS_LIST
}
