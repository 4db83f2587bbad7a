package dev.matriarch.protocol.lifecycle.standby;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.Stall;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.postgres.ServerLog;
import dev.matriarch.protocol.timeline.Rejoin;
import java.time.Duration;
import java.util.Optional;

/** Notices a replica that makes no progress, whatever the reason, and reports or replaces it. */
public final class StallRules {
  /** A reconnection or a restart takes less than this. */
  private static final Duration REPORT_AFTER = Duration.ofSeconds(10);

  /** Longer than a query may hold up replay by default. */
  private static final Duration REPORT_SLOW_AFTER = Duration.ofMinutes(1);

  /** A clone is expensive, so a slow archive or a passing fault gets this long. */
  private static final Duration CLONE_AFTER = Duration.ofMinutes(2);

  /** Nobody has asked for the repository, so it must not hold up a clone for long. */
  private static final Duration CLONE_AFTER_IMPLIED = Duration.ofSeconds(30);

  private StallRules() {}

  /** After each observation. */
  public static void observed(NodeTurn turn) {
    var node = turn.node();
    var replayed =
        node.postgres().standby().flatMap(InstanceStatus.Standby::replayed).orElse(Lsn.ZERO);
    var stall =
        turn.rejoining
            .stall()
            .filter(it -> replayed.compareTo(it.replayed()) <= 0)
            .orElseGet(() -> new Stall(turn.now, replayed, Optional.empty(), Optional.empty()));
    turn.rejoining =
        turn.rejoining.with(Optional.of(stall).filter(_ -> shouldReplay(node, replayed)));
  }

  private static boolean shouldReplay(NodeState node, Lsn replayed) {
    var leader =
        node.leaderStatus().filter(it -> !node.holdsLease() && it.state() == PgState.RUNNING);
    if (node.isPaused()
        || node.isInMaintenance()
        || (leader.isEmpty() && node.ownSource().isEmpty())) {
      return false;
    }
    var lag =
        leader.flatMap(it -> it.location().or(it::replayed)).map(replayed::bytesBehind).orElse(0L);
    // The archive lacks the segment that is being written.
    var isArchived =
        node.writes().disk().space().filter(it -> lag > 2 * it.segmentBytes()).isPresent();
    return node.postgres()
        .standby()
        .map(it ->
            !it.replayDelayed()
                && (node.receivesOnlyFromArchive() ? isArchived : lag > 0 || !it.isStreaming()))
        .orElse(true);
  }

  public static void logged(NodeTurn turn, String cause) {
    turn.rejoining = turn.rejoining.with(turn.rejoining.stall().map(it -> it.with(cause)));
  }

  /** The standby needs WAL that only its archive could still have. */
  public static OperationResult.Learned.WalCompared judge(
      NodeTurn turn, OperationResult.Learned.NeedsArchive found) {
    var gap = found.gap();
    var patience = found.isImplied() ? CLONE_AFTER_IMPLIED : CLONE_AFTER;
    var isNewCopy = turn.rejoining.isNewCopy();
    var stall =
        turn.rejoining
            .stall()
            // A standby that accepts no connections shows its progress only here.
            .map(it ->
                it.replayed().compareTo(gap.from()) < 0
                    ? new Stall(turn.now, gap.from(), Optional.empty(), Optional.empty())
                    : it)
            .filter(it -> it.replayed().equals(gap.from()))
            .map(it -> it.gapFound(turn.now));
    turn.rejoining = turn.rejoining.with(stall.or(turn.rejoining::stall));
    if (stall.flatMap(Stall::gapSince).filter(it -> turn.hasCome(it.plus(patience))).isPresent()) {
      return new OperationResult.Learned.WalCompared(
          gap.rejoin(isNewCopy), found.against(), Optional.of(gap.text(isNewCopy)));
    }
    var next =
        isNewCopy
            ? "run: matriarch reinit " + turn.member.id()
            : "the member is reinitialized after %d s".formatted(patience.toSeconds());
    return new OperationResult.Learned.WalCompared(
        Rejoin.FOLLOW,
        found.against(),
        stall
            .filter(it -> it.hasLasted(REPORT_AFTER, turn.now))
            .map(_ ->
                "%s. Check %s. If the archive does not deliver that WAL, %s"
                    .formatted(
                        gap.text(false),
                        found.isImplied() ? "the backup repository" : "restore_command",
                        next)));
  }

  /**
   * Why a server that keeps exiting has to be cloned. Clients can influence the log, so it never
   * condemns a server that is running.
   */
  public static Optional<String> damage(NodeState node, Duration now) {
    return node.rejoining()
        .stall()
        .filter(it -> it.hasLasted(CLONE_AFTER, now))
        .filter(_ ->
            !node.rejoining().isNewCopy()
                && !node.holdsLease()
                && node.instance(now) instanceof Instance.Stopped)
        .flatMap(Stall::cause)
        .filter(ServerLog::showsDamage)
        .map("the data directory is damaged: "::concat);
  }

  /**
   * For operators: the symptom, PostgreSQL's message and the remedy.
   *
   * @param known what the agent itself has found, which replaces the symptom
   */
  public static Optional<String> trouble(NodeState node, Optional<String> known, Duration now) {
    var standby = node.postgres().standby();
    var stall = node.rejoining().stall().filter(it -> it.hasLasted(REPORT_AFTER, now));
    if (stall.isEmpty()
        || node.work().rebuildsData()
        || (known.isPresent() && standby.isPresent())) {
      return known;
    }
    if (standby.filter(InstanceStatus.Standby::replayPaused).isPresent()) {
      return Optional.of("WAL replay is paused. To continue, run: SELECT pg_wal_replay_resume()");
    }
    var cause = stall.get().cause();
    var isCutOff =
        standby
            .filter(it ->
                !node.receivesOnlyFromArchive()
                    && (!it.isStreaming()
                        || node.leader().filter(node.health().reach()::misses).isPresent()))
            .isPresent();
    if (cause.isEmpty()
        && (known.isPresent() || !(isCutOff || stall.get().hasLasted(REPORT_SLOW_AFTER, now)))) {
      return known;
    }

    var symptom =
        known.orElse(
            standby.isPresent() || node.reported().state() == PgState.RUNNING
                ? "replication is making no progress"
                : "PostgreSQL has not started yet");
    return Optional.of(
        symptom
            + cause
                .filter(it -> !symptom.contains(it))
                .map("; PostgreSQL reports: "::concat)
                .orElse("")
            + ". "
            + cause.map(it -> advice(node, it)).orElseGet(() -> advice(node)));
  }

  private static String advice(NodeState node, String cause) {
    if (!node.holdsLease()
        && (ServerLog.showsDamage(cause) || ServerLog.showsUnreadableWal(cause))) {
      return "Check its disk. To replace its data, run: matriarch reinit " + node.self();
    }
    return ServerLog.showsOtherWal(cause) && !node.holdsLease()
        ? "Its WAL may differ from the leader's. Before you reinitialize it, see \"Standby is ahead"
            + " of the leader\" in the manual"
        : "Fix the cause, and the member recovers automatically";
  }

  private static String advice(NodeState node) {
    if (node.leader().filter(node.health().reach()::misses).isPresent()) {
      return "Check the network, because this host cannot connect to the leader's PostgreSQL";
    }
    if (node.postgres().standby().filter(InstanceStatus.Standby::isStreaming).isPresent()) {
      return "Check its disk, and look for queries that block WAL replay";
    }
    return node.receivesOnlyFromArchive()
        ? "Check the WAL archive and restore_command"
        : "Check the logs of its PostgreSQL and its agent";
  }
}
