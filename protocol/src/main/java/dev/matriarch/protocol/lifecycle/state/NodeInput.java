package dev.matriarch.protocol.lifecycle.state;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.lifecycle.state.request.PlannedStop;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.postgres.CommitAnswer;
import dev.matriarch.protocol.postgres.LoginAnswer;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.OpenTransaction;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.record.PreparedUpgrade;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.Procedure;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/** What happens to a node. {@code now} is the host's monotonic clock. */
public sealed interface NodeInput {
  Duration now();

  /** The time of {@link NodeEffect.Publish#pollIn} has passed. */
  record Poll(Duration now) implements NodeInput {}

  /**
   * Something has changed that is part of the {@link HostObservations} or of the member's status.
   */
  record Changed(Duration now) implements NodeInput {}

  /** The answer to {@link NodeEffect.PrepareDecision}. No other input may come between the two. */
  record Decide(Duration now, HostObservations readings) implements NodeInput {}

  /** The leadership or the election's orders have changed, or the lease was renewed. */
  record Leadership(Duration now, ElectionView view) implements NodeInput {}

  record MembersHeard(Duration now, SortedMap<NodeId, MemberStatus> members) implements NodeInput {}

  /**
   * The answer to {@link NodeEffect.Observe}.
   *
   * @param postmasterRuns whether the process that the guardian watches exists
   */
  record Observed(Duration now, Observation observation, boolean postmasterRuns)
      implements NodeInput {}

  /** The standby of a named successor has received WAL up to {@code end}. */
  record WalReceived(Duration now, Position end) implements NodeInput {}

  /** A primary that is being stopped has written its shutdown checkpoint. */
  record ShutDown(Duration now, String systemIdentifier, Position checkpoint)
      implements NodeInput {}

  /** The watched postmaster has exited, {@code byGuardian} if its deadline had passed. */
  record PostmasterExited(Duration now, boolean byGuardian) implements NodeInput {}

  /** A guardian has started, or {@link NodeEffect.Adopt} has failed. */
  record AdoptionEnded(Duration now) implements NodeInput {}

  /** A clone or rewind is about to start the standby; see {@link NodeEffect.MayFollow}. */
  record AboutToFollow(Duration now) implements NodeInput {}

  record OperationEnded(Duration now, OperationResult result, boolean postmasterRuns)
      implements NodeInput {}

  record SyncWorkEnded(Duration now, boolean failed) implements NodeInput {}

  record SyncSetDecided(Duration now, ElectionEffect.Verdict verdict) implements NodeInput {}

  record CommitTried(Duration now, long attempt, CommitAnswer answer) implements NodeInput {}

  record LoginTried(Duration now, LoginAnswer answer) implements NodeInput {}

  /** A TCP connection to the PostgreSQL of another member was tried. */
  record PeerTried(Duration now, NodeId member, boolean connected) implements NodeInput {}

  /** A background job needs a restart of the standby. It lapses with a promotion. */
  record RestartNeeded(Duration now, String why) implements NodeInput {}

  record StartChecked(Duration now, Optional<String> failure) implements NodeInput {}

  record LoadChecked(Duration now, boolean waitsForCpu) implements NodeInput {}

  record SpaceMeasured(Duration now, Optional<WalSpace> space) implements NodeInput {}

  record CheckpointEnded(Duration now, Outcome outcome) implements NodeInput {
    public CheckpointEnded(Duration now, boolean isInTime) {
      this(now, isInTime ? new Outcome.Done("checkpoint completed") : PlannedStop.LATE_CHECKPOINT);
    }
  }

  /** PostgreSQL's log gives this reason for a replica's lack of progress. */
  record CauseLogged(Duration now, String cause) implements NodeInput {}

  record TransactionsListed(Duration now, List<OpenTransaction> oldest) implements NodeInput {}

  /** The primary's slots after the checkpoint of a planned stop. */
  record SlotsListed(Duration now, List<ReplicationSlot> slots) implements NodeInput {}

  /** The state of a PgBouncer process on this host has changed. */
  record PoolersReported(Duration now, List<PoolerReport> poolers) implements NodeInput {}

  /** The answer to {@link NodeEffect.AwaitAddressGone}. */
  record AddressGone(Duration now, Duration since) implements NodeInput {}

  /** The agent is to stop, and PostgreSQL with it; answered by {@link NodeEffect.Stopped}. */
  record StopAsked(Duration now) implements NodeInput {}

  record TaskAsked(Duration now, NodeTask task) implements NodeInput {}

  /** One at a time; answered within {@code timeout} by a {@link NodeEffect.Answer}. */
  record RestartAsked(Duration now, long id, Duration timeout) implements NodeInput {}

  /**
   * The leader is to keep its primary stopped for at most {@code limit}. The {@link
   * NodeEffect.Answer} comes when the upgrade is proposed or aborted.
   */
  record OutageAsked(Duration now, long id, Duration limit) implements NodeInput {}

  record OutageCanceled(Duration now, String why) implements NodeInput {}

  /** The data is durable. An agent that starts sends this before its first decision. */
  record UpgradePrepared(Duration now, PreparedUpgrade data) implements NodeInput {}

  record UpgradeDecided(Duration now, ElectionEffect.Verdict verdict) implements NodeInput {}

  /** The prepared data was adopted or discarded. */
  record UpgradeSettled(Duration now) implements NodeInput {}

  /**
   * Answered by a {@link NodeEffect.Answer} with the same {@code id}.
   *
   * @param elsewhere the request was stored in etcd for another leader; this node only waits
   * @param stopTimeout how long PostgreSQL may take to stop
   */
  record SwitchoverAsked(
      Duration now, long id, SwitchoverRequest request, boolean elsewhere, Duration stopTimeout)
      implements NodeInput {}

  /** An input for a {@link Procedure}. A {@link NodeEffect.Answer} follows each with an ID. */
  sealed interface OfProcedure extends NodeInput {}

  /** It is refused while another procedure runs. */
  record ProcedureAsked(Duration now, long id, Procedure procedure) implements OfProcedure {}

  record ProcedureEnded(Duration now, Procedure procedure) implements OfProcedure {}

  /** PostgreSQL is to stop although the cluster is paused, and to stay down. */
  record ServerStopAsked(Duration now, long id) implements OfProcedure {}

  /** See {@link NodeEffect.SwapData}. The cluster must be paused, and PostgreSQL stopped. */
  record SwapAsked(Duration now, long id, Optional<String> directory, long generation)
      implements OfProcedure {}

  record SwapEnded(Duration now, Outcome outcome) implements OfProcedure {}

  /** The change is proposed until it is chosen, for somewhat longer than {@code ttl}. */
  record ProposalAsked(Duration now, long id, RecordChange.Replace change) implements OfProcedure {}

  record ProposalDecided(Duration now, RecordChange.Replace change, ElectionEffect.Verdict verdict)
      implements OfProcedure {}
}
