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
    var sweep =
        run(RepositoryState.NONE, "newest", new Plan(1).part(1).stream().map(Case::name).toList());
    // A race can bypass a step, but many misses mean that the steps are no longer recognized.
    assertThat(sweep.missedSteps()).as("%s", sweep.report()).hasSizeLessThan(4);
  }

  static Sweep run(RepositoryState repository, String pgBackRest, List<String> cases)
      throws IOException {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    var sweep =
        new Sweep(
            1,
            repository,
            pgBackRest,
            List.of(),
            cases,
            Path.of(System.getProperty("basedir", ""), "target/sweep"));
    sweep.run(true, Duration.ofDays(1), System.out::println);
    var report = String.join("\n", sweep.report());
    System.out.println(report);
    assertThat(sweep.hasFailures()).as(report).isFalse();
    return sweep;
  }
}
