package dev.matriarch.multijvm.sweep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.store.EtcdServers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sweep")
class SweepTest {
  @Test
  void theFirstPartLosesNoRowAndAlwaysHasItsPrimary() throws IOException {
    run(RepositoryState.NONE, List.of());
  }

  static void run(RepositoryState repository, List<String> cases) throws IOException {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    var sweep =
        new Sweep(
            1,
            repository,
            List.of(1),
            cases,
            Path.of(System.getProperty("basedir", ""), "target/sweep"));
    sweep.run(true, Duration.ofDays(1), System.out::println);
    var report = String.join("\n", sweep.report());
    System.out.println(report);
    assertThat(sweep.hasFailures()).as(report).isFalse();
    // A race can bypass a step, but many misses mean that the steps are no longer recognized.
    assertThat(sweep.missedSteps()).as(report).hasSizeLessThan(4);
  }
}
