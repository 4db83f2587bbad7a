package dev.matriarch.protocol.node.state;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import java.util.Optional;

/** What this node's PostgreSQL should be, whatever state it is in. */
public sealed interface Goal {
  /** The role that the lease gives this node, even while a shutdown or a fence overrides it. */
  Role role();

  /** The member to which this leader has to hand over now, at an operator's request. */
  default Optional<NodeId> handover() {
    return switch (role()) {
      case Primary primary -> primary.handover();
      case StandbyLeader leader -> leader.handover();
      default -> Optional.empty();
    };
  }

  /** The member that this standby follows in advance, because it is about to become the leader. */
  default Optional<NodeId> nextLeader() {
    return role() instanceof Standby standby ? standby.nextLeader() : Optional.empty();
  }

  /** The standby that this one is to stream from, if any. */
  default Optional<NodeId> parent() {
    return role() instanceof Standby standby && standby.feed() instanceof Feed.Parent parent
        ? Optional.of(parent.member())
        : Optional.empty();
  }

  /** Stopped, because the agent is shutting down. */
  record Down(Role role) implements Goal {}

  /** Neither writing nor receiving WAL, so that the voter can promise {@code ballot}. */
  record Fenced(Ballot ballot, Role role) implements Goal {}

  /** A goal that follows from the lease. */
  sealed interface Role extends Goal {
    @Override
    default Role role() {
      return this;
    }
  }

  /** The primary, on the timeline of {@code record}. */
  record Primary(ClusterRecord record, Optional<NodeId> handover) implements Role {}

  /**
   * The leader of a standby cluster: a standby of {@code source}.
   *
   * @param missingCopies how many synchronous standbys a demotion still waits for
   */
  record StandbyLeader(
      ClusterRecord record, StandbyCluster source, int missingCopies, Optional<NodeId> handover)
      implements Role {}

  /**
   * A standby of {@code source}.
   *
   * @param nextLeader replaces the source, but only for a standby that is already running on the
   *     timeline of {@code record}
   * @param passive no commit waits for it, so it may follow a leader before its WAL is measured
   */
  record Standby(
      NodeId leader,
      Source source,
      Optional<NodeId> nextLeader,
      Feed feed,
      boolean passive,
      ClusterRecord record)
      implements Role {}

  /** Where a running standby gets its WAL. */
  sealed interface Feed {
    /** By streaming from the source. */
    record Direct() implements Feed {}

    /**
     * By streaming from another standby.
     *
     * @param holds the end of that standby's WAL; empty while it is not fit to be followed
     */
    record Parent(NodeId member, Optional<Lsn> holds) implements Feed {}

    /** From the WAL archive only. */
    record Archive() implements Feed {}
  }

  /**
   * Ready for an election, because the cluster has no leader.
   *
   * @param usesSourceSlot it streams through the source's slot, which the next leader needs
   */
  record Leaderless(Optional<ClusterRecord> known, boolean usesSourceSlot) implements Role {
    public Leaderless(Optional<ClusterRecord> known) {
      this(known, false);
    }
  }

  /** Anything but a primary: the voter has failed, so this node cannot learn who the leader is. */
  record NotVoting() implements Role {}

  /** Unchanged until the voter state file is loaded. */
  record Undecided() implements Role {}

  /**
   * The member that a standby streams from, rewinds against and clones.
   *
   * @param ready it can be cloned and rewound against
   * @param addressed the address of its PostgreSQL is known
   */
  record Source(NodeId member, boolean ready, boolean addressed) {}
}
