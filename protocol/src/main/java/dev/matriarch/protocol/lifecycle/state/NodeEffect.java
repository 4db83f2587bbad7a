package dev.matriarch.protocol.lifecycle.state;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.GuardianRules;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncStep;
import java.time.Duration;
import java.util.Optional;

/** What the agent has to do after a step of the node machine. */
public sealed interface NodeEffect {
  /** Give the guardian this order, then answer with {@link NodeInput.Decide}. */
  record PrepareDecision(GuardianRules.Order order) implements NodeEffect {}

  /** Give the guardian this order. The lease was renewed, and there is nothing to decide. */
  record Renewed(GuardianRules.Order order) implements NodeEffect {}

  /** Observe PostgreSQL; the observation carries the {@code epoch}. */
  record Observe(long epoch) implements NodeEffect {}

  /** For the log. {@code basis} is the state before the decision is carried out. */
  record Decided(Decision decision, NodeState basis) implements NodeEffect {}

  /** Publish the member's status, and send a {@link NodeInput.Poll} within {@code pollIn}. */
  record Publish(Decision decision, Duration pollIn) implements NodeEffect {}

  record Answer(long id, OperatorAnswer answer) implements NodeEffect {}

  /** The agent may exit. PostgreSQL {@code runsOn} if the cluster is paused. */
  record Stopped(boolean runsOn) implements NodeEffect {}

  record Log(Level level, String text) implements NodeEffect {
    public enum Level {
      INFO,
      WARN,
      ERROR
    }
  }

  /** An effect on the election, or on etcd in its place. */
  sealed interface OnElection extends NodeEffect {}

  record Report(LocalPostgres local) implements OnElection {}

  record Identify(RecordChange change) implements OnElection {}

  /** Answered by {@link NodeInput.SyncSetDecided}. */
  record ChangeSyncSet(RecordChange.SetSyncSet change) implements OnElection {}

  /** Answered by {@link NodeInput.UpgradeDecided}. */
  record ProposeUpgrade(RecordChange change) implements OnElection {}

  /** Answered by {@link NodeInput.ProposalDecided}. */
  record ProposeReplacement(RecordChange.Replace change) implements OnElection {}

  /** Record where {@code timeline} began: by its history file, or else at {@code planned}. */
  record RecordFork(int timeline, Optional<Lsn> planned) implements OnElection {}

  /** See {@link dev.matriarch.protocol.election.state.ElectionInput.StepDown}. */
  record ReleaseLease(
      Optional<NodeId> successor,
      Optional<Position> walEnd,
      Optional<String> failure,
      Optional<String> plannedReason,
      Optional<Duration> stopTook)
      implements OnElection {}

  record Resign() implements OnElection {}

  record ForceElection(String reason, boolean fetches) implements OnElection {}

  /** An effect on operations, of which one runs at a time. */
  sealed interface OnOperation extends NodeEffect {}

  /** Begin any operation but a stop; answered by {@link NodeInput.OperationEnded}. */
  record Begin(Decision decision) implements OnOperation {}

  record BeginStop(StopMode mode) implements OnOperation {}

  record Cancel() implements OnOperation {}

  /** Stop PostgreSQL without waiting for the operation in progress. */
  record StopNow(boolean immediate) implements OnOperation {}

  /** The answer to {@link NodeInput.AboutToFollow}: if not allowed, start without an upstream. */
  record MayFollow(boolean allowed) implements OnOperation {}

  /** Start a guardian for a running postmaster. A primary needs a {@code deadline}. */
  record Adopt(Observation.Postmaster postmaster, Optional<Duration> deadline)
      implements OnOperation {}

  /**
   * Run the checkpoint before a planned stop, and wait at most {@code limit} for it. Answered by
   * {@link NodeInput.TransactionsListed} if there are old transactions, and then by {@link
   * NodeInput.CheckpointEnded}.
   */
  record RunCheckpoint(Duration limit) implements OnOperation {}

  /** Find out whether a restart would fail; answered by {@link NodeInput.StartChecked}. */
  record CheckStart() implements OnOperation {}

  /** End this WAL receiver if it still exists. PostgreSQL then starts another. */
  record Reconnect(Observation.Postmaster postmaster, int receiverPid) implements OnOperation {}

  /** Find the oldest transactions; answered by {@link NodeInput.TransactionsListed}. */
  record ListTransactions() implements OnOperation {}

  /**
   * Put the prepared data in place of the data directory, or discard it if that is no longer at its
   * checkpoint. This effect and the next are answered by {@link NodeInput.UpgradeSettled}.
   */
  record AdoptUpgrade() implements NodeEffect {}

  record DiscardUpgrade() implements NodeEffect {}

  /**
   * Put {@code directory}, if there is one, in place of the data directory, and write the
   * generation ID into the data; answered by {@link NodeInput.SwapEnded}.
   */
  record SwapData(Optional<String> directory, long generation) implements NodeEffect {}

  /** An effect on the virtual IP addresses. */
  sealed interface OnAddress extends NodeEffect {}

  record HoldAddress(Duration until) implements OnAddress {}

  /** Hold them without a deadline, because the cluster is paused. */
  record KeepAddress() implements OnAddress {}

  record DropAddress() implements OnAddress {}

  /** Send {@link NodeInput.AddressGone} once no interface has any of them. */
  record AwaitAddressGone(Duration since) implements OnAddress {}

  /** An effect on {@code synchronous_standby_names}. */
  sealed interface OnSync extends NodeEffect {}

  /** For the log. */
  record SyncPlanned(SyncStep step, Incarnation leader) implements OnSync {}

  /** This effect and the next two are answered by {@link NodeInput.SyncWorkEnded}. */
  record ApplyStandbyNames(StandbyNames names) implements OnSync {}

  /** Apply the setting on a standby, so that a promotion need not wait for it. */
  record PrepareStandbyNames(StandbyNames names) implements OnSync {}

  record ObserveStandbys() implements OnSync {}

  /** Write a WAL record, so that the standbys of an idle primary have one to replay. */
  record WriteMarker() implements OnSync {}

  /** Close the session that observes the standbys, which would delay the shutdown. */
  record EndSyncSession() implements OnSync {}

  /** A check of whether the primary can write. */
  sealed interface OnWrites extends NodeEffect {}

  /**
   * Try to commit as a client would.
   *
   * @param flushed the end of the flushed WAL after the last attempt, if known
   * @param due whether to commit even on an idle server
   */
  record TryCommit(long attempt, Duration timeout, Optional<Lsn> flushed, boolean due)
      implements OnWrites {}

  /** Check whether the commit attempt, which began {@code age} ago, waits for a CPU. */
  record CheckLoad(Observation.Postmaster postmaster, Duration age) implements OnWrites {}

  record MeasureSpace() implements OnWrites {}
}
