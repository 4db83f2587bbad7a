package dev.matriarch.multijvm.bench.footprint;

import dev.matriarch.multijvm.bench.Workload;
import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.testkit.AcknowledgedRow;
import dev.matriarch.testkit.RowWriter;
import dev.matriarch.testkit.WriteLog;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The write outage of switchovers and of crashes of PostgreSQL. */
final class Outages {
  /** For a minute an agent remembers a crash, and the next one would cause a failover. */
  private static final Duration MEMORY = Duration.ofSeconds(61);

  private static final Duration SETTLING = Duration.ofSeconds(3);

  private final Site site;
  private final WriteLog log;

  Outages(Site site) {
    this.site = site;
    log = WriteLog.create(site.primary().target(), "outages_" + site.size(), _ -> {});
  }

  void measure(int runs) {
    var hosts = site.hosts();
    var targets = hosts.nodes().stream().map(hosts::fromClients).toList();
    try (var _ = RowWriter.searching(targets, Workload.CLIENT, log)) {
      // Each member takes each part twice before the later ones.
      measure("first switchover", this::switchOver);
      for (var number = 2; number <= 6; number++) {
        measure("early switchover", this::switchOver);
      }
      for (var run = 0; run < runs; run++) {
        measure("switchover", this::switchOver);
      }
      for (var run = 0; run < runs; run++) {
        if (run > 0 && site.product() == Product.MATRIARCH) {
          Await.pause(MEMORY);
        }
        measure("crash", Outages::crash);
      }
    }
    var lost = log.lostOn(site.primary().target()).keys();
    if (!lost.isEmpty()) {
      throw new IllegalStateException("acknowledged rows are lost: " + lost);
    }
  }

  private void measure(String name, Consumer<JvmNode> event) {
    var primary = site.primary();
    Await.pause(SETTLING);
    var session = log.lastSession();
    var begun = System.nanoTime();
    event.accept(primary);
    var ended = System.nanoTime();
    // Backends can briefly outlive their postmaster.
    Predicate<AcknowledgedRow> isNew =
        it -> !it.node().equals(primary.name()) || it.session() > session;
    site.hosts()
        .await("a new row", TestCluster.TIMEOUT, () -> log.firstSince(ended, isNew).isPresent());
    var outage = log.acknowledgements().longestGap(begun, System.nanoTime());
    site.add(name + ": write outage, ms", outage.toNanos() / 1e6);
  }

  private void switchOver(JvmNode leader) {
    var nodes = site.hosts().nodes();
    var next = nodes.get(site.hosts().number(leader) % nodes.size());
    var command = site.cluster().command(leader, "switchover", "--force", "--candidate", "" + next);
    site.time("switchover", command::require);
  }

  private static void crash(JvmNode leader) {
    var pid = UncheckedFiles.read(leader.dataDir().resolve("postmaster.pid")).lines().findFirst();
    OsProcess.signal("KILL", Long.parseLong(pid.orElseThrow()));
  }
}
