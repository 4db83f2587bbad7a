package dev.matriarch.simulator.mutation;

import dev.matriarch.simulator.mark.RunReport;
import java.util.Optional;

/** A mutation test: one rule is disabled, and the simulator must detect the resulting failure. */
public enum Mutation {
  NONE,

  // Outside the election machine.
  GUARDIAN_WITHOUT_MARGIN(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "guardian-margin",
      "the guardian stops PostgreSQL a safety margin before the deadline"),
  GUARDIAN_TOLD_WHAT_REMAINS(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "absolute-deadline",
      "the guardian receives an absolute deadline, not a duration"),
  PROMOTION_WITHOUT_LEAVE(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "promotion-leave",
      "a standby is promoted only after the guardian has a deadline"),
  RELEASED_BEFORE_STOPPED(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "stop-first",
      "a lease is released only after PostgreSQL has stopped"),
  LOST_STORE_KEEPS_ITS_ID(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "new-store-id",
      "a lost voter state file is recreated with a new ID"),

  // Failure detection.
  EVIDENCE_IGNORED(
      Needs.DISTURBANCES,
      Shows.VIOLATION,
      "race-backoff",
      "a member waits for a slow agent while the primary is reachable"),
  LEASE_CUT_SHORT(
      Needs.DISTURBANCES,
      Shows.VIOLATION,
      "whole-lease",
      "an isolated primary keeps running until its lease expires"),
  SUSPECTS_WHILE_CUT_OFF(
      Needs.DISTURBANCES,
      Shows.VIOLATION,
      "no-opinion",
      "an isolated member restarts its failure detection when it reconnects"),
  // The lease.
  DRIFT_NOT_SUBTRACTED(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "drift",
      "the leader shortens its lease to allow for clock drift"),
  LEASE_FROM_THE_ANSWER(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "lease-from-sending",
      "a lease starts when the heartbeat is sent"),
  LEASE_FROM_A_MINORITY(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "majority",
      "a lease requires acknowledgments from a majority"),
  BEAT_NUMBERS_REPEAT(
      Needs.ASYNCHRONOUS, Shows.VIOLATION, "beat-numbers", "heartbeat numbers never repeat"),
  LONGER_TTL_BEFORE_CHOSEN(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "ttl-chosen-first",
      "a longer ttl applies only after a majority has stored it"),
  PROMISES_DESPITE_ITS_GRANT(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "grant-kept",
      "a voter does not vote while a lease that it granted is valid"),
  NO_GRANT_ON_ACCEPT(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "accept-grants",
      "a voter that stores a leader's record also grants a lease"),
  NO_SILENCE_AFTER_RESTART(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "restart-silence",
      "a restarted voter does not vote for one lease period"),
  SILENCE_OF_THE_PRESENT_TTL(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "longest-silence",
      "a restarted voter waits as long as the longest lease it ever granted"),
  DOES_NOT_STAND_AGAIN(
      Needs.ASYNCHRONOUS,
      Shows.NOT_WELL,
      "stand-again",
      "a leader that a voter rejects starts a new election to regain that vote"),
  REPLACED_LEADER_CAMPAIGNS(
      Needs.SYNCHRONOUS,
      Shows.RARELY,
      "replaced-leader",
      "a leader that has been replaced starts no new election"),
  STOPPED_FOR_A_DEPOSED_PRIMARY(
      Needs.SYNCHRONOUS,
      Shows.RARELY,
      "deposed-candidate",
      "a primary is not stopped for a candidate whose primary it has replaced"),

  // A pause.
  PROMISED_IN_A_PAUSE(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "pause-kept",
      "a paused cluster elects another leader only at an operator's request"),
  RESUMED_UNGUARDED(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "guarded-first",
      "a pause ends only after the leader's guardian has a deadline again"),

  RECOVERED_UNHEARD(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "recovered-terms",
      "a recovered cluster uses higher terms than the lost majority"),

  RECOVERED_UNLISTED(
      Needs.ASYNCHRONOUS,
      Shows.NOT_WELL,
      "recovered-members",
      "the member list of a recovered cluster replaces that of the lost majority"),

