package dev.matriarch.multijvm.store;

import dev.matriarch.multijvm.client.WriteHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Migrates a Patroni cluster on etcd to Matriarch, one member at a time, under write load. */
public final class TakeoverRun {
  private final MixedCluster cluster;
  private final WriteHistory writes;
  private final Consumer<String> progress;

  private TakeoverRun(MixedCluster cluster, WriteHistory writes, Consumer<String> progress) {
    this.cluster = cluster;
    this.writes = writes;
    this.progress = progress;
  }

  /**
   * Runs it; needs root, etcd and Patroni.
   *
   * @param progress gets a line for each step, with the longest pause of writes
   * @return what went wrong; empty: nothing
   */
  public static List<String> run(Consumer<String> progress) {
    progress.accept("Patroni founds a cluster of three on an etcd of three");
    try (var cluster = MixedCluster.ofPatroni();
        var writes = WriteHistory.of(cluster.servers(), cluster.servers().leader())) {
      return new TakeoverRun(cluster, writes, progress).replaceAll();
    }
  }

  private List<String> replaceAll() {
    var servers = cluster.servers();
    var first = servers.leader();
    var successor = servers.others(first).getFirst();
    var last = servers.others(first).getLast();
    cluster.await("the first row", () -> !writes.rows().isEmpty());

    step(
        "%s, a replica, gets our agent".formatted(successor),
        () -> cluster.replaceByOurs(successor));
    step(
        "%s leads, under our agent".formatted(successor),
        () -> cluster.switchOver(first, successor));
    step("%s gets our agent".formatted(last), () -> cluster.replaceByOurs(last));
    step(
        "%s leads again, under Patroni".formatted(first),
        () -> cluster.switchOver(successor, first));
    step("%s goes back to Patroni".formatted(last), () -> cluster.replaceByPatroni(last));
    step(
        "%s leads, under our agent".formatted(successor),
        () -> cluster.switchOver(first, successor));
    step("%s gets our agent".formatted(first), () -> cluster.replaceByOurs(first));

    var whole = System.nanoTime();
    cluster.await(
        "rows on " + successor, () -> writes.firstSince(List.of(successor), whole).isPresent());
    writes.close();
    var problems = new ArrayList<String>();
    writes.twoWriters().forEach(it -> problems.add("two primaries at a time: " + it));
    writes.unexplainedLosses(successor).forEach(it -> problems.add("lost: " + it));
    return problems;
  }

  private void step(String what, Runnable work) {
    var began = System.nanoTime();
    work.run();
    progress.accept(
        "%s; longest pause of writes: %d ms"
            .formatted(what, writes.longestGapSince(began).toMillis()));
  }
}
