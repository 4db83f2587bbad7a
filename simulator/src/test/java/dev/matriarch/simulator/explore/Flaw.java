package dev.matriarch.simulator.explore;

/** A deliberately broken rule, injected outside the machine, which the explorer must detect. */
public enum Flaw {
  NONE,

  /** A fence is reported, but the standby keeps receiving WAL. */
  STREAM_NOT_STOPPED,
  /** A fence is reported, but the primary keeps writing. */
  PRIMARY_NOT_STOPPED,
  /** A promise is sent without being saved. */
  PROMISE_NOT_SAVED,
  /** A voter accepts a ballot below its promise. */
  ACCEPTS_AN_OLDER_BALLOT,
  /** A winner adopts its own record, and ignores those in the promises. */
  OWN_RECORD_ADOPTED,
  /** A voter that promises without a position is treated as having no WAL. */
  MISSING_POSITION_COUNTS,
  /** PostgreSQL gets the larger set before the record says so. */
  SETTING_BEFORE_RECORD,
  /** The record gets the smaller set before PostgreSQL uses it. */
  RECORD_BEFORE_SETTING,
  /** The record gets a new set before its members have the earlier commits. */
  CATCH_UP_SKIPPED,
  /** A winner is promoted before the record's synchronous setting is in force. */
  PROMOTED_BEFORE_ITS_SETTING,
  /** Standbys and voters are identified by name, even if their data was replaced. */
  INCARNATION_IGNORED,
  /** A recreated voter state file adopts the incarnation of the data directory. */
  LOST_STORE_KEEPS_ITS_DATA,
  /** A standby follows before its data directory has the incarnation in the voter state file. */
  FOLLOWED_BEFORE_NUMBERED,
  /** A new voter set is used without the old one before it is chosen. */
  JOINT_QUORUM_IGNORED,
  /** A fetch of missing WAL continues despite a newer promise or leader. */
  FETCHED_UNDER_A_NEWER_PROMISE
}
