package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.Wipes;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * One life, from {@code matriarch init} to the restore from the archive, or to the first problem.
 */
public final class LifeRun {
  private final long seed;
  private final Consumer<String> say;
  private final List<LifeStep> begun = new ArrayList<>();
  private Optional<Mileage> mileage = Optional.empty();
  private boolean withEtcd;
  private boolean isModern;

  public LifeRun(long seed, Consumer<String> say) {
    this.seed = seed;
    this.say = say;
  }

  /** Call it before {@link #run}. */
  public void measureWith(Mileage measurement) {
    mileage = Optional.of(measurement);
  }

  /** Sets whether the cluster is created with {@code init --etcd}. */
  public LifeRun withEtcd(boolean isWanted) {
    withEtcd = isWanted;
    return this;
  }

  /** Sets whether the cluster is a {@link ModernSite}, which cannot be upgraded. */
  public LifeRun modern(boolean isWanted) {
    isModern = isWanted;
    return this;
  }

  /**
   * Runs the steps and the final restore, and returns the problem, if there was one.
   *
   * @param time after which the remaining steps are left out
   */
  public Optional<String> run(List<LifeStep> steps, Duration time) {
    var name = "life-%d-%d".formatted(seed, Instant.now().getEpochSecond());
    try (var cluster = TestCluster.asShipped(name, Network.Family.IPV4)) {
      say.accept("seed %d; commands and logs are in %s".formatted(seed, cluster.logs()));
      try {
        mileage.ifPresent(it -> cluster.expectLargeTable(it.megabytes()));
        live(cluster, steps, time);
        return mileage.flatMap(Mileage::problem);
      } catch (AssertionError | RuntimeException e) {
        return Optional.of(report(cluster, e));
      }
    }
  }

  private void live(TestCluster cluster, List<LifeStep> steps, Duration time) {
    var hosts = new Hosts(cluster, withEtcd, isModern);
    var terminal = new Terminal(cluster);
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    hosts.poolers().startAll();
    hosts.createStanza(leader);
    if (isModern) {
      ModernSite.auditLogins(leader);
    }
    mileage.ifPresent(it -> it.createTable(cluster, leader));
    terminal.matriarch(leader, "backup --type full");
    try (var applications = new Applications(cluster, hosts)) {
      var life =
          new Life(
              cluster,
              hosts,
              terminal,
              applications,
              new Inspection(cluster, terminal),
              new Random(seed));
      life.inspection().awaitWhole();
      mileage.ifPresent(it -> it.start(life));
      var archive = new ArchiveInspection(life, say);
      var end = System.nanoTime() + time.toNanos();
      timelineSteps().forEach(it -> performAndSample(it, life, archive));
      for (var step : steps) {
        if (System.nanoTime() < end) {
          performAndSample(step, life, archive);
        }
      }
      perform(LifeStep.last(withEtcd), life, archive);
      archive.check();
      life.inspection().awaitDoctorGreen(life.anyMember());
      say.accept(applications.summary());
    }
  }

  private List<LifeStep> timelineSteps() {
    return mileage.map(Mileage::timelineSteps).orElse(List.of());
  }

  private void performAndSample(LifeStep step, Life life, ArchiveInspection archive) {
    perform(step, life, archive);
    mileage.ifPresent(it -> it.sampleAfter(step, life));
  }

  private void perform(LifeStep step, Life life, ArchiveInspection archive) {
    archive.before(step);
    var start = System.nanoTime();
    begun.add(step);
    step.perform(life);
    life.inspection().awaitWhole();
    life.applications().checkRows();
    if (isModern) {
      ModernSite.check(life);
    }
    life.cluster().nodes().forEach(Wipes::tidy);
    archive.after(step);
    say.accept(
        "step %d, %s: whole after %d s; %s is the leader"
            .formatted(
                begun.size(),
                step.option(),
                Duration.ofNanos(System.nanoTime() - start).toSeconds(),
                life.leader()));
  }

  private String report(TestCluster cluster, Throwable failure) {
    var trace = new StringWriter();
    failure.printStackTrace(new PrintWriter(trace));
    UncheckedFiles.write(cluster.logs().resolve("problem.txt"), trace.toString());
    for (var node : cluster.nodes()) {
      UncheckedFiles.write(
          cluster.logs().resolve(node + ".state.txt"),
          String.join(
              "\n",
              node.rest().get("/cluster").body(),
              node.rest().get("/explain?format=text").body(),
              node.rest().get("/metrics").body(),
              node.logTail(5_000)));
    }
    return begun.isEmpty()
        ? "in the setup: " + failure
        : "in step %d, %s: %s%nTo replay: multi-jvm-tests/chaos --life --seed %d %s"
            .formatted(begun.size(), begun.getLast().option(), failure, seed, replayOptions());
  }

  private String replayOptions() {
    var options =
        (withEtcd ? "--etcd " : "")
            + (isModern ? "--modern " : "")
            + mileage.map(it -> it.options() + " ").orElse("");
    return begun.size() <= timelineSteps().size()
        ? options
        : begun.stream()
            .skip(timelineSteps().size())
            .filter(it -> !withEtcd || it.worksWithEtcd())
            .map(LifeStep::option)
            .collect(Collectors.joining(",", options + "--steps ", ""));
  }
}
