package dev.matriarch.multijvm.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.chaos.Members;
import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.cluster.Network;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code multi-jvm-tests/upgrade} does the same with agents of another build, or PostgreSQL. */
@Tag("upgrade")
class RollingRestartTest {
  @Test
  void clientsNoticeNothingButTheLeaderThatHandsOver() throws IOException {
    assumeTrue(Network.isPossible(), "network namespaces need root and iproute2");
    var plan =
        new UpgradeRun.Plan(
            1,
            Mode.QUORUM,
            new Members(3, 0),
            Optional.empty(),
            Distribution.program(),
            false,
            false);
    var folder = Path.of(System.getProperty("basedir", ""), "target/upgrade/test");
    var result = UpgradeRun.run(plan, folder, System.out::println);
    assertThat(result.problems()).as("problems; see %s", folder).isEmpty();
    assertThat(result.stages()).as("agents and hand-over").hasSize(4);
  }
}
