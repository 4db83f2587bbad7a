package dev.matriarch.protocol.node.state;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * The input of one decision: the node's goal, and what its agent observes at one moment.
 *
 * @param goal derived from the same {@code lease} and {@code orders}
 * @param guardianDeadline the deadline that the guardian enforces on its own
 * @param orders what the election needs done to PostgreSQL
 * @param fenceState whether the standby is cut off from WAL
 * @param configuredUpstream the upstream that this agent configured last; empty: none, or unknown
 * @param hasDataId the ID of the data directory is registered, and no new one is pending
 * @param busy the running operation
 * @param backingOff operations that must not start yet, because they have just failed or have to
 *     wait for other members
 * @param rejoin the result of comparing the local WAL with the current leader's
 * @param crashes consecutive failed promotions, or crashes of the primary soon after its start
 * @param needsHigherLimits WAL replay is paused until a restart with higher parameter values
 * @param noClusterExists a majority of the configured members, including this one, is reachable,
 *     and none of them knows a system identifier; the only voter needs no other member
 * @param obstacle why this node must not be promoted, such as a refusal of the operator's script
 * @param shuttingDownFor how long PostgreSQL has been in a shutdown that this agent did not request
 * @param successor the best failover candidate
 * @param predecessor the previous leader, if reachable; it gets the lease back if this node cannot
 *     be promoted
 * @param task requested work, done when nothing is more urgent
 * @param writePath what to do about a primary that does not commit
 * @param pause present if the cluster is paused or this member is in maintenance mode
 * @param superseded the cluster has replaced this data; once stopped, it is {@link Instance.Empty}
 */
public record HaView(
    NodeId self,
    Goal goal,
    Instance instance,
    LeaseView lease,
    GuardianDeadline guardianDeadline,
    ElectionOrders orders,
    FenceState fenceState,
    Optional<NodeId> configuredUpstream,
    boolean hasDataId,
    Optional<Operation> busy,
    Set<Operation> backingOff,
    Optional<Rejoin> rejoin,
    int crashes,
    boolean needsHigherLimits,
    boolean noClusterExists,
    Optional<String> obstacle,
    Optional<Duration> shuttingDownFor,
    Optional<NodeId> successor,
    Optional<NodeId> predecessor,
    Optional<NodeTask> task,
    WritePathVerdict writePath,
    TimeLimits timeLimits,
    Optional<Pause> pause,
    boolean superseded) {
  /** After this many consecutive crashes, the leader releases the lease. */
  public static final int CRASHES_MAX = 3;

  public HaView {
    backingOff = OrderedCopy.set(backingOff);
  }

  /**
   * Whether a standby has WAL that the leader of {@code record} does not have. Its WAL receiver
   * appears briefly on every failed attempt, which does not count as streaming.
   */
  public boolean isKnownToDiverge(Instance.Standby standby, ClusterRecord record) {
    return rejoin.filter(it -> it != Rejoin.FOLLOW).isPresent()
        && standby.source().filter(it -> it.timeline() == record.timeline()).isEmpty();
  }

  /** Whether the standby can receive WAL, judging by what the agent has configured. */
  public enum FenceState {
    /** It can: an upstream is configured, or the configuration is unknown. */
    OPEN,

    /** It cannot: PostgreSQL was started, or is being rebuilt, without an upstream. */
    CLOSED,

    /** It cannot, and the exact end of its WAL is known. */
    MEASURED
  }

  /**
   * The policy's time limits.
   *
   * @param silentPrimary how long an unresponsive primary is left running
   * @param brokenStream how long a standby may fail to stream before its WAL is compared
   * @param ending how long a standby may stay in a shutdown that the agent did not request; empty:
   *     indefinitely
   * @param promotionNeeds the least time before the guardian's deadline for a promotion to start
   */
  public record TimeLimits(
      Duration silentPrimary,
      Duration brokenStream,
      Optional<Duration> ending,
      Duration promotionNeeds) {}

  /**
   * The state of maintenance mode.
   *
   * @param ofCluster the whole cluster is paused; otherwise only this member, as a standby
   * @param endedByAgent the agent stopped PostgreSQL at an operator's request, so it also starts it
   */
  public record Pause(boolean ofCluster, boolean endedByAgent) {}

  /** What the guardian process does if the agent does nothing. */
  public sealed interface GuardianDeadline {
    /** There is no guardian: PostgreSQL is not running, or the agent did not start it. */
    record None() implements GuardianDeadline {}

    /** It lets PostgreSQL run. */
    record Open() implements GuardianDeadline {}

    /** It stops PostgreSQL in {@code left}; zero or less: it is doing so. */
    record In(Duration left) implements GuardianDeadline {}
  }
}
