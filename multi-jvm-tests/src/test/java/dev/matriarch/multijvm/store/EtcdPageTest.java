package dev.matriarch.multijvm.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.browser.Browser;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.OsProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** With etcd, the agents miss a frozen leader only when its key expires. The web UI is faster. */
@Tag("etcd")
class EtcdPageTest {
  @Test
  void thePageIsNotGreenWhileTheLeaderIsFrozen() throws IOException {
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    assumeTrue(Browser.program().isPresent(), "needs Debian's package chromium");
    var settings = ClusterSettings.small(Duration.ofSeconds(30));
    try (var cluster = TestCluster.onLoopback("etcd-page", 2, settings);
        var browser = Browser.start(Files.createDirectory(cluster.folder().resolve("browser")))) {
      cluster.useOwnEtcd();
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      var guarded = leader.guarded().orElseThrow();
      long[] processes = {
        leader.agentPid().orElseThrow(), guarded.guardian(), guarded.postmaster()
      };
      for (var server : List.of(leader, cluster.others(leader).getFirst())) {
        browser.open("http://%s/ui".formatted(server.place().rest()));
        browser.awaitText(".leads h3", leader.name());
        // The page needs a moment to hear the leader, which no element shows.
        browser.await("performance.now() > 3000");
        OsProcess.signal("STOP", processes);
        try {
          browser.awaitText("#wellbeing h1", "State unknown");
          browser.value(
              """
              window.since = performance.now();
              window.weights = [];
              new MutationObserver(() => weights.push(document.body.dataset.weight))
                .observe(document.body, { attributeFilter: ['data-weight'] });
              """);
          browser.await("performance.now() > since + 5000");
          assertThat(browser.value("weights.filter((it) => it !== 'unknown').join()").asText())
              .isEmpty();
        } finally {
          OsProcess.signal("CONT", processes);
        }
        assertThat(browser.awaitText("#source", "live from")).isLessThan(Duration.ofSeconds(15));
      }
    }
  }
}
