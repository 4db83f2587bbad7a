package dev.matriarch.multijvm.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.matriarch.multijvm.backup.WithPgBackRest;
import dev.matriarch.multijvm.browser.Browser;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The web UI of a healthy, a degraded and a failing cluster. It leaves a screenshot of each state
 * in {@code target/page}; the manual shows {@code healthy.png}.
 */
@Tag("operations")
class PageStatesTest extends WithPgBackRest {
  private static final String HEADLINE = "#wellbeing h1";

  @Test
  void thePageIsNeverGreenerThanTheCluster() throws IOException {
    configure("page-states", 3);
    assumeThat(Browser.program()).as("Debian's package chromium").isPresent();
    cluster.startAll();
    var leader = backUpAndFailOver();
    try (var browser = Browser.start(Files.createDirectory(cluster.folder().resolve("browser")))) {
      browser.open("http://%s/ui".formatted(leader.place().rest()));
      browser.awaitText("#backups table", "incremental");
      browser.awaitText("#happened", "A request to take a backup was accepted");
      browser.awaitText(HEADLINE, "Healthy");
      look(browser, "healthy");
      assertThat(count(browser, ".member.well .disk")).isEqualTo(3);
      assertThat(browser.text("#backups table"))
          .containsPattern("\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d \\S+\\s+full");

      var standby = cluster.others(leader).getFirst();
      standby.crash();
      browser.awaitText(HEADLINE, "Degraded: %s is unreachable".formatted(standby.name()));
      browser.awaitText(".member.warning.broken .wire", "unreachable");
      look(browser, "degraded");
      standby.start();
      browser.awaitText(HEADLINE, "Healthy");

      leader.operate("stop-cluster", "--force");
      browser.awaitText(HEADLINE, "Stopped");
      look(browser, "stopped");
      assertThat(count(browser, ".well, .alarm, .broken, .orders")).isZero();
      leader.operate("start-cluster", "--force");
      browser.awaitText(HEADLINE, "Healthy");

      crashPostgres(browser, leader);

      // The page stays with its agent, whichever member is now the leader.
      cluster.others(leader).forEach(JvmNode::crash);
      browser.awaitText("#wellbeing", "The cluster has no leader: no quorum");
      look(browser, "no-quorum");
      assertThat(count(browser, ".well")).isZero();

      leader.freezeAgent();
      browser.awaitText(HEADLINE, "State unknown");
      assertThat(browser.value("document.title").asText()).contains("State unknown");
      look(browser, "unknown");
      assertThat(browser.complaints()).isEmpty();
    }
  }

  /** Returns the new leader. */
  private JvmNode backUpAndFailOver() {
    var first = cluster.awaitHealthy();
    cluster.awaitQuorum(first, 2);
    createStanza(first, first.dataDir());
    first.operate("backup", "--type", "full");
    first.crash();
    var leader = cluster.awaitPrimary(cluster.others(first), TestCluster.TIMEOUT);
    first.start();
    cluster.awaitHealthy();
    cluster.awaitQuorum(leader, 2);
    leader.operate("backup", "--type", "incr");
    return leader;
  }

  /** The pause makes the outage last, which a failover would end within seconds. */
  private static void crashPostgres(Browser browser, JvmNode leader) throws IOException {
    leader.operate("pause", "--wait");
    leader.killPostmaster();
    browser.awaitText(HEADLINE, "Writes are failing");
    browser.awaitText(".broken .wire", "no primary");
    look(browser, "failing");
    assertThat(count(browser, ".well")).isZero();
    leader.operate("resume");
    browser.awaitText(HEADLINE, "Healthy");
  }

  /** Checks what holds in every state, on a phone and on a desktop. */
  private static void look(Browser browser, String state) throws IOException {
    var folder = Files.createDirectories(Path.of(System.getProperty("basedir", ""), "target/page"));
    for (var screen : Map.of(state + "-phone", 390, state, 1200).entrySet()) {
      browser.resize(screen.getValue(), 800);
      Files.write(folder.resolve(screen.getKey() + ".png"), browser.picture());
      assertThat(browser.value("document.documentElement.scrollWidth").asInt())
          .isLessThanOrEqualTo(screen.getValue());
    }
    assertThat(browser.text("body")).doesNotContain("ms remaining", "(status ", "undefined", "NaN");
  }

  private static int count(Browser browser, String selector) {
    return browser.value("document.querySelectorAll('%s').length".formatted(selector)).asInt();
  }
}
