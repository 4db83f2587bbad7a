package dev.matriarch.simulator.explore;

/** Events that the scenes must reach, because an exploration that stalls early proves nothing. */
public enum Sight {
  PROMOTED,
  WENT_ON,
  STOOD_AGAIN,
  ACKNOWLEDGED,
  /** A primary acknowledges a commit after a newer one has started. */
  ACKNOWLEDGED_BY_THE_OLD,
  FENCED_PRIMARY,
  REWOUND,
  RELEASED,
  FETCHED,
  CHANGE_BEGUN,
  CHANGE_CHOSEN,
  CHANGE_IN_FORCE,
  RESTARTED,
  DATA_WIPED,
  CLONED,
  /** A data directory gets a new incarnation. */
  NUMBERED,
  STORE_LOST,
  STORE_FOUND,
  /** A joint configuration of the old and new voters is chosen. */
  VOTERS_CHANGED,
  VOTERS_SETTLED,
  CARETAKER_WON
}
