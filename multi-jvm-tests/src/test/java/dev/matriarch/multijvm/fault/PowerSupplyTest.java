package dev.matriarch.multijvm.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sweep")
class PowerSupplyTest {
  @Test
  void aCutEndsTheProcessesOfOneHostAndDropsOnlyItsUnsyncedPages() throws IOException {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    try (var cluster = TestCluster.onVirtualNetwork("power-supply", 2)) {
      var power = new PowerSupply(cluster);
      var programs =
          cluster.nodes().stream()
              .map(it ->
                  it.onHost(List.of("tail", "-f", "/dev/null"))
                      .from(it.folder())
                      .start(cluster.logs().resolve("tail.log")))
              .toList();
      Await.until(
          "both programs",
          TestCluster.TIMEOUT,
          () -> cluster.nodes().stream().allMatch(it -> cluster.processes(it).length == 1));
      var victim = cluster.node(1);
      var file = victim.stateDir().resolve("file");
      Files.writeString(file, "synced", StandardOpenOption.CREATE, StandardOpenOption.SYNC);
      Files.writeString(file, "cached", StandardOpenOption.WRITE);

      power.cut(List.of(victim));
      programs.getFirst().awaitExit(TestCluster.TIMEOUT);
      power.settle(victim, true, () -> assertThat(file).hasContent("cached"));

      assertThat(file).hasContent("synced");
      assertThat(programs.getLast().isAlive()).isTrue();
    }
  }
}
