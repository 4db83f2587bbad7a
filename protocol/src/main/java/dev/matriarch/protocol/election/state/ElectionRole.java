package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.VersionedRecord;
import dev.matriarch.protocol.record.Voter;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;

/** A node's role: follower, one of the phases of a campaign, or leader. It votes in every role. */
public sealed interface ElectionRole {

  /**
   * A follower, with or without a leader.
   *
   * @param tryAfter the end of its back-off; it does not campaign earlier
   */
  record Idle(Duration tryAfter) implements ElectionRole {}

  /**
   * Asking the others whether they have lost the leader too.
   *
   * @param askAgainAt when to ask those who have not answered
   */
  record PreVoting(
      long round,
      Duration startedAt,
      Map<NodeId, ElectionMessage.Opinion> replies,
      Duration askAgainAt)
      implements ElectionRole {}

  /** The pre-vote succeeded. The node waits for its grant to expire and for better candidates. */
  record Waiting(Duration until, String reason) implements ElectionRole {}

  /**
   * Collecting promises (Paxos phase 1).
   *
   * @param previousLease in a re-election, the lease of this node's previous term
   * @param fence whether the voters were told to fence first
   * @param askAgainAt when to ask each voter again that has not promised
   */
  @RecordBuilder
  record Preparing(
      Ballot ballot,
      Purpose purpose,
      Duration startedAt,
      Map<NodeId, ElectionMessage.Promise> promises,
      Map<NodeId, Duration> askAgainAt,
      boolean fence,
      Optional<PreviousLease> previousLease)
      implements ElectionRole, ElectionRolePreparingBuilder.With {}

  /** Waiting for a quorum to store the first record of this node's term (Paxos phase 2). */
  record Accepting(Proposal proposal, Purpose purpose, Optional<PreviousLease> previousLease)
      implements ElectionRole {}

  /**
   * The leader.
   *
   * @param chosen the newest record that a quorum has stored
   * @param lease the lease as of the newest heartbeat that a quorum answered
   * @param heartbeats recent and unanswered heartbeats, by number
   * @param unanswered the number of heartbeats sent since a quorum last replied, capped
   * @param proposal the next record, while it is in flight
   * @param queue the requests that wait for that proposal
   */
  record Leading(
      VersionedRecord chosen,
      Lease lease,
      SortedMap<Long, SentHeartbeat> heartbeats,
      long nextNumber,
      Duration nextHeartbeatAt,
      int unanswered,
      Optional<Proposal> proposal,
      List<Request> queue)
      implements ElectionRole {}

  /** The right to run PostgreSQL as the primary until {@code until}, on this node's clock. */
  record Lease(Ballot ballot, Duration until) {
    /** The end of a lease that has not been granted yet. */
    public static final Duration AWAITED = Duration.ZERO;

    public boolean isLive(Duration now) {
      return now.compareTo(until) < 0;
    }
  }

  /**
   * The lease that a leader keeps from its previous term during a re-election.
   *
   * @param chosen the last chosen record of that term; a later proposal may never be chosen
   */
  record PreviousLease(Lease lease, VersionedRecord chosen) {}

  /** Why a node campaigns. */
  sealed interface Purpose {
    /**
     * To become the leader.
     *
     * @param reason for the history
     * @param forcedAt when the campaign began, if an operator has forced it
     * @param fetch present if the candidate fetches what it can before it accepts a loss
     */
    record Lead(String reason, Optional<Duration> forcedAt, Optional<ForcedFetch> fetch)
        implements Purpose {
      public static Lead because(String reason) {
        return new Lead(reason, Optional.empty(), Optional.empty());
      }

      public static Lead forced(String reason, Duration now) {
        return new Lead(reason, Optional.of(now), Optional.empty());
      }

      /** Whether an operator has accepted that acknowledged commits may be lost. */
      public boolean acceptsLoss() {
        return forcedAt.isPresent();
      }

      public Lead withFetch(Optional<ForcedFetch> next) {
        return new Lead(reason, forcedAt, next);
      }
    }

    /**
     * To become the leader as the named successor, without a prepare phase.
     *
     * @param reason for the history
     */
    record Inherit(String reason) implements Purpose {}

    /**
     * To act as a caretaker: to apply one change while there is no leader, without becoming one.
     */
    record Caretaker(Request request) implements Purpose {}
  }

  /** A requested change of the record; {@code id} identifies it in the outcome. */
  record Request(long id, RecordChange change, Duration receivedAt) {}

  /**
   * A record that has been sent to the voters and is not chosen yet.
   *
   * @param request empty for a change that the node makes on its own
   */
  record Proposal(
      Optional<Request> request,
      VersionedRecord value,
      Set<Voter> storedBy,
      Duration sentAt,
      Duration sendAgainAt) {}

  /** A heartbeat, and the voters that have replied to it. */
  record SentHeartbeat(Duration sentAt, long ttlMs, Set<Voter> answeredBy, Duration lastReplyAt) {
    /** Counted from the last reply, so that a voter behind a slow link stays reachable. */
    public Duration recentUntil(ElectionTiming timing) {
      var until = lastReplyAt.plus(timing.standbyTimeout());
      var limit = sentAt.plus(timing.suspicion());
      return until.compareTo(limit) < 0 ? until : limit;
    }
  }
}
