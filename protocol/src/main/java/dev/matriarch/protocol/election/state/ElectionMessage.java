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
 * What nodes say to each other about leadership. The network may lose, delay, reorder and double
 * any of it. For rolling upgrades a field is only added, and has a meaning when absent.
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

  /** The node that says it. */
  NodeId from();

  /**
   * The leader is there, and asks for its lease to be renewed.
   *
   * @param version of the record that the leader has stored last
   * @param number never the same twice from one leadership
   * @param ttlMs how long the lease shall last, milliseconds; {@link #NOTHING}: the leader only
   *     wants to be answered, and counts as silent
   * @param position of the leader's WAL, if its PostgreSQL runs
   * @param primary whether it runs as primary
   */
  record Beat(
      NodeId from,
      Version version,
      long number,
      long ttlMs,
      Optional<Position> position,
      boolean primary)
      implements ElectionMessage {
    /** In place of a time to live. */
    public static final long NOTHING = 0;
  }

  /**
   * The voter has granted the lease from the receipt of the beat {@code number}, and has {@code
   * version} of the record.
   *
   * @param patient absent: the voter is an agent of release 0.2.0, whose default {@code suspicion}
   *     is too short for today's default {@code heartbeat}
   * @param address it has also granted the {@link AddressLease}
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
    /** The number of no beat: nothing is granted, since the record is missing here. */
    public static final long NOTHING = 0;

    /** From an agent of this version. */
    public Granted(
        NodeId from, StoreId store, Ballot ballot, long number, Version version, boolean address) {
      this(from, store, ballot, number, version, true, address);
    }
  }

  /** Have you lost the leader too? Changes nothing. */
  record PreVote(NodeId from, long round, long knownTerm) implements ElectionMessage {
    /** The round of no candidacy: the sender only wants to know who is reachable. */
    public static final long INQUIRY = 0;
  }

  /**
   * The answer to a pre-vote.
   *
   * @param lost whether this node has no leader either
   * @param highestTerm the highest term seen in any message
   * @param standing what this node has to offer as a candidate
   */
  record Opinion(NodeId from, long round, boolean lost, long highestTerm, Candidacy standing)
      implements ElectionMessage {}

  /**
   * Promise me this ballot. Sent by its candidate.
   *
   * @param primaryOn the timeline on which the candidate's PostgreSQL runs as primary
   * @param fence whether the cluster is in synchronous mode as far as the candidate knows: also
   *     voters that do not know it are fenced first
   * @param ordered whether an operator wants it, also in a paused cluster; absent: nobody asked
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

    /** That nobody asked for. */
    public Prepare(Ballot ballot, Optional<Integer> primaryOn, boolean fence) {
      this(ballot, primaryOn, fence, false);
    }

    @Override
    public NodeId from() {
      return ballot.candidate();
    }
  }

  /**
   * The ballot is promised; the promise is on disk.
   *
   * @param position absent: not known yet, or no data
   * @param able whether the voter could lead itself
   * @param fenced whether under this promise no WAL reaches the voter but the candidate's
   * @param forgetful whether this store has no record, and an earlier one beside the same data may
   *     have had one; absent: it has not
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
      boolean forgetful)
      implements ElectionMessage {
    /** Of a voter that has forgotten nothing. */
    public Promise(
        NodeId from,
        StoreId store,
        Ballot ballot,
        Incarnation incarnation,
        Optional<VersionedRecord> accepted,
        Optional<Position> position,
        boolean able,
        boolean fenced) {
      this(from, store, ballot, incarnation, accepted, position, able, fenced, false);
    }
  }

  /**
   * A ballot, or a leadership that has been overtaken, is refused.
   *
   * @param refused the ballot that is refused
   * @param highestTerm a candidate needs a higher one
   * @param retryAfterMs a lease or a silence that is in the way ends then, milliseconds; 0: a
   *     higher ballot is in the way
   */
  record Refused(NodeId from, Ballot refused, long highestTerm, long retryAfterMs)
      implements ElectionMessage {}

  /** Store this record. Sent by the candidate of its ballot. */
  record Accept(VersionedRecord value) implements ElectionMessage {
    @Override
    public NodeId from() {
      return value.version().ballot().candidate();
    }
  }

  /**
   * Store this record, the first of a term that nobody has promised to its candidate. Sent by the
   * one that the last leader has left its place to. It is answered like {@link Accept}; but who has
   * promised the term, or a higher one, to another refuses.
   */
  record Inherit(VersionedRecord value) implements ElectionMessage {
    @Override
    public NodeId from() {
      return value.version().ballot().candidate();
    }
  }

  /** The version is stored, on disk; the lease is granted from its receipt. */
  record Accepted(NodeId from, StoreId store, Version version) implements ElectionMessage {}

  /**
   * The leader's PostgreSQL has stopped, and it gives its lease up.
   *
   * @param upTo the end of its WAL, after an orderly shutdown; absent: not known
   * @param because what made it go, for the history; absent: nothing wrong
   * @param occasion what it goes for although nothing is wrong, for the history
   * @param stopMs how long PostgreSQL was being stopped before, milliseconds, for the history;
   *     absent: not known
   * @param last the newest record that was chosen, if nothing was proposed after it; nothing will
   *     be any more. Absent: something was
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
    /** After a stop that was not measured, with something on its way. */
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
   * Stand: with your promise of {@code ballot} you have told of more WAL than its candidate has.
   * Sent by that candidate. Without it the receiver stands some moments later.
   */
  record Yield(Ballot ballot) implements ElectionMessage {
    @Override
    public NodeId from() {
      return ballot.candidate();
    }
  }
}
