package dev.matriarch.protocol.lifecycle.health;

import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.commit.Writes;
import dev.matriarch.protocol.lifecycle.state.request.Switchover;
import dev.matriarch.protocol.lifecycle.state.request.SwitchoverStep;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.node.state.WritePathVerdict;
import dev.matriarch.protocol.node.writepath.Downtime;
import dev.matriarch.protocol.node.writepath.RecentStandbys;
import dev.matriarch.protocol.node.writepath.WritePathRules;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.LoginFault;
import dev.matriarch.protocol.postgres.WritePath;
import dev.matriarch.protocol.status.server.WritePathStatus;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** Collects what {@link WritePathRules} need to judge a leader that cannot write. */
public final class WriteRules {
  private static final String ENDING =
      "PostgreSQL received a shutdown request from outside the agent";

  private WriteRules() {}

  public static void judge(NodeTurn turn) {
    if (turn.member.witness()) {
      return;
    }
    var node = turn.node();
    var before = node.writes();
    var instance = node.instance(turn.now);
    // An unobserved server may have exited, and measuring early costs nothing.
    var disk =
        before.disk().after(instance.isDown() || instance instanceof Instance.Unobserved, turn.now);
    if (disk.measuring() && !before.disk().measuring()) {
      turn.emit(new NodeEffect.MeasureSpace());
    }
    var downtime =
        before
            .downtime()
            .after(node.lease(), instance, node.work().busy(), disk.room(turn.now), turn.now);
    if (before.downtime().hasRoomAgain(downtime.room())) {
      turn.retries = turn.retries.allow(Operation.START_PRIMARY);
    }
    var writes = node.holdsLease() && (node.ownSource().isEmpty() || instance.runsAsPrimary());
    var tenure =
        writes ? Optional.of(tenure(node, instance, turn.now)) : Optional.<Writes.Tenure>empty();
    CommitRules.advance(turn, instance);
    turn.writes = new Writes(disk, downtime, tenure, before.verdict());
    var verdict =
        tenure
            .map(it -> verdict(turn.node(), it, instance, turn.now))
            .map(it ->
                it instanceof WritePathVerdict.Fine
                    ? ReachRules.verdict(turn.node(), turn.now)
                    : it)
            .orElseGet(WritePathVerdict.Fine::new);
    turn.writes = new Writes(disk, downtime, tenure, verdict);
  }

  private static Writes.Tenure tenure(NodeState node, Instance instance, Duration now) {
    var before =
        node.writes()
            .tenure()
            .orElseGet(
                () -> new Writes.Tenure(now, Optional.empty(), RecentStandbys.NONE, Map.of()));
    var streaming = node.members().streaming();
    node.postgres()
        .status()
        .ifPresent(it ->
            it.walSenders()
                .forEach(sender -> node.members().servedBy(sender).ifPresent(streaming::add)));
    var standbys = before.standbys().after(streaming, instance instanceof Instance.Primary, now);
    var confirmed = new HashMap<>(before.confirmed());
    confirmed.putAll(node.members().confirmed(node.postgres().status()));
    confirmed.keySet().retainAll(standbys.nodes());
    var end = node.postgres().primary().map(InstanceStatus.Primary::flushed).or(before::end);
    return new Writes.Tenure(before.since(), end, standbys, Collections.unmodifiableMap(confirmed));
  }

  private static WritePathVerdict verdict(
      NodeState node, Writes.Tenure tenure, Instance instance, Duration now) {
    // The decision to leave holds until PostgreSQL is down, so that it is not started in between.
    if (node.writes().verdict() instanceof WritePathVerdict.StepDown stepDown
        && (!(instance instanceof Instance.Primary) || !node.work().isIdle())) {
      return stepDown;
    }
    var ordered =
        node.switchover()
            .map(Switchover::plan)
            .filter(it -> it.steps().equals(SwitchoverStep.ON_FAILED_LEADER))
            .filter(it -> it.term() == node.term());
    if (ordered.isPresent()) {
      return new WritePathVerdict.StepDown(ordered.get().successor(), "manual failover", false);
    }
    var dynamic = node.dynamic();
    var downtime = node.writes().downtime();
    var busy = node.work().busy();
    var path = path(node, now);
    var isHealthy = path instanceof WritePath.Unknown && downtime.equals(Downtime.NONE);
    if (isHealthy) {
      return new WritePathVerdict.Fine();
    }
    var successor = successor(node, tenure, false, _ -> true);
    var handsOverFaster =
        node.isSynchronous()
            && successor
                .flatMap(node.members()::of)
                .filter(it ->
                    WritePathRules.handsOverFaster(
                        instance,
                        busy,
                        downtime.room(),
                        node.syncSet().orElseThrow(),
                        tenure.standbys().nodes(),
                        it.toReplay()))
                .isPresent();
    return WritePathRules.judge(
        new WritePathRules.View(
            dynamic.commitTimeout(),
            dynamic.pause(),
            dynamic.onDiskFull(),
            dynamic.diskFullLeadsAtLeast(),
            path,
            downtime.room(),
            node.eligibility().crashes(),
            downtime.lasting(instance, busy, now),
            WritePathRules.startTimeout(
                dynamic.primaryStartTimeout(), node.isSynchronous(), handsOverFaster),
            now.minus(tenure.since()),
            successor,
            successor(node, tenure, true, _ -> true)));
  }

