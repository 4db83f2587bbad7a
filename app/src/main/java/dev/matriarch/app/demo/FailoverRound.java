package dev.matriarch.app.demo;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.demo.DemoCluster.DemoNode;
import dev.matriarch.config.program.ProgramRun;
import dev.matriarch.testkit.AcknowledgedRow;
import dev.matriarch.testkit.ClusterView;
import dev.matriarch.testkit.LostRows;
import dev.matriarch.testkit.WriteLog;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Kills the primary with everything that belongs to it, and watches how the cluster recovers. */
final class FailoverRound {
  private static final long POLL_MS = 20;
  private static final Duration WHOLE = Duration.ofMinutes(2);
  private static final Duration FAILOVER = Duration.ofMinutes(1);
  private static final Duration REJOIN = Duration.ofMinutes(2);

  private final DemoCluster cluster;
  private final DemoAgents agents;
  private final WriteLog log;
  private OptionalLong seenDown = OptionalLong.empty();
  private OptionalLong newLeader = OptionalLong.empty();

  FailoverRound(DemoCluster cluster, DemoAgents agents, WriteLog log) {
    this.cluster = cluster;
    this.agents = agents;
    this.log = log;
  }

  /**
   * What happened, in milliseconds since the kill; {@code streamsAgainMs} since the restart.
   *
   * @param seenDownMs a survivor no longer reports the killed node as the running leader
   * @param newLeaderMs a survivor calls itself the primary
   * @param firstWriteMs the applications' route accepted a row again
   */
  record Phases(
      LostRows.Crash kill,
      String successor,
      double seenDownMs,
      double newLeaderMs,
      double firstWriteMs,
      double streamsAgainMs) {}

  static void awaitWhole(DemoCluster cluster, DemoAgents agents) throws InterruptedException {
    until(
        WHOLE,
        () ->
            "one leader with all other members streaming from it; last seen: "
                + lastSeen(cluster, agents),
        agents::isWhole);
  }

  private static List<String> lastSeen(DemoCluster cluster, DemoAgents agents) {
    return agents.view(cluster.nodes()).members().stream()
        .map(it ->
            "%s %s %s on timeline %d".formatted(it.name(), it.role(), it.state(), it.timeline()))
        .toList();
  }

  /**
   * Runs the round.
   *
   * @throws CliFailure when a phase times out
   */
  Phases run() throws IOException, InterruptedException {
    awaitWhole(cluster, agents);
    var killed =
        agents
            .primary(cluster.nodes())
            .orElseThrow(() -> new CliFailure("no member reports that it is the primary"));
    var kill = new LostRows.Crash(killed.name(), System.nanoTime());
    NodeProcesses.kill(killed);
    until(FAILOVER, () -> "a new primary that accepts writes", () -> recovered(killed, kill));
    var first = firstRowAfter(kill).orElseThrow();
    var restarted = System.nanoTime();
    start(killed);
    until(REJOIN, () -> killed.name() + " to stream again", () -> streams(killed));
    return new Phases(
        kill,
        first.node(),
        (seenDown.orElseThrow() - kill.at()) / 1e6,
        (newLeader.orElseThrow() - kill.at()) / 1e6,
        (first.acknowledged() - kill.at()) / 1e6,
        (System.nanoTime() - restarted) / 1e6);
  }

  private Optional<AcknowledgedRow> firstRowAfter(LostRows.Crash kill) {
    return log.firstSince(kill.at(), row -> !row.node().equals(kill.node()));
  }

  private boolean recovered(DemoNode killed, LostRows.Crash kill) {
    var survivors = cluster.others(killed);
    if (seenDown.isEmpty()) {
      var view = agents.view(survivors);
      if (!view.members().isEmpty()
          && view.member(killed.name()).filter(ClusterView.Member::leads).isEmpty()) {
        seenDown = OptionalLong.of(System.nanoTime());
      }
    }
    if (newLeader.isEmpty() && agents.primary(survivors).isPresent()) {
      newLeader = OptionalLong.of(System.nanoTime());
    }
    return seenDown.isPresent() && newLeader.isPresent() && firstRowAfter(kill).isPresent();
  }

  private boolean streams(DemoNode node) {
    var view = agents.view(cluster.others(node));
    var timeline = view.leader().map(ClusterView.Member::timeline);
    return view.member(node.name())
        .filter(it -> it.streams() && timeline.equals(Optional.of(it.timeline())))
        .isPresent();
  }

  private void start(DemoNode node) throws IOException, InterruptedException {
    var program = cluster.directory().resolve("start").toString();
    if (ProgramRun.onTerminal(List.of(program, node.name())) != 0) {
      throw new CliFailure(program + " " + node.name() + " failed");
    }
  }

  /** Polls a condition. An {@link IllegalStateException} of a server counts as "not yet". */
  static void until(Duration timeout, Supplier<String> what, BooleanSupplier condition)
      throws InterruptedException {
    var begun = System.nanoTime();
    while (true) {
      var error = "";
      try {
        if (condition.getAsBoolean()) {
          return;
        }
      } catch (IllegalStateException e) {
        error = ": " + e.getMessage();
      }
      if (System.nanoTime() - begun > timeout.toNanos()) {
        throw new CliFailure(
            "timed out after %d s waiting for %s%s"
                .formatted(timeout.toSeconds(), what.get(), error));
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MS);
    }
  }
}
