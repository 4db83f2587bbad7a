package dev.matriarch.actors.operation;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.ShutdownCheckpoint;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.sql.RemovedWal;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.postgres.wal.WalFiles;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.timeline.Divergence;
import dev.matriarch.protocol.timeline.Divergence.LocalWal;
import dev.matriarch.protocol.timeline.Divergence.Origin;
import dev.matriarch.protocol.timeline.Rejoin;
import dev.matriarch.protocol.timeline.RejoinRules;
import dev.matriarch.protocol.timeline.TimelineHistory;
import dev.matriarch.protocol.timeline.WalGap;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Supplier;

/** Compares the local WAL with the leader's, to choose between following, rewinding and cloning. */
record WalComparison(PostgresHost host) {

  /** The blocking work of {@link Operation#COMPARE_WAL}. */
  Supplier<OperationResult> with(Upstream upstream, int timeline, NodeState node) {
    var dynamic = node.dynamic();
    var against = new OperationResult.Against(upstream.node(), node.term());
    var measured = node.data().measured();
    var isInexact =
        measured.isEmpty() && (node.readings().tags().isPassive() || node.followsSource());
    var running =
        measured
            .or(() -> node.postgres().standby().map(InstanceStatus.Standby::position))
            .map(it -> new LocalWal(Origin.REPLICA, it));
    return () -> {
      return switch (host.control()) {
        case ControlData.Reading.Unreadable(var reason) ->
            OperationResult.of(Operation.COMPARE_WAL, new Outcome.Failed(reason));
        case ControlData.Reading.Read(var control) -> {
          var replaced =
              RejoinRules.ifReplaced(node.data().systemIdentifier(), control.systemIdentifier());
          if (replaced.isPresent()) {
            yield result(replaced.get(), against);
          }
          var canRewind =
              host.settings().rewinds(dynamic)
                  && (control.walLogHints() || control.dataChecksums());
          var local =
              running
                  .map(it -> isInexact ? exact(it.end()) : it)
                  .or(() -> withoutSession(node))
                  .orElseGet(() -> stopped(control));
          var isStandbyLeader = node.followsSource() && upstream.source().isEmpty();
          var source =
              PgConnection.to(
                  upstream.postgres(), upstream.logins(host.agent(), dynamic).replication());
          var verdict = compared(local, source, timeline, canRewind, isStandbyLeader);
          if (verdict instanceof RejoinRules.Verdict.Unfit && measured.isEmpty()) {
            verdict =
                withoutIncompleteRecord(local, node)
                    .map(it -> compared(it, source, timeline, canRewind, isStandbyLeader))
                    .orElse(verdict);
          }
          var result = result(verdict, against);
          var follows =
              result.learned() instanceof Learned.WalCompared walCompared
                  && walCompared.rejoin() == Rejoin.FOLLOW;
          yield follows
              ? gap(upstream, node).map(it -> bridged(it, upstream, node, against)).orElse(result)
              : result;
        }
      };
    };
  }

  private OperationResult bridged(
      WalGap gap, Upstream leader, NodeState node, OperationResult.Against against) {
    try {
      var isImplied = RepositoryCatchUp.open(host, node, leader, gap);
      if (isImplied || removed(leader, node).hasArchive()) {
        return new OperationResult(
            Operation.COMPARE_WAL,
            new Outcome.Done(
                "the leader has removed WAL that the standby needs; waiting for the archive"),
            new Learned.NeedsArchive(gap, against, isImplied));
      }
    } catch (SQLException e) {
      return result(
          new RejoinRules.Verdict.Unknown("could not query the leader: " + e.getMessage()),
          against);
    }
    var isNewCopy = node.rejoining().isNewCopy();
    return result(
        new RejoinRules.Verdict.Unfit(gap.rejoin(isNewCopy), gap.text(isNewCopy)), against);
  }

  /** Without a WAL receiver, the status shows a new timeline only after the next restartpoint. */
  LocalWal exact(Position shown) {
    try {
      var server = new ReplicationProtocol(PgConnection.localReplication(host.settings()));
      return new LocalWal(Origin.REPLICA, server.identifySystem().position());
    } catch (SQLException e) {
      return new LocalWal(Origin.REPLICA, new Position(0, shown.lsn())); // judged as unknown
    }
  }