  // The record and its voters.
  FOUNDED_BESIDE_DATA(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "found-on-data",
      "an empty member does not bootstrap while another member has data"),
  BOOTSTRAP_IGNORES_UNKNOWN_WAL(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "bootstrap-position",
      "a bootstrap waits for the WAL position of every reachable member with data"),
  PROMISE_NOT_SAVED(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "promise-saved",
      "a vote is written to disk before it is sent"),
  TERM_PROMISED_TWICE(
      Needs.ASYNCHRONOUS,
      Shows.RARELY,
      "one-per-term",
      "a voter votes for only one candidate per term"),
  ACCEPTS_AN_OLDER_BALLOT(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "promise-kept",
      "a voter rejects records with a lower ballot than it has voted for"),
  OWN_RECORD_ADOPTED(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "newest-record",
      "a winner adopts the newest record that its voters report"),
  OUTGOING_VOTERS_NOT_ASKED(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "joint",
      "a membership change requires a majority of the old voters too"),
  TIMELINE_FROM_OWN_DATA(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "timeline-of-record",
      "the cluster record assigns timeline numbers, not PostgreSQL"),
  MAXIMUM_LAG_IGNORED(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "maximum-lag",
      "a winner is within the maximum lag of the positions that its voters report"),
  END_OF_THE_LEADER_IGNORED(
      Needs.ASYNCHRONOUS,
      Shows.RARELY,
      "leaders-end",
      "a winner is within the maximum lag of the last leader's final position"),
  OLDER_TIMELINES_IGNORED(
      Needs.ASYNCHRONOUS,
      Shows.RARELY,
      "older-timeline",
      "the lag includes WAL on an older timeline from which a newer one forked"),
  INHERITS_WITH_LESS_WAL(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "inherit-all",
      "a designated successor must have all WAL of the old leader"),
  INHERITS_FROM_ONE_THAT_WROTE_NOTHING(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "inherit-written",
      "only a leader that has written on its own timeline can designate a successor"),
  INHERITS_A_PROMISED_TERM(
      Needs.SYNCHRONOUS,
      Shows.RARELY,
      "inherit-free-term",
      "a voter rejects a successor in a term in which it voted for another member"),
  GOES_ON_DESPITE_ANOTHER_ELECTION(
      Needs.ASYNCHRONOUS,
      Shows.VIOLATION,
      "go-on",
      "a reelected leader keeps its timeline only if no other member was elected since"),

  // The fence and the winner in synchronous mode.
  FENCED_WITHOUT_STOPPING_THE_STREAM(
      Needs.SYNCHRONOUS, Shows.VIOLATION, "fence-stream", "a fenced standby receives no more WAL"),
  GRANTS_DESPITE_A_NEWER_PROMISE(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "promise-refuses",
      "a voter grants no lease to a lower ballot than it has voted for"),
  PRIMARY_RUNS_ON_WHEN_FENCED(
      Needs.SYNCHRONOUS, Shows.RARELY, "fence-primary", "a fenced primary is stopped"),
  FENCE_OF_ANOTHER_BALLOT(
      Needs.SYNCHRONOUS,
      Shows.RARELY,
      "fence-ballot",
      "a fence is valid only for the ballot that requested it"),
  FENCE_THAT_WAS_TAKEN_BACK(
      Needs.SYNCHRONOUS,
      Shows.RARELY,
      "fence-over",
      "a late report of a canceled fence is ignored"),
  PROMISE_WITHOUT_A_FENCE(
      Needs.SYNCHRONOUS,
      Shows.RARELY,
      "fenced-promise",
      "in synchronous mode, a vote is valid only with a fence"),
  READ_QUORUM_ONE_SMALLER(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "read-quorum",
      "a winner needs votes from enough members of the synchronous set"),
  BETTER_WAL_IGNORED(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "newest-wal",
      "a winner has all WAL that the fenced members have"),
  CONFIRMED_WAL_FORGOTTEN(
      Needs.SYNCHRONOUS,
      Shows.NOT_WELL,
      "confirmed-wal",
      "a winner has the WAL that a standby confirmed before it was reverted to a snapshot"),
  PARTIAL_RECORD_CONFIRMED(
      Needs.SYNCHRONOUS,
      Shows.NOT_WELL,
      "confirmed-record",
      "the confirmed position that voters remember is the end of a complete record"),
  BETTER_WAL_NOT_FETCHED(
      Needs.SYNCHRONOUS,
      Shows.NOT_WELL,
      "fetch",
      "a candidate fetches WAL that only an ineligible member has"),
  FETCHED_UNDER_A_NEWER_PROMISE(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "fetch-promise",
      "a candidate fetches missing WAL only while it has voted for no newer ballot"),
  PROMOTED_UNDER_A_NEWER_PROMISE(
      Needs.SYNCHRONOUS,
      Shows.RARELY,
      "promotion-promise",
      "a member is not promoted after it has voted for a newer ballot"),
  WINNER_DOES_NOT_JOIN(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "winner-joins",
      "a winner outside the synchronous set joins it with its first record"),
  STANDS_AGAIN_ON_AN_UNCHOSEN_RECORD(
      Needs.SYNCHRONOUS,
      Shows.RARELY,
      "chosen-only",
      "a leader that seeks reelection uses the committed record, not its last proposal"),
  SLOW_STANDBY_GIVEN_UP(
      Needs.SYNCHRONOUS,
      Shows.NOT_WELL,
      "slow-standby",
      "the primary does not commit alone while a standby is catching up"),
  LAST_STANDBY_GIVEN_UP(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "last-standby",
      "with after_first_standby, the synchronous set never shrinks to the leader alone"),
  REWOUND_WHILE_COUNTED_ON(
      Needs.SYNCHRONOUS,
      Shows.NOT_WELL,
      "rewind-waits",
      "a member of the synchronous set is not rewound while another standby is catching up"),
  REWOUND_WITHOUT_KEEPING_WAL(
      Needs.SYNCHRONOUS,
      Shows.NOT_WELL,
      "rewind-keeps",
      "a member of the synchronous set keeps the WAL that other standbys lack through a rewind"),
  NAMED_WITHOUT_A_PROOF(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "standby-proof",
      "commits wait only for standbys that are proven to hold the leader's WAL"),
  COPY_TAKEN_FOR_THE_MEMBER(
      Needs.SYNCHRONOUS,
      Shows.RARELY,
      "foreign-standby",
      "a connection that the member's agent does not report confirms no commits"),
  PROMOTED_WITHOUT_THE_SETTING(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "setting-first",
      "synchronous_standby_names takes effect before the promotion"),

