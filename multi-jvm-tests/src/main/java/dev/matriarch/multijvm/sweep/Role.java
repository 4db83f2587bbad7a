package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.os.Choice;

/** A member's part in a procedure. */
enum Role implements Choice {
  OLD_PRIMARY,
  /** The winner of the election; before that, the member that is expected to win. */
  NEW_PRIMARY,
  /** The source of a rejoin or a clone, also the member that is adopted or restores the data. */
  PRIMARY,
  /** The member that rejoins or is cloned. */
  JOINER,
  /** A member with data and no other part. */
  STANDBY,
  WITNESS,
  ALL
}
