package dev.matriarch.multijvm.upgrade;

import dev.matriarch.multijvm.chaos.Bounds;
import dev.matriarch.multijvm.chaos.ClusterHealth;
import dev.matriarch.multijvm.chaos.Leftovers;
import dev.matriarch.multijvm.chaos.Members;
import dev.matriarch.multijvm.chaos.RoundRun;
import dev.matriarch.multijvm.check.Checks;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.history.FinalState;
import dev.matriarch.multijvm.history.History;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.report.AgentRoles;
import dev.matriarch.multijvm.report.Episode;
import dev.matriarch.multijvm.report.Report;
import dev.matriarch.multijvm.workload.Workloads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** A cluster whose nodes are restarted one after the other, on another build or the same one. */
public final class UpgradeRun {
  /**
   * The parameters of a run.
   *
   * @param from the launcher before the upgrade; empty for the current build
   * @param to the launcher after the upgrade
   * @param servers whether a second pass also restarts PostgreSQL
   * @param failover whether leaders crash while the versions are mixed
   */
  record Plan(
      long seed,
      Mode mode,
      Members members,
      Optional<Path> from,
      Path to,
      boolean servers,
      boolean failover) {}

  /**
   * The result of a run.
   *
   * @param problems empty if the run passed
   */
  record Result(List<String> problems, List<Rolling.Stage> stages, Path folder) {
    Result {
      problems = List.copyOf(problems);
      stages = List.copyOf(stages);
    }
  }

  private final Plan plan;
  private final Report report;
  private final Consumer<String> say;
  private final History history = new History();
  private final List<FinalState> ends = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();
  private final long begun = System.nanoTime();

  private UpgradeRun(Plan plan, Report report, Consumer<String> say) {
    this.plan = plan;
    this.report = report;
    this.say = say;
  }

  /**
   * Performs the run.
   *
   * @param folder the report's directory
   * @param say receives one line per stage
   */
  static Result run(Plan plan, Path folder, Consumer<String> say) throws IOException {
    var run = new UpgradeRun(plan, new Report(folder), say);
    var stages = run.onCluster();
    return new Result(run.problems, stages, folder);
  }

  private List<Rolling.Stage> onCluster() throws IOException {
    var settings = plan.members().settings(plan.mode());
    var members = plan.members();
    try (var cluster =
            TestCluster.onVirtualNetwork(
                "upgrade-seed-" + plan.seed(), members.all(), settings, members.witnesses());
        var roles = new AgentRoles(cluster)) {
      var health = new ClusterHealth(cluster, plan.mode());
      var rolling = new Rolling(cluster, health, history, say);
      try {
        cluster.nodes().forEach(it -> plan.from().ifPresent(it::setProgram));
        // The hosts share CPUs here: a new agent with priority would starve an older leader.
        cluster
            .nodes()
            .forEach(it -> plan.from().ifPresent(_ -> it.setEnvironment("MATRIARCH_NICE", "0")));
        RoundRun.form(cluster, health);
        work(cluster, rolling);
        problems.addAll(rolling.problems());
        Checks.run(history, ends, plan.mode()).forEach(it -> problems.add(it.toString()));
        problems.addAll(notUpgraded(cluster));
        var left = new Leftovers(cluster);
        problems.addAll(left.inWholeCluster());
        problems.addAll(left.afterStop());
      } catch (AssertionError | RuntimeException e) {
        problems.add(e.toString());
      }
      explain(cluster, roles);
      return rolling.stages();
    }
  }

  private void work(TestCluster cluster, Rolling rolling) {
    try (var workloads = Workloads.start(cluster, plan.seed(), history)) {
      if (plan.failover()) {
        rolling.failOverWhileMixed(it -> it.setProgram(plan.to()));
      }
      rolling.restartAll(Rolling.Part.AGENT, it -> it.setProgram(plan.to()));
      if (plan.servers()) {
        rolling.restartAll(Rolling.Part.NODE, _ -> {});
      }
      ends.addAll(workloads.readAll(cluster.awaitPrimary(), Bounds.REPLAY));
    }
  }

  /** Reports the agents that are not running the new build. */
  private List<String> notUpgraded(TestCluster cluster) {
    // The agent's command line names the jars in this directory.
    var home = plan.to().resolve("../..").normalize() + "/";
    return cluster.nodes().stream()
        .filter(it -> it.agentPid().stream().noneMatch(pid -> OsProcess.title(pid).contains(home)))
        .map(JvmNode::name)
        .map("the agent of %s is not of the new build"::formatted)
        .toList();
  }

  private void explain(TestCluster cluster, AgentRoles roles) throws IOException {
    if (!problems.isEmpty()) {
      report.text("problems.txt", String.join(System.lineSeparator(), problems));
    }
    try {
      report.episode(
          new Episode(history, List.of(), ends, begun),
          cluster,
          roles,
          "rolling restart, seed " + plan.seed());
    } catch (UncheckedIOException e) {
      problems.add("the report is not complete: " + e.getMessage());
    }
  }
}