  FULL_REPLAY_NOT_AWAITED(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "full-replay",
      "a position is reported only when all WAL on the node's disk has been replayed"),

  PROMOTED_WITH_LESS_WAL(
      Needs.WAL_FAULTS,
      Shows.VIOLATION,
      "elected-wal",
      "a winner is promoted only with the WAL that it was elected with"),
  FORCED_WITHOUT_FETCH(
      Needs.WAL_FAULTS,
      Shows.NOT_WELL,
      "forced-fetch",
      "a forced candidate first fetches the WAL of the voters that answer"),
  UNFINISHED_SEGMENT_KEPT(
      Needs.WAL_FAULTS,
      Shows.NOT_WELL,
      "unfinished-segment",
      "the unfinished first segment of a timeline is set aside before a start or a promotion"),
  PARTIAL_RECORD_AWAITED(
      Needs.WAL_FAULTS,
      Shows.NOT_WELL,
      "partial-record",
      "a standby follows from the end of its last complete record"),
  LAST_BYTE_REPORTED(
      Needs.WAL_FAULTS,
      Shows.NOT_WELL,
      "complete-record",
      "a fenced position is the end of a complete record, also during a replay backlog"),
  MEASURED_ONLY_BY_SQL(
      Needs.WAL_FAULTS,
      Shows.NOT_WELL,
      "without-session",
      "a standby that accepts no connections is measured and promoted"),
  FOLLOWS_UNMEASURED(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "no-more-wal",
      "a standby follows only a leader that has all of the standby's WAL"),
  RESTORED_PAST_THE_FORK(
      Needs.SYNCHRONOUS,
      Shows.RARELY,
      "restore-limit",
      "a standby restores no archived WAL from beyond its leader's fork point"),

  // The identity of data directories.
  INCARNATION_IGNORED(
      Needs.SYNCHRONOUS,
      Shows.RARELY,
      "incarnation",
      "a reinitialized data directory does not inherit its place in the synchronous set"),
  LOST_STORE_KEEPS_ITS_DATA(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "new-incarnation",
      "a data directory gets a new ID when the voter state file is lost"),
  SHORTER_WAL_KEEPS_ITS_NAME(
      Needs.SYNCHRONOUS,
      Shows.RARELY,
      "reported",
      "a data directory gets a new ID if its WAL ends before a reported position"),
  STREAMED_TIMELINE_FORGOTTEN(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "streamed-timeline",
      "a standby reports the timeline it streamed even after its WAL receiver exits"),
  HAND_PROMOTED_DATA_COUNT(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "given-timeline",
      "data that was promoted manually to another member's timeline is disregarded"),
  FIRST_TIMELINE_EXEMPT(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "first-timeline",
      "a standby that was run as a primary is disregarded, also on timeline 1"),

