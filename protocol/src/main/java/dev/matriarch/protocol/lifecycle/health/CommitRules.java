package dev.matriarch.protocol.lifecycle.health;

import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.commit.CommitHealth;
import dev.matriarch.protocol.lifecycle.state.commit.CommitWatch;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.postgres.CommitAnswer;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.status.text.DisplayText;
import java.time.Duration;
import java.util.Optional;

/** Tries commits on the leader's primary, and counts the time for which none has succeeded. */
public final class CommitRules {
  private static final Duration TRY_AT_LEAST_EVERY = Duration.ofSeconds(2);
  private static final Duration TRY_AT_MOST_EVERY = Duration.ofMillis(200);
  private static final Duration ATTEMPT_AT_LEAST = Duration.ofMinutes(1);

  /** Time during which the agent itself did not run says nothing about PostgreSQL. */
  private static final Duration COUNTED_MAX = Duration.ofSeconds(1);

  private CommitRules() {}

  static void advance(NodeTurn turn, Instance instance) {
    var node = turn.node();
    var watch = turn.commits;
    var elapsed = min(turn.now.minus(watch.countedAt()), COUNTED_MAX);
    turn.commits = new CommitWatch(watch.attempt(), watch.load(), watch.health(), turn.now);
    var timeout = node.dynamic().commitTimeout();
    var primary = instance.runsAsPrimary() && !(instance instanceof Instance.Starting);
    if (!node.holdsLease() || (node.work().isIdle() && !primary)) {
      turn.commits = turn.commits.idle().with(CommitHealth.UNKNOWN);
    } else if (timeout.isPositive()
        && node.work().isIdle()
        && node.postgres().shuttingDownSince().isEmpty()
        && !node.stop().mayProceed()
        && !node.awaitsFirstStandby(turn.now)
        && node.handover().isEmpty()) {
      checkLoadIfSlow(turn);
      count(turn, elapsed);
      tryIfDue(turn, timeout);
    }
  }

  private static void checkLoadIfSlow(NodeTurn turn) {
    var attempt = turn.commits.attempt();
    var load = turn.commits.load();
    var age = turn.now.minus(attempt.beganAt());
    if (attempt.running()
        && age.compareTo(CommitHealth.SHORT) >= 0
        && load.nextCheckAt().filter(turn::hasCome).isPresent()) {
      turn.postgres
          .postmaster()
          .ifPresent(it -> {
            turn.commits =
                turn.commits.with(new CommitWatch.Load(load.waitsForCpu(), Optional.empty()));
            turn.emit(new NodeEffect.CheckLoad(it, age));
          });
    }
  }

  private static void count(NodeTurn turn, Duration elapsed) {
    var health = turn.commits.health();
    var trying = turn.commits.attempt().running();
    // A server that waits for a CPU has not failed, and its load would follow a failover.
    var isOverloaded = trying && health.trouble().isEmpty() && turn.commits.load().waitsForCpu();
    if (!isOverloaded) {
      update(turn, health.after(elapsed, trying));
    }
    // When the attempts are rejected, WAL that reaches the disk shows that other sessions commit.
    if (health.refused()) {
      turn.postgres
          .primary()
          .map(InstanceStatus.Primary::flushed)
          .filter(end -> health.flushed().filter(it -> end.compareTo(it) > 0).isPresent())
          .ifPresent(end -> update(turn, health.progressed(end)));
    }
  }

  /** Warns at half of the timeout: early enough to investigate, and late enough to be no noise. */
  private static void update(NodeTurn turn, CommitHealth health) {
    var half = turn.dynamic.commitTimeout().dividedBy(2);
    var wasLate = turn.commits.health().notCommittedFor().compareTo(half) >= 0;
    turn.commits = turn.commits.with(health);
    if (!wasLate && health.notCommittedFor().compareTo(half) >= 0) {
      turn.warn(
          "no commit has succeeded for %s: %s"
              .formatted(DisplayText.duration(health.notCommittedFor()), cause(turn.node()).why()));
    } else if (wasLate
        && half.isPositive()
        && health.wasHealthy()
        && health.failingFor().isZero()) {
      turn.info("commits are succeeding again");
    }
  }

  private static void tryIfDue(NodeTurn turn, Duration timeout) {
    var last = turn.commits.attempt();
    if (last.running() || !turn.hasCome(last.nextAt())) {
      return;
    }
    var health = turn.commits.health();
    var interval = max(min(timeout.dividedBy(5), TRY_AT_LEAST_EVERY), TRY_AT_MOST_EVERY);
    var attempt =
        new CommitWatch.Attempt(
            last.number() + 1, true, turn.now, turn.now.plus(interval), health.failingFor());
    turn.commits =
        turn.commits
            .with(attempt)
            .with(new CommitWatch.Load(false, turn.commits.load().nextCheckAt()));
    var due = turn.hasCome(health.writtenAt().plus(timeout)) || health.trouble().isPresent();
    turn.emit(
        new NodeEffect.TryCommit(
            attempt.number(),
            max(timeout.multipliedBy(6), ATTEMPT_AT_LEAST),
            health.flushed(),
            due));
  }

  public static void tried(NodeTurn turn, long number, CommitAnswer answer) {
    var attempt = turn.commits.attempt();
    if (attempt.running() && attempt.number() == number) {
      turn.commits = turn.commits.idle();
      update(turn, turn.commits.health().answered(answer, attempt.failedBefore(), turn.now));
    }
  }

  public static void loadChecked(NodeTurn turn, boolean waitsForCpu) {
    turn.commits =
        turn.commits.with(
            new CommitWatch.Load(waitsForCpu, Optional.of(turn.now.plus(CommitHealth.SHORT))));
  }

  /** The last failure, or else the stage at which the current attempt waits. */
  static CommitAnswer.Failed cause(NodeState node) {
    return node.commits()
        .health()
        .trouble()
        .orElse(
            node.readings().commitConnected()
                ? CommitAnswer.Failed.COMMITTING
                : CommitAnswer.Failed.CONNECTING);
  }

  private static Duration min(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  private static Duration max(Duration one, Duration other) {
    return one.compareTo(other) > 0 ? one : other;
  }
}
