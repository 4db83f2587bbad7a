package dev.matriarch.postgres.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.postgres.os.CpuAffinity;
import dev.matriarch.postgres.os.ProcessId;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.Test;

class CpuReserveTest {
  private static final String BUSY_CHILDREN =
      "read -r; for _ in {1..20}; do while kill -0 $$; do :; done & done; echo; read -r; kill"
          + " %{1..10}; wait %{1..10}; echo; read -r";

  @Test
  void busyProcessesLeaveOneCpuToAFewUntilTheOverloadEnds() throws IOException {
    var two = new BitSet();
    CpuAffinity.of(0).stream().limit(2).forEach(two::set);
    assumeTrue(two.cardinality() == 2, "requires two CPUs");
    var server = new ProcessBuilder("nice", "-n", "19", "bash", "-c", BUSY_CHILDREN).start();
    try {
      var parent = ProcessId.of((int) server.pid()).orElseThrow();
      CpuAffinity.set(parent.pid(), two);

      proceed(server);
      assertThat(CpuReserve.adjust(parent, true)).isTrue();
      assertThat(cpus(parent)).hasSize(20).filteredOn(two::equals).hasSize(3);
      assertThat(CpuAffinity.of(parent.pid())).isEqualTo(two);

      proceed(server);
      assertThat(CpuReserve.adjust(parent, false)).isFalse();
      assertThat(cpus(parent)).containsOnly(two);
    } finally {
      server.descendants().forEach(ProcessHandle::destroyForcibly);
      server.destroyForcibly();
    }
  }

  private static void proceed(Process server) throws IOException {
    server.outputWriter().append('\n').flush();
    assertThat(server.inputReader().readLine()).isEmpty();
  }

  private static List<BitSet> cpus(ProcessId parent) {
    return ServerProcesses.childPids(parent).stream().map(CpuAffinity::of).toList();
  }
}
