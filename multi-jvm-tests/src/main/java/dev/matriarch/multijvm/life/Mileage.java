package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.bench.result.Machine;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.LargeTable;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Gives a life a large table and a steady load, and samples the gauges after each step. It writes
 * {@code mileage.tsv} and {@code mileage.md} beside the logs, so that a failed run has them too.
 */
public final class Mileage {
  /** A failover doubles the agents' timeouts for this long. */
  private static final Duration BETWEEN_PARTITIONS = Duration.ofMinutes(1);

  private static final int TIMELINES_PER_FAILOVER = Routine.SERIES_LENGTH + 1;

  private static final int TIMELINES_PER_BACKUP = 100;

  /** For WAL, backups and logs. */
  private static final int OTHER_MEGABYTES = 5000;

  private static final String CLUSTER = "cluster";

  private final LargeTable table;
  private final int timelines;

  /** The timelines and the other steps are judged apart, because only the latter restart agents. */
  private final List<Samples> parts = new ArrayList<>();

  private Optional<SteadyLoad> load = Optional.empty();
  private String machine = "";
  private String earlierSummaries = "";
  private String summary = "";
  private long begun;
  private long nextPartitionAt = System.nanoTime();
  private int steps;

  /**
   * Creates nothing yet.
   *
   * @param timelines how many to begin before the other steps
   */
  public Mileage(int megabytes, int timelines) {
    table = new LargeTable(megabytes, Math.max(1, megabytes / 10));
    this.timelines = timelines;
  }

  /** The steps that begin the timelines. None restarts an agent, which would hide a leak. */
  public List<LifeStep> timelineSteps() {
    var steps = new ArrayList<LifeStep>();
    for (var done = TIMELINES_PER_FAILOVER; done <= timelines; done += TIMELINES_PER_FAILOVER) {
      steps.addAll(List.of(LifeStep.SWITCHOVER_SERIES, LifeStep.PARTITION));
      if (done % TIMELINES_PER_BACKUP == 0) {
        steps.add(LifeStep.BACKUP);
      }
    }
    steps.addAll(Collections.nCopies(timelines % TIMELINES_PER_FAILOVER, LifeStep.SWITCHOVER));
    return steps;
  }

  /** The disk space that a life with this step needs: two or three copies for each member. */
  public long megabytesFor(LifeStep step) {
    var copies = step == LifeStep.MANUAL_UPGRADE || step == LifeStep.REVERTED_UPGRADE ? 3 : 2;
    return 3L * copies * table.megabytes() + OTHER_MEGABYTES;
  }

  String options() {
    return "--megabytes " + megabytes() + (timelines > 0 ? " --timelines " + timelines : "");
  }

  int megabytes() {
    return table.megabytes();
  }

  void createTable(TestCluster cluster, JvmNode leader) {
    table.create(cluster, leader);
    leader.executeSlow("GRANT ALL ON items TO PUBLIC");
  }

  /** Starts the load, which ends with the cluster. */
  void start(Life life) {
    var cluster = life.cluster();
    var here = Machine.here();
    var postgres = life.leader().query("SHOW server_version").getFirst();
    machine =
        new Machine(here.matriarch(), postgres, here.java(), here.kernel(), here.processors())
            .text();
    var servers =
        cluster.nodes().stream().map(it -> life.hosts().poolers().target(it, Applications.ROLE));
    var started = SteadyLoad.start(table, servers.toList());
    cluster.whenItEnds(started::close, () -> {});
    load = Optional.of(started);
    begun = System.nanoTime();
    UncheckedFiles.write(file(life, "tsv"), "seconds\tstep\ttimeline\tgauge\tof\tvalue\n");
    var _ = started.takeLongestOutage();
  }

  /** Call it when the cluster is whole again. */
  void sampleAfter(LifeStep step, Life life) {
    if (steps == 0 || steps == timelineSteps().size()) {
      parts.add(new Samples());
      earlierSummaries = summary;
    }
    var outage = (double) load.orElseThrow().takeLongestOutage().toMillis();
    var leader = life.leader();
    var timeline = life.cluster().awaitTimeline(leader);
    var age = Duration.ofNanos(System.nanoTime() - begun);
    var when = "%d\t%s\t%d".formatted(age.toSeconds(), step.option(), timeline);
    for (var node : life.cluster().nodes()) {
      add(life, when, node.name(), MemberGauges.of(node, steps >= timelineSteps().size()));
    }
    add(life, when, CLUSTER, MemberGauges.ofRecord(leader));
    if (step == LifeStep.POWER_CUT || step == LifeStep.PARTITION) {
      add(life, when, CLUSTER, Map.of(Gauge.FAILOVER, outage));
    } else if (step == LifeStep.SWITCHOVER || step == LifeStep.SWITCHOVER_SERIES) {
      add(life, when, CLUSTER, Map.of(Gauge.SWITCHOVER, outage));
    }
    steps++;
    summary = earlierSummaries + summarize(age, timeline);
    UncheckedFiles.write(file(life, "md"), summary);
    life.hosts().releaseSpace();
    if (step == LifeStep.PARTITION) {
      nextPartitionAt = System.nanoTime() + BETWEEN_PARTITIONS.toNanos();
    } else if (step == LifeStep.SWITCHOVER_SERIES) {
      Await.pauseUntil(nextPartitionAt);
    }
    // An outage that the release causes is not the next step's.
    var _ = load.orElseThrow().takeLongestOutage();
  }

  private void add(Life life, String when, String owner, Map<Gauge, Double> values) {
    var lines = new StringBuilder();
    values.forEach((gauge, value) -> {
      parts.getLast().add(gauge, owner, value);
      lines.append(
          String.format(Locale.ROOT, "%s\t%s\t%s\t%.1f\n", when, gauge.text, owner, value));
    });
    UncheckedFiles.append(file(life, "tsv"), lines.toString());
  }

  private static Path file(Life life, String type) {
    return life.cluster().logs().resolve("mileage." + type);
  }

  private String summarize(Duration age, int timeline) {
    return String.format(
        Locale.ROOT,
        """
        `multi-jvm-tests/chaos --life %s`: %,d steps in %d minutes, up to timeline %,d.
        The table has %,d MB, with one row on each page. Three clients tried %d transactions a second each \
        through PgBouncer, and together committed %.0f a second, including all outages.
        %s.

        %s
        """,
        options(),
        steps,
        age.toMinutes(),
        timeline,
        table.megabytes(),
        SteadyLoad.TRANSACTIONS_PER_SECOND,
        load.orElseThrow().commitsPerSecond(),
        machine,
        parts.getLast().table());
  }

  /** As Markdown; empty before the first step. */
  public String summary() {
    return summary;
  }

  /** What has not leveled off. */
  Optional<String> problem() {
    return Optional.of(parts.stream().flatMap(it -> it.problems().stream()).toList())
        .filter(it -> !it.isEmpty())
        .map(it -> "in the samples: " + String.join("; ", it));
  }
}
