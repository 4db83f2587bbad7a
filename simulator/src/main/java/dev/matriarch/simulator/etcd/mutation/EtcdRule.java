package dev.matriarch.simulator.etcd.mutation;

import dev.matriarch.simulator.mark.RunReport;

/** A safety rule that can be disabled, which the simulation must then detect. */
public enum EtcdRule {
  RENEWAL_CONFIRMED(
      "renewal-confirmed", "a lease renewal is valid only after a write by the same etcd leader"),
  FROM_SENDING("lease-from-sending", "a lease starts when its renewal is sent"),
  DRIFT("drift", "the leader shortens its lease to allow for clock drift"),
  HEIRS_WAIT(
      "heirs-wait", "no member acquires the leader key before the last leader's lease expires"),
  FIRST_READING(
      "first-reading",
      "an agent treats its first read from etcd as a sign of life from the leader"),
  STATUS_UNCHANGED(
      "status-unchanged",
      "the leader key is acquired only if no leader has shown a sign of life since"),
  TOLD_LEASE(
      "told-lease", "a leader publishes how long its lease can last, even after ttl is reduced"),
  TOLD_TIMELINE("told-timeline", "a leader publishes its timeline when it acquires the leader key"),
  ALL_AGREE("all-agree", "without etcd, a leader keeps running only if all members agree"),
  HEARD_WITHOUT_STORE(
      "heard-without-store", "members also wait for a leader that keeps running without etcd"),
  WAIT_AFTER_FULL(
      "wait-after-full", "members wait for a whole lease after a full etcd accepts writes again"),
  TOLD_UNBOUND("told-unbound", "members wait for a paused primary until its lease limits it again"),
  OWN_LEADERSHIP(
      "own-leadership", "a leader's writes to etcd are valid only during its own leadership"),
  EARLIER_OF_BOTH(
      "earlier-of-both",
      "the cluster leaves etcd only when no etcd lease outlasts the members' lease"),
  MARK_STAYS("mark-stays", "the key that marks a cluster as having left etcd never expires"),
  KNOWS_IT_LEFT(
      "knows-it-left", "a member that does not know that the cluster has left etcd does not serve"),
  OWN_ATTEMPT(
      "own-attempt", "a vote is valid only for the attempt to leave etcd in which it was cast"),
  USABLE_FIRST("usable-first", "a standby that clients can use is promoted first"),
  BOOTSTRAP_POSITION(
      "bootstrap-position", "a bootstrap waits for the WAL position of every member with data"),
  VOTES(
      "synchronous-votes",
      "in quorum mode, a leader has all WAL of enough synchronous set members"),
  COPY_CATCHES_UP(
      "copy-catches-up",
      "cloned or restored data is promoted only after it has caught up with a leader"),
  COPY_HAS_NO_VOTE(
      "copy-has-no-vote",
      "cloned or restored data confirms no candidate's WAL until it has caught up"),
  SET_OF_HEIR("synchronous-set", "a new leader joins the synchronous set before it is promoted"),
  FETCH("fetch", "a candidate fetches the WAL of a standby that is ahead but cannot be promoted"),
  FORCED_FETCH(
      "forced-fetch", "a forced candidate first fetches the WAL of the members that answer"),
  KEEPS_HOLDERS(
      "keeps-holders", "a new leader keeps the previous members of the synchronous set listed");

  private final String text;
  private final String sentence;

  EtcdRule(String text, String sentence) {
    this.text = text;
    this.sentence = sentence;
  }

  /** Whether random runs rarely hit the combination of faults that needs this rule. */
  public boolean isRare() {
    return switch (this) {
      case TOLD_LEASE, FROM_SENDING, EARLIER_OF_BOTH, TOLD_UNBOUND, OWN_ATTEMPT -> true;
      default -> false;
    };
  }

  /** Whether it matters only while a host stays off. */
  public boolean needsDrill() {
    return this == FETCH || this == FORCED_FETCH || this == KEEPS_HOLDERS;
  }

  /** Most rules are for safety. Without the others, the cluster stays without a primary. */
  public boolean isNoticedBy(RunReport.Kind kind) {
    return switch (kind) {
      case VIOLATION -> true;
      case NOT_WELL -> this == FETCH || this == KEEPS_HOLDERS;
      case ERROR -> false;
    };
  }

  public boolean needsLostData() {
    return this == COPY_CATCHES_UP || this == COPY_HAS_NO_VOTE;
  }

  public boolean needsFailsafeMode() {
    return this == ALL_AGREE || this == HEARD_WITHOUT_STORE;
  }

  /** Whether it matters only while the cluster leaves etcd. */
  public boolean needsLeaving() {
    return this == EARLIER_OF_BOTH
        || this == MARK_STAYS
        || this == KNOWS_IT_LEFT
        || this == OWN_ATTEMPT;
  }

  public String text() {
    return text;
  }

  /** The guarantee that this rule gives. */
  public String sentence() {
    return sentence;
  }
}
