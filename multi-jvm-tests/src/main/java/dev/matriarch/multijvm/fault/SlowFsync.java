package dev.matriarch.multijvm.fault;

import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Delays each {@code fsync} and {@code fdatasync} of the running agents, with strace. PostgreSQL is
 * not delayed.
 */
public final class SlowFsync implements AutoCloseable {
  private final List<ChildProcess> tracers = new ArrayList<>();

  /** Does nothing if {@code delay} is zero. */
  public SlowFsync(TestCluster cluster, Duration delay) {
    if (delay.isZero()) {
      return;
    }
    for (var node : cluster.nodes()) {
      var command =
          "strace -f -b execve -tt -y -e signal=none -e trace=fsync,fdatasync -e inject=fsync,fdatasync:delay_enter=%dms -p %d"
              .formatted(delay.toMillis(), node.agentPid().orElseThrow());
      var log = cluster.logs().resolve("%s-fsync-%d.txt".formatted(node, System.nanoTime()));
      var tracer = new Launch(List.of(command.split(" ", -1))).asService().start(log);
      tracers.add(tracer);
      cluster.await(
          "strace to attach; see " + log,
          TestCluster.TIMEOUT,
          () -> tracer.log().tail(1_000).contains(" attached"));
    }
  }

  @Override
  public void close() {
    tracers.forEach(ChildProcess::close);
  }
}
