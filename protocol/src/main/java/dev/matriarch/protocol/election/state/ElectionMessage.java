package dev.matriarch.protocol.election.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.Version;
import dev.matriarch.protocol.record.VersionedRecord;
import java.util.Optional;

/**
 * The election's messages between agents. The network may drop, delay, reorder or duplicate any of
 * them. For rolling upgrades, fields are never renamed or removed, and a new field must have a
 * meaning when it is absent.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "t")
@JsonSubTypes({
  @JsonSubTypes.Type(value = ElectionMessage.Beat.class, name = "beat"),
  @JsonSubTypes.Type(value = ElectionMessage.Granted.class, name = "granted"),
  @JsonSubTypes.Type(value = ElectionMessage.PreVote.class, name = "canvass"),
  @JsonSubTypes.Type(value = ElectionMessage.Opinion.class, name = "opinion"),
  @JsonSubTypes.Type(value = ElectionMessage.Prepare.class, name = "prepare"),
  @JsonSubTypes.Type(value = ElectionMessage.Promise.class, name = "promise"),
  @JsonSubTypes.Type(value = ElectionMessage.Refused.class, name = "refused"),
  @JsonSubTypes.Type(value = ElectionMessage.Accept.class, name = "accept"),
  @JsonSubTypes.Type(value = ElectionMessage.Inherit.class, name = "inherit"),
  @JsonSubTypes.Type(value = ElectionMessage.Accepted.class, name = "accepted"),
  @JsonSubTypes.Type(value = ElectionMessage.Release.class, name = "release"),
  @JsonSubTypes.Type(value = ElectionMessage.Yield.class, name = "yield")
})
public sealed interface ElectionMessage {

  /** The sender. */
  NodeId from();

  /**
   * The leader's heartbeat, which requests a renewal of its lease.
   *
   * @param version of the newest record that the leader has stored
   * @param number unique within a leadership, so that a late reply cannot renew a later heartbeat
   * @param ttlMs the requested lease in milliseconds, or {@link #NO_LEASE}
   * @param position the end of the leader's WAL, if its PostgreSQL is running
   * @param primary whether its PostgreSQL is running as a primary
   * @param confirmed the highest that the leader knows of; empty from release 0.6.0
   */
  record Beat(
      NodeId from,
      Version version,
      long number,
      long ttlMs,
      Optional<Position> position,
      boolean primary,
      @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Confirmed> confirmed)
      implements ElectionMessage {
    /** As {@code ttlMs}: requests only a reply. Voters treat the leader as silent. */
    public static final long NO_LEASE = 0;

    /** Without a confirmed position. */
    public Beat(
        NodeId from,
        Version version,
        long number,
        long ttlMs,
        Optional<Position> position,
        boolean primary) {
      this(from, version, number, ttlMs, position, primary, Optional.empty());
    }
  }

  /**
   * The reply to a heartbeat: the voter has granted the lease from its receipt of heartbeat {@code
   * number}, and has {@code version} of the record.
   *
   * @param patient always true; without it, a leader of release 0.6.0 sends a heartbeat every 100
   *     ms
   * @param address whether the voter has also granted the {@link AddressLease}
   */
  record Granted(
      NodeId from,
      StoreId store,
      Ballot ballot,
      long number,
      Version version,
      boolean patient,
      boolean address)
      implements ElectionMessage {
    /** As {@code number}: nothing is granted, because the voter lacks the leader's record. */
    public static final long NOT_GRANTED = 0;

    /** From an agent of this version. */
    public Granted(
        NodeId from, StoreId store, Ballot ballot, long number, Version version, boolean address) {
      this(from, store, ballot, number, version, true, address);
    }
  }

  /**
   * Asks whether the receiver has also lost the leader. The reply binds no voter.
   *
   * @param proposing whether the sender is proposing its first record, or fetching WAL in a forced
   *     failover; its voters then start no election
   */
  record PreVote(
      NodeId from,
      long round,
      long knownTerm,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean proposing)
      implements ElectionMessage {
    /** As {@code round}: the sender asks for no pre-vote, and only checks who is reachable. */
    public static final long INQUIRY = 0;

    public PreVote(NodeId from, long round, long knownTerm) {
      this(from, round, knownTerm, false);
    }
  }

  /**
   * The reply to a pre-vote.
   *
   * @param lost whether the sender has no leader either
   * @param highestTerm the highest term that it has seen in any message
   * @param standing its qualifications as a candidate
   */
  record Opinion(NodeId from, long round, boolean lost, long highestTerm, Candidacy standing)
      implements ElectionMessage {}

  /**
   * A candidate's request for a promise (Paxos phase 1a; Raft's RequestVote).
   *
   * @param primaryOn the timeline on which the candidate's PostgreSQL is running as a primary
   * @param fence whether the candidate knows of synchronous mode; a voter then fences even if its
   *     own record is asynchronous
   * @param ordered whether an operator requested the campaign, which allows it during a pause
   * @param replaces whether the candidate is a caretaker that is going to replace the data
   */
  record Prepare(
      Ballot ballot,
      Optional<Integer> primaryOn,
      boolean fence,
      boolean ordered,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean replaces)
      implements ElectionMessage {

    public Prepare(Ballot ballot, Optional<Integer> primaryOn, boolean fence, boolean ordered) {
      this(ballot, primaryOn, fence, ordered, false);
    }

    /** For a campaign that no operator requested. */
    public Prepare(Ballot ballot, Optional<Integer> primaryOn, boolean fence) {
      this(ballot, primaryOn, fence, false);
    }

    @Override
    public NodeId from() {
      return ballot.candidate();
    }
  }

  /**
   * A vote (Paxos phase 1b): the voter has durably promised to reject lower ballots.
   *
   * @param accepted the newest record that it has stored
   * @param position the end of its WAL; empty if not known yet or without data
   * @param able whether the voter is eligible to be the leader itself
   * @param fenced whether it gets WAL from no node other than the candidate under this promise
   * @param forgetful whether it has no record, but may have lost one with an earlier state file
   * @param unmeasured whether it may have data, but has no position to report
   * @param exact whether the position was measured behind a fence, and is the end of the last
   *     complete record, from which the voter will follow
   * @param confirmed the highest that the voter has heard of; empty from release 0.6.0 and earlier
   */
  record Promise(
      NodeId from,
      StoreId store,
      Ballot ballot,
      Incarnation incarnation,
      Optional<VersionedRecord> accepted,
      Optional<Position> position,
      boolean able,
      boolean fenced,
      boolean forgetful,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean unmeasured,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean exact,
      @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Confirmed> confirmed)
      implements ElectionMessage {
    /** With a position that proves nothing about the voter's later confirmations. */
    public Promise(
        NodeId from,
        StoreId store,
        Ballot ballot,
        Incarnation incarnation,
        Optional<VersionedRecord> accepted,
        Optional<Position> position,
        boolean able,
        boolean fenced,
        boolean forgetful,
        boolean unmeasured) {
      this(
          from,
          store,
          ballot,
          incarnation,
          accepted,
          position,
          able,
          fenced,
          forgetful,
          unmeasured,
          false,
          Optional.empty());
    }

    /** From a voter that has not lost a record. */
    public Promise(
        NodeId from,
        StoreId store,
        Ballot ballot,
        Incarnation incarnation,
        Optional<VersionedRecord> accepted,
        Optional<Position> position,
        boolean able,
        boolean fenced) {
      this(from, store, ballot, incarnation, accepted, position, able, fenced, false, false);
    }
  }

  /**
   * Rejects the ballot of a candidate or of a superseded leader.
   *
   * @param refused the rejected ballot
   * @param highestTerm the term that a new ballot must exceed
   * @param retryAfterMs the milliseconds after which the same ballot may be tried again; 0 if the
   *     receiver is to try a higher ballot
   */
  record Refused(NodeId from, Ballot refused, long highestTerm, long retryAfterMs)
      implements ElectionMessage {}

  /** A request to store this record (Paxos phase 2a), from the candidate of its ballot. */
  record Accept(VersionedRecord value) implements ElectionMessage {
    @Override
    public NodeId from() {
      return value.version().ballot().candidate();
    }
  }

  /**
   * An {@link Accept} without a prepare phase, from the successor that the last leader named. A
   * voter refuses it if it has promised this or a higher term to another node.
   */
  record Inherit(VersionedRecord value) implements ElectionMessage {
    @Override
    public NodeId from() {
      return value.version().ballot().candidate();
    }
  }

  /** The version is on disk (Paxos phase 2b), and its leader has a grant from its receipt. */
  record Accepted(NodeId from, StoreId store, Version version) implements ElectionMessage {}

  /**
   * The leader's PostgreSQL has stopped, and the leader releases its lease.
   *
   * @param upTo the end of its WAL after a clean shutdown; empty if unknown
   * @param because the failure that made it step down; empty if there is none
   * @param occasion the reason for a planned step-down, for the history
   * @param stopMs the milliseconds that PostgreSQL took to stop, for the history; empty if unknown
   * @param last the leader's final chosen record; empty if a later proposal is in flight
   */
  record Release(
      Ballot ballot,
      Optional<NodeId> successor,
      Optional<Position> upTo,
      Optional<String> because,
      Optional<String> occasion,
      Optional<Long> stopMs,
      Optional<Version> last)
      implements ElectionMessage {
    /** Without the duration of the stop, and without a final record. */
    public Release(
        Ballot ballot,
        Optional<NodeId> successor,
        Optional<Position> upTo,
        Optional<String> because,
        Optional<String> occasion) {
      this(ballot, successor, upTo, because, occasion, Optional.empty(), Optional.empty());
    }

    @Override
    public NodeId from() {
      return ballot.candidate();
    }
  }

  /**
   * Tells a voter to campaign at once, like Raft's TimeoutNow: its promise showed more WAL than the
   * candidate of {@code ballot} has. If this is lost, the voter campaigns a little later.
   */
  record Yield(Ballot ballot) implements ElectionMessage {
    @Override
    public NodeId from() {
      return ballot.candidate();
    }
  }
}
