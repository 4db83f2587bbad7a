package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.protocol.backup.ArchiverSuccession;
import dev.matriarch.protocol.backup.UnarchivedWalRules.Peers;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.backup.ArchiveRepair;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Keeps a former primary from destroying WAL that it has not archived. The files are set aside
 * before an operation can remove them, and archived in the background. No method blocks.
 */
public final class UnarchivedWalWatch {
  private static final Duration EVERY = Duration.ofSeconds(2);

  /** A leader that takes a backlog over has published it by then. */
  private static final Duration BACKLOG_KNOWN_AFTER = Duration.ofSeconds(15);

  /** A killed command ends at once, unless it is stuck in the kernel. */
  private static final Duration CANCEL_TIMEOUT = Duration.ofSeconds(5);

  private final PostgresHost host;
  private final NodeInbox inbox;
  private final ForeignTimelines foreign;
  private final RepeatedCheck rounds;
  private final UnarchivedWalArchiver archiver;
  private final ReentrantLock round = new ReentrantLock();
  private volatile Optional<Instant> examinedServer = Optional.empty();
  private Duration unsettledAt = Duration.ZERO;

  public UnarchivedWalWatch(
      PostgresHost host, NodeInbox inbox, Problems problems, ForeignTimelines foreign) {
    this.host = host;
    this.inbox = inbox;
    this.foreign = foreign;
    rounds = RepeatedCheck.ofArchive("archive the WAL that was set aside", EVERY, problems);
    archiver = new UnarchivedWalArchiver(host, problems, new WalOffers(host, foreign::archive));
  }

  /**
   * Prefixes the work of the operation that has just begun. A rewind or clone removes WAL at once,
   * and a standby at its next restartpoint.
   */
  public Supplier<OperationResult> before(NodeState node, Supplier<OperationResult> work) {
    var operation = node.work().busy().orElseThrow();
    var rebuilds = operation.rebuildsData();
    var mayStartStandby =
        operation == Operation.START_STANDBY
            || (operation == Operation.FENCE && node.postgres().standby().isEmpty());
    if (!rebuilds && !mayStartStandby) {
      return work;
    }
    if (rebuilds) {
      rounds.cancel();
    }
    var setAside = new WalSetAside(host, node.record());
    return () -> {
      try {
        if (rebuilds && round.tryLock(CANCEL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
          round.unlock();
        }
        setAside.run(rebuilds);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      } catch (IOException | UncheckedIOException e) {
        if (!Thread.currentThread().isInterrupted()) {
          host.archiveGap().record("this member could not set its unarchived WAL aside: " + e);
        }
      }
      return rebuilds && Thread.currentThread().isInterrupted()
          ? OperationResult.of(operation, new Outcome.Failed("canceled"))
          : work.get();
    };
  }

  /**
   * Called after each decision.
   *
   * @param own the backlog of this member, if it is the primary
   * @return what to publish
   */
  public Optional<ArchiveRepair> look(NodeState node, Optional<ArchiveBacklog> own, Duration now) {
    var isSettled = isOnLeadersTimeline(node);
    if (!isSettled || unsettledAt.isZero()) {
      unsettledAt = now;
    }
    if (node.work().isIdle() && !node.awaitsFirstStandby(now)) {
      var backlog =
          node.holdsLease()
              ? own.filter(_ -> !node.followsSource())
              : node.leaderStatus().flatMap(MemberStatus::archiveBacklog);
      var members = node.members().all().values();
      var settledFor = now.minus(unsettledAt);
      var mayArchive =
          isSettled
              && (backlog.isPresent() || settledFor.compareTo(BACKLOG_KNOWN_AFTER) > 0)
              && !ArchiverSuccession.awaitsPredecessor(members, settledFor);
      var timeline = mayArchive ? Optional.of(node.timeline()) : Optional.<Integer>empty();
      rounds.run(
          now,
          () ->
              runRound(
                  node,
                  new UnarchivedWalArchiver.View(
                      node.record(),
                      timeline,
                      foreign.numbers(),
                      Peers.of(node.self(), backlog, members),
                      backlog.filter(_ -> node.holdsLease()))));
    }
    return Optional.of(archiver.report()).filter(it -> !it.equals(ArchiveRepair.NONE));
  }

  public void close() {
    rounds.cancel();
  }

  /** Only then does the local history file say which WAL the cluster has kept. */
  private static boolean isOnLeadersTimeline(NodeState node) {
    if (node.holdsLease()) {
      return node.servesAsLeader();
    }
    var leader =
        node.leaderStatus()
            .filter(it -> node.followsSource() || it.role() == PgRole.PRIMARY)
            .flatMap(MemberStatus::timeline);
    return leader.equals(Optional.of(node.timeline()))
        && leader.equals(node.postgres().standby().map(InstanceStatus.Standby::timeline));
  }

  private void runRound(NodeState node, UnarchivedWalArchiver.View view)
      throws IOException, InterruptedException {
    round.lockInterruptibly();
    try {
      // For a standby that this agent has not started, and for files that have to be copied.
      var server = node.postgres().status().map(InstanceStatus::startedAt);
      if (node.postgres().standby().isPresent() && !server.equals(examinedServer)) {
        new WalSetAside(host, node.record()).run(true);
        examinedServer = server;
      }
      configureRecycling(node, view);
      archiver.run(view);
    } finally {
      round.unlock();
    }
  }

  /** Not during an election, which an operation could delay. */
  private void configureRecycling(NodeState node, UnarchivedWalArchiver.View view) {
    var loaded = node.postgres().loaded().filter(node.tasks().files()::isLoaded);
    if (view.timeline().isPresent()
        && loaded
            .filter(it -> it.keepsSegments() != host.unarchivedWal().mayHaveLinks())
            .isPresent()) {
      inbox.send(at -> new NodeInput.TaskAsked(at, NodeTask.CONFIGURE));
    }
  }
}