  // Cascades, delayed replicas and sites.
  CHILD_STAYS_WITH_ITS_PARENT(
      Needs.ASYNCHRONOUS,
      Shows.NOT_WELL,
      "leave-parent",
      "a cascaded standby streams from the leader when its parent fails"),
  UNFENCED_PROMISE_COUNTS(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "passive-promise",
      "a delayed replica is fenced like any other while it is in the synchronous set"),
  SECOND_SITE_OPTIONAL(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "second-site",
      "with remote_only in strict mode, commits wait for a second site"),
  DEMOTED_WITHOUT_WAITING(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "demotion-wait",
      "a demotion keeps the synchronous set until its members have all WAL"),
  SOURCE_NEVER_DIVERGES(
      Needs.EITHER,
      Shows.NOT_WELL,
      "source-rewind",
      "a standby leader is rewound when the source has lost WAL"),

  // Changes of the synchronous set.
  RECORD_BEFORE_POSTGRES(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "grow-order",
      "a change that requires more copies is applied to PostgreSQL first"),
  POSTGRES_BEFORE_RECORD(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "shrink-order",
      "a change that requires fewer copies is stored in the cluster record first"),
  VALUES_MIXED(
      Needs.SYNCHRONOUS,
      Shows.RARELY,
      "mixed-values",
      "a safe intermediate value separates two settings that are unsafe when mixed"),
  PROVEN_BEFORE_IN_FORCE(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "in-force",
      "a setting is relied on only after all PostgreSQL processes have applied it"),
  NO_CATCH_UP(
      Needs.SYNCHRONOUS,
      Shows.VIOLATION,
      "catch-up",
      "a setting is relied on only after all earlier WAL has been replicated"),

  // Replication slots.
  CONSUMERS_DO_NOT_WAIT(
      Needs.SLOTS,
      Shows.VIOLATION,
      "consumers-wait",
      "a logical consumer waits for all synchronous standbys"),
  AWAITED_SLOT_RESERVES_WAL(
      Needs.SLOTS,
      Shows.VIOLATION,
      "unreserved-slot",
      "only a synchronous standby sets the position of its slot on the primary"),
  LOST_SLOT_RECREATED(
      Needs.SLOTS, Shows.VIOLATION, "slot-once", "a permanent logical slot is created only once"),
  SLOT_COPIES_IGNORED(
      Needs.SLOTS,
      Shows.NOT_WELL,
      "slots-first",
      "a standby that has the logical slots is promoted first"),
  UNUSABLE_STANDBY_CAMPAIGNS(
      Needs.EITHER,
      Shows.NOT_WELL,
      "usable-first",
      "a standby that clients can use is promoted first"),

  // PgBouncer and the virtual IP.
  STOPPED_BEFORE_THE_PAUSE(
      Needs.CLIENTS,
      Shows.NOT_WELL,
      "pause-first",
      "a planned stop of the primary waits until every PgBouncer is paused"),
  RESUMED_WITHOUT_A_PRIMARY(
      Needs.CLIENTS,
      Shows.NOT_WELL,
      "resume-last",
      "PgBouncer is resumed only when it routes to a running primary"),
  NO_RESUME_SCRIPT(
      Needs.CLIENTS,
      Shows.VIOLATION,
      "resume-script",
      "a pause of PgBouncer ends at its deadline even without the agent"),
  ADDRESS_FOR_THE_WHOLE_LEASE(
      Needs.CLIENTS,
      Shows.VIOLATION,
      "address-lease",
      "the virtual IP has a lease of its own, which a successor waits for"),
  RELEASED_WITH_THE_ADDRESS(
      Needs.CLIENTS,
      Shows.VIOLATION,
      "address-first",
      "a lease is released only after the virtual IP is gone"),