  /** Whether this leader cannot commit, and stays or still waits for its crashed primary. */
  public static boolean remainsWithoutCommits(NodeState node, Duration now) {
    return (node.writes().verdict() instanceof WritePathVerdict.RemainLeader
            || node.writes().downtime().since().isPresent())
        && !node.dynamic().pause()
        && !(node.servesAsLeader() && isCalm(node, now));
  }

  /** Whether an automatic failover would accept this member, apart from its free space. */
  public static boolean couldSucceed(NodeState node, NodeId member) {
    return node.writes()
        .tenure()
        .flatMap(it -> successor(node, it, false, member::equals))
        .isPresent();
  }

  /** While etcd is full, no member could take over a released lease. */
  private static Optional<NodeId> successor(
      NodeState node, Writes.Tenure tenure, boolean needsRoom, Predicate<NodeId> among) {
    if (node.election().view().dcsFull()) {
      return Optional.empty();
    }
    return WritePathRules.successor(
        node.members().all().values().stream().filter(it -> among.test(it.node())).toList(),
        new WritePathRules.Requirements(
            node.self(),
            tenure.end(),
            tenure.standbys().nodes(),
            tenure.confirmed(),
            node.syncSet(),
            node.dynamic().maximumLagOnFailoverBytes(),
            needsRoom),
        node.ranking());
  }

  private static WritePath path(NodeState node, Duration now) {
    var health = node.commits().health();
    var ending = endingFor(node, now).filter(it -> it.compareTo(health.notCommittedFor()) >= 0);
    if (ending.isPresent()) {
      return new WritePath.Failing(WritePath.Fault.ENDING, ending.get(), ENDING);
    }
    // Test commits load no session libraries.
    var logins = node.health().logins();
    var library =
        logins
            .failedFor(node.dynamic().commitTimeout())
            .filter(it -> it.fault() == LoginFault.MISSING_LIBRARY);
    if (library.isPresent()) {
      return new WritePath.Failing(
          WritePath.Fault.BROKEN, logins.at().minus(logins.since()), library.get().why());
    }
    var cause = CommitRules.cause(node);
    return health.failingFor().isZero()
        ? new WritePath.Unknown()
        : new WritePath.Failing(cause.fault(), health.notCommittedFor(), cause.why());
  }

  private static Optional<Duration> endingFor(NodeState node, Duration now) {
    return node.postgres()
        .shuttingDownSince()
        .filter(_ -> node.holdsLease() && node.instance(now).runsAsPrimary())
        .map(now::minus);
  }

  public static boolean isCalm(NodeState node, Duration now) {
    return node.commits().health().isCalm() && endingFor(node, now).isEmpty();
  }

  /** The leader reports a full disk through {@link #status}, once its commits fail. */
  public static Optional<String> diskProblem(NodeState node) {
    return node.writes()
        .disk()
        .space()
        .filter(it -> it.isFull() && !node.holdsLease())
        .map(_ -> "the WAL disk is full. Enlarge it, or free some space on it.");
  }

  /** What operators are shown about the leader's commits. */
  public static WritePathStatus status(NodeState node, Duration now) {
    var isCalm = isCalm(node, now);
    Optional<String> text =
        switch (node.writes().verdict()) {
          case WritePathVerdict.Fine() ->
              isCalm ? Optional.empty() : Optional.of(failingText(node, now));
          case WritePathVerdict.AwaitDiskCheck _ -> Optional.empty();
          case WritePathVerdict.RemainLeader(var because) -> Optional.of(because);
          case WritePathVerdict.Restart(var because) -> Optional.of(because);
          case WritePathVerdict.StepDown(var to, var because, _) ->
              Optional.of("%s; stepping down in favor of %s".formatted(because, to));
        };
    return new WritePathStatus(
        isCalm ? Duration.ZERO : node.commits().health().notCommittedFor(), text);
  }

  private static String failingText(NodeState node, Duration now) {
    return endingFor(node, now)
        .map(it -> "no connection was accepted for %d s: %s".formatted(seconds(it), ENDING))
        .orElseGet(() ->
            "no commit has succeeded for %d s: %s"
                .formatted(
                    seconds(node.commits().health().notCommittedFor()),
                    CommitRules.cause(node).why()));
  }

  /** Rounded, because each change is sent to the other members. */
  private static long seconds(Duration lasting) {
    return lasting.plusMillis(500).toSeconds();
  }
}
