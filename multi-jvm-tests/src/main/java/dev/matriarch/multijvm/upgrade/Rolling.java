package dev.matriarch.multijvm.upgrade;

import dev.matriarch.multijvm.chaos.Bounds;
import dev.matriarch.multijvm.chaos.ClusterHealth;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.history.History;
import dev.matriarch.multijvm.history.Operation;
import dev.matriarch.multijvm.history.Outcome;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.report.RoundReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Performs a rolling restart under client load. The leader comes last, after a switchover, and only
 * that switchover may cause a noticeable outage.
 */
final class Rolling {
  /** What is restarted. */
  enum Part {
    /** Only the agent; PostgreSQL keeps running. */
    AGENT("agent"),
    /** The agent, which stops its PostgreSQL and starts it again. */
    NODE("agent and PostgreSQL");

    private final String text;

    Part(String text) {
      this.text = text;
    }

    String text() {
      return text;
    }
  }

  /**
   * The measurements of one restart or switchover.
   *
   * @param outage the longest time without an acknowledged write
   * @param unknown the requests to the stage's initial leader whose outcome is unknown
   * @param bound the limit for the outage
   */
  record Stage(String what, Duration outage, long unknown, Duration whole, Duration bound) {
    Optional<String> problem(boolean mayLoseAnswers) {
      if (outage.compareTo(bound) > 0) {
        return Optional.of(
            "%s: no acknowledgement for %s s; the bound is %s s"
                .formatted(what, RoundReport.seconds(outage), RoundReport.seconds(bound)));
      }
      return unknown > 0 && !mayLoseAnswers
          ? Optional.of("%s: %d requests were not answered".formatted(what, unknown))
          : Optional.empty();
    }

    String text() {
      return "%s: no acknowledgement for %s s, %d requests without an answer, whole after %s s"
          .formatted(what, RoundReport.seconds(outage), unknown, RoundReport.seconds(whole));
    }
  }

  /** The outage allowed for a busy machine and for a change of the synchronous set. */
  private static final Duration UNNOTICED = Duration.ofSeconds(2);

  /**
   * The outage allowed for a switchover. It is shorter than the lease, whose expiry would mean a
   * failover.
   */
  private static final Duration SWITCHOVER_OUTAGE = Bounds.LEASE.minusMillis(500);

  private static final Duration FAILOVER_OUTAGE = Bounds.LEASE.multipliedBy(2);
  private static final Duration PATIENCE = Duration.ofSeconds(40);

  /** The number of acknowledged writes to wait for after each stage. */
  private static final int AFTERWARDS = 200;

  private final TestCluster cluster;
  private final ClusterHealth health;
  private final History history;
  private final Consumer<String> say;
  private final List<Stage> stages = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();

  Rolling(TestCluster cluster, ClusterHealth health, History history, Consumer<String> say) {
    this.cluster = cluster;
    this.health = health;
    this.history = history;
    this.say = say;
  }

  List<Stage> stages() {
    return List.copyOf(stages);
  }

  List<String> problems() {
    return List.copyOf(problems);
  }

  /**
   * Restarts all nodes.
   *
   * @param prepare is called for each node while it is down
   * @throws AssertionError if the cluster does not recover
   */
  void restartAll(Part part, Consumer<JvmNode> prepare) {
    var leader = cluster.awaitPrimary();
    for (var node : cluster.others(leader)) {
      restart(part, node, prepare);
    }
    switchOver(leader);
    restart(part, leader, prepare);
  }

  /**
   * Upgrades one standby, and then crashes the leader twice. The first vote is between versions.
   */
  void failOverWhileMixed(Consumer<JvmNode> upgrade) {
    restart(Part.AGENT, cluster.others(cluster.awaitPrimary()).getFirst(), upgrade);
    failOver();
    failOver();
  }

  private void failOver() {
    var leader = cluster.awaitPrimary();
    stage(
        "crash of " + leader,
        FAILOVER_OUTAGE,
        true,
        () -> {
          leader.crash();
          cluster.awaitPrimary(cluster.others(leader), Bounds.scaled(PATIENCE));
          leader.start();
        });
    awaitReaders(cluster.awaitPrimary());
  }

  private void restart(Part part, JvmNode node, Consumer<JvmNode> prepare) {
    var leader = cluster.awaitPrimary();
    var timeline = cluster.awaitTimeline(leader);
    var servers = node.guarded();
    stage(
        "%s of %s".formatted(part.text(), node),
        UNNOTICED,
        false,
        () -> {
          end(part, node);
          prepare.accept(node);
          node.start();
        });
    expect("%s still leads".formatted(leader), cluster.awaitPrimary().equals(leader));
    expect("the timeline is still " + timeline, cluster.awaitTimeline(leader) == timeline);
    if (part == Part.AGENT) {
      expect("PostgreSQL of %s was not restarted".formatted(node), node.guarded().equals(servers));
    }
  }

  private static void end(Part part, JvmNode node) {
    switch (part) {
      case AGENT -> node.killAgent();
      case NODE -> {
        if (node.stop(Bounds.STOP) != 0) {
          throw new AssertionError("the agent of %s did not end in order".formatted(node));
        }
      }
    }
  }

  private void switchOver(JvmNode leader) {
    stage(
        "hand-over of " + leader,
        SWITCHOVER_OUTAGE,
        true,
        () -> {
          var answer =
              leader.rest().post("/switchover", "{\"leader\": \"%s\"}".formatted(leader), PATIENCE);
          expect("a switchover, not %s".formatted(answer), answer.ok());
        });
    var next = cluster.awaitPrimary();
    expect("%s does not lead any more".formatted(leader), !next.equals(leader));
    awaitReaders(next);
  }

  private void awaitReaders(JvmNode next) {
    // HAProxy keeps the new leader in the replica pool for a while, and then closes its readers'
    // sessions.
    Await.until(
        "readers that HAProxy sends elsewhere than to " + next,
        Bounds.scaled(PATIENCE),
        () -> readsElsewhere(next.name()));
  }

  private boolean readsElsewhere(String leader) {
    return history.snapshot().stream()
        .filter(it -> it.client().equals("routed-reader"))
        .reduce((_, last) -> last)
        .filter(it -> !it.node().equals(leader))
        .isPresent();
  }

  private void expect(String what, boolean met) {
    if (!met) {
      problems.add("it is not so that " + what);
    }
  }

  private void stage(String what, Duration bound, boolean mayLoseAnswers, Runnable action) {
    var leader = cluster.awaitPrimary().name();
    var begun = System.nanoTime();
    action.run();
    Await.until(
        "the whole cluster after " + what,
        Bounds.scaled(Bounds.RECOVERY),
        () -> health.missing().isEmpty(),
        () -> health.missing().orElse("it is whole by now") + "\n" + cluster.state());
    var whole = System.nanoTime();
    Await.until(
        "writes after " + what,
        Bounds.scaled(PATIENCE),
        () -> count(it -> it.isAcknowledgedWrite() && it.invoked() > whole) > AFTERWARDS);
    var outage = history.acknowledgements().longestGapWithin(begun, System.nanoTime());
    var unknown =
        count(it ->
            it.completed() > begun
                && it.node().equals(leader)
                && it.outcome() instanceof Outcome.Unknown);
    var stage =
        new Stage(what, outage, unknown, Duration.ofNanos(whole - begun), Bounds.scaled(bound));
    stages.add(stage);
    stage.problem(mayLoseAnswers).ifPresent(problems::add);
    say.accept(stage.text());
  }

  private long count(Predicate<Operation> counted) {
    return history.snapshot().stream().filter(counted).count();
  }
}