  // Replacing the data.
  REPLACED_DATA_COUNTS(
      Needs.REPLACEMENTS,
      Shows.VIOLATION,
      "generation",
      "data of an earlier generation is never elected"),
  REPLACED_BESIDE_A_PRIMARY(
      Needs.REPLACEMENTS,
      Shows.VIOLATION,
      "last-leader",
      "the data is replaced only if the last leader reports that it is not a primary"),
  ADOPTED_BEFORE_CHOSEN(
      Needs.UPGRADES,
      Shows.VIOLATION,
      "upgrade-chosen",
      "a member switches to upgraded data only after the upgrade is chosen"),
  LINKED_WITHOUT_THE_CHECKPOINT(
      Needs.UPGRADES,
      Shows.VIOLATION,
      "upgrade-checkpoint",
      "a member links its table files only at the leader's shutdown checkpoint"),
  UPGRADED_WITHOUT_STANDBYS(
      Needs.UPGRADES,
      Shows.VIOLATION,
      "upgrade-copies",
      "an upgrade is aborted unless enough standbys have the new data"),
  FIRST_LEADER_ALONE(
      Needs.UPGRADES,
      Shows.NOT_WELL,
      "upgrade-holders",
      "after an upgrade, the linked standbys are in the synchronous set from the start"),
  UPGRADED_AFTER_AN_ELECTION(
      Needs.UPGRADES,
      Shows.RARELY,
      "upgrade-term",
      "an upgrade is refused after any election since the primary was stopped"),
  RESTORED_ON_A_USED_TIMELINE(
      Needs.RESTORES,
      Shows.VIOLATION,
      "restore-timeline",
      "restored data is accepted only on a timeline that the cluster has not used"),
  BACKLOG_NOT_ARCHIVED(
      Needs.EITHER,
      Shows.VIOLATION,
      "archive-backlog",
      "a new primary archives the WAL that its predecessor has not archived"),
  UNARCHIVED_WAL_REMOVED(
      Needs.EITHER,
      Shows.VIOLATION,
      "archive-retention",
      "a standby keeps the WAL that its leader has not archived");

  private enum Needs {
    EITHER,
    ASYNCHRONOUS,
    SYNCHRONOUS,
    /** In synchronous mode. */
    WAL_FAULTS,
    /** In synchronous mode. */
    SLOTS,
    /** In synchronous mode. */
    CLIENTS,
    /** In either mode, like the next two. */
    REPLACEMENTS,
    UPGRADES,
    RESTORES,
    DISTURBANCES
  }

  /**
   * How the mutation shows: as a safety violation, as one that is too rare for random runs, or as a
   * cluster that does not recover.
   */
  private enum Shows {
    VIOLATION,
    RARELY,
    NOT_WELL
  }

  private final Needs needs;
  private final Shows shows;
  private final String rule;
  private final String sentence;

  Mutation() {
    this(Needs.EITHER, Shows.VIOLATION, "", "");
  }

  Mutation(Needs needs, Shows shows, String rule, String sentence) {
    this.needs = needs;
    this.shows = shows;
    this.rule = rule;
    this.sentence = sentence;
  }

  /** The rule that this mutation disables; empty for {@link #NONE}. */
  Optional<Rulebook.Rule> rule() {
    return this == NONE
        ? Optional.empty()
        : Optional.of(new Rulebook.Rule(this, rule, sentence, shows == Shows.RARELY));
  }

  /**
   * Whether the mutation needs synchronous or asynchronous mode to show; empty if either will do.
   */
  public Optional<Boolean> needsSynchronousMode() {
    return needs == Needs.EITHER || (needsReplacements() && this != FIRST_LEADER_ALONE)
        ? Optional.empty()
        : Optional.of(needs != Needs.ASYNCHRONOUS);
  }

  /** Whether only a run with interrupted WAL shows that the rule is off. */
  public boolean needsWalFaults() {
    return needs == Needs.WAL_FAULTS;
  }

  /** Whether only a run with replication slots shows that the rule is off. */
  public boolean needsSlots() {
    return needs == Needs.SLOTS;
  }

  /** Whether only a run with PgBouncer and a virtual IP shows that the rule is off. */
  public boolean needsClients() {
    return needs == Needs.CLIENTS;
  }

  /** Whether only a run in which the data is replaced shows that the rule is off. */
  public boolean needsReplacements() {
    return needs == Needs.REPLACEMENTS || needsUpgrades() || needsRestores();
  }

  /** Whether the agents must upgrade the data in that run. */
  public boolean needsUpgrades() {
    return needs == Needs.UPGRADES;
  }

  /** Whether an agent must restore the data in that run. */
  public boolean needsRestores() {
    return needs == Needs.RESTORES;
  }

  /** Whether its absence shows as a failover in a cluster where nothing has failed. */
  public boolean causesNeedlessFailovers() {
    return needs == Needs.DISTURBANCES;
  }

  /**
   * Whether this kind of failure counts as detecting the mutation. Without a mutation, every kind
   * counts.
   */
  public boolean isNoticedBy(RunReport.Kind kind) {
    return switch (kind) {
      case VIOLATION -> true;
      case NOT_WELL -> this == NONE || shows == Shows.NOT_WELL;
      case ERROR -> this == NONE;
    };
  }
}