  /** A running standby's sample may end beyond the fork, in a record that is never replayed. */
  private Optional<LocalWal> withoutIncompleteRecord(LocalWal sample, NodeState node) {
    var replayed =
        node.postgres()
            .standby()
            .flatMap(InstanceStatus.Standby::replayed)
            .map(it -> new Position(sample.end().timeline(), it))
            .filter(it -> it.compareTo(sample.end()) < 0);
    try {
      return replayed.isPresent()
          ? Optional.of(
              new LocalWal(Origin.REPLICA, new WalFiles(host.dataDir()).end(replayed).position()))
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /**
   * A running standby that accepts no connections may have more WAL than its control file shows.
   */
  private Optional<LocalWal> withoutSession(NodeState node) {
    try {
      return node.postgres().postmaster().isPresent()
          ? Optional.of(
              new LocalWal(
                  Origin.REPLICA, new WalFiles(host.dataDir()).end(Optional.empty()).position()))
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty(); // it is not consistent yet
    }
  }

  private LocalWal stopped(ControlData control) {
    // A base backup that was never started says "in production", as its source was.
    if (ControlFile.awaitsBackupEnd(host.dataDir())
        && control.state() != ControlData.State.SHUT_DOWN) {
      return new LocalWal(Origin.REPLICA, control.newest());
    }
    if (control.state().isUncleanPrimary()) {
      return new LocalWal(Origin.CRASHED_PRIMARY, control.checkpoint());
    }
    return control.state() == ControlData.State.SHUT_DOWN
        ? new LocalWal(Origin.STOPPED_PRIMARY, ShutdownCheckpoint.end(host.dataDir(), control))
        : new LocalWal(
            Origin.REPLICA,
            control
                .minimumRecoveryEnd()
                .filter(WalComparison::isKnown)
                .orElse(control.checkpoint()));
  }

  private static boolean isKnown(Position position) {
    return position.timeline() > 0 && position.lsn().bytes() != 0;
  }

  private Optional<WalGap> gap(Upstream leader, NodeState node) {
    if (node.postgres()
        .seen()
        .filter(it -> it instanceof Observation.Seen.Starting starting && starting.awaitsWal())
        .isPresent()) {
      return removed(leader, node).gap(new WalFiles(host.dataDir()));
    }
    return node.postgres().postmaster().flatMap(_ -> removed(leader, node).gap());
  }

  private RemovedWal removed(Upstream leader, NodeState node) {
    var role = leader.reader(host.agent(), node.dynamic());
    return new RemovedWal(host.local(), PgConnection.to(leader.postgres(), role));
  }

  private RejoinRules.Verdict compared(
      LocalWal local,
      PgConnection source,
      int timeline,
      boolean canRewind,
      boolean isStandbyLeader) {
    try {
      var history =
          new ReplicationProtocol(source).timelineHistory(timeline).orElse(TimelineHistory.EMPTY);
      return RejoinRules.against(
          local, new Divergence.LeaderWal(timeline, history), canRewind, isStandbyLeader);
    } catch (SQLException e) {
      return new RejoinRules.Verdict.Unknown(
          "could not read the leader's timeline history: " + e.getMessage());
    }
  }

  static OperationResult result(RejoinRules.Verdict verdict, OperationResult.Against against) {
    return switch (verdict) {
      case RejoinRules.Verdict.Fit(var why) -> judged(why, Rejoin.FOLLOW, false, against);
      case RejoinRules.Verdict.Wait(var why) -> judged(why, Rejoin.FOLLOW, true, against);
      case RejoinRules.Verdict.Unfit(var rejoin, var why) -> judged(why, rejoin, true, against);
      case RejoinRules.Verdict.Unknown(var why) ->
          OperationResult.of(Operation.COMPARE_WAL, new Outcome.Failed(why));
    };
  }

  private static OperationResult judged(
      String why, Rejoin rejoin, boolean isObstacle, OperationResult.Against against) {
    var obstacle = isObstacle ? Optional.of(why) : Optional.<String>empty();
    return new OperationResult(
        Operation.COMPARE_WAL,
        new Outcome.Done(why),
        new Learned.WalCompared(rejoin, against, obstacle));
  }
}
