package dev.matriarch.multijvm.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.matriarch.multijvm.browser.Browser;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the web UI in a browser: its display during a failover, and its actions. */
@Tag("operations")
class PageTest {
  private static final String HEADLINE = "#wellbeing h1";

  private final TestCluster cluster = TestCluster.inQuorumMode("page", 3);

  @BeforeEach
  void isInstalled() {
    assumeThat(Browser.program())
        .as("Debian's package chromium, which deploy/verify installs")
        .isPresent();
  }

  @AfterEach
  void end() {
    cluster.close();
  }

  @Test
  void thePageShowsAFailOverAlsoWhenItsOwnAgentDies() throws IOException {
    var announced = Files.createFile(cluster.folder().resolve("announced"));
    Files.setPosixFilePermissions(announced, PosixFilePermissions.fromString("rw-rw-rw-"));
    for (var node : cluster.nodes()) {
      node.edit(it -> it + "\nevents: {command: tee -a %s}\n".formatted(announced));
      node.edit("restapi:\n", "restapi:\n  authentication: {username: admin, password: 'wörd'}\n");
    }
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    try (var browser = Browser.start(Files.createDirectory(cluster.folder().resolve("browser")))) {
      browser.resize(1200, 1100);
      browser.open("http://%s/ui".formatted(leader.place().rest()));
      browser.awaitText(HEADLINE, "Healthy");
      assertThat(browser.text("#wellbeing"))
          .contains("If %s failed now, ".formatted(leader.name()), "no acknowledged commit");

      leader.crash();
      var next = cluster.awaitPrimary(cluster.others(leader), TestCluster.TIMEOUT);
      browser.awaitText("#source", "live from");
      browser.awaitText(".leads h3", next.name());
      browser.awaitText("#wellbeing", "%s took over from %s".formatted(next.name(), leader.name()));
      browser.awaitText("#failovers", "promotion");
      browser.awaitText("#wellbeing", leader.name() + " is unreachable");
      browser.awaitText("#orders", "Switch over");
      browser.awaitText("#happened", next.name() + " was promoted to primary");
      browser.awaitText("#happened", "Events of %s may be missing".formatted(leader.name()));
      keep(browser, "lost");

      leader.start();
      assertThat(cluster.awaitHealthy()).isEqualTo(next);
      cluster.awaitQuorum(next, 2);
      browser.awaitText(HEADLINE, "Healthy");
      keep(browser, "well");
      switchBack(browser, leader, next);
      changeASetting(browser);
      for (var events : List.of(next.operate("events", "-f", "tsv"), Files.readString(announced))) {
        assertThat(events)
            .containsOnlyOnce(next.name() + " was promoted to primary")
            .containsOnlyOnce("POST /switchover on %s was accepted".formatted(next.name()))
            .contains("a <b>new</b> kernel");
      }
      assertThat(browser.complaints())
          .as("exceptions, and what the security policy forbids")
          .isEmpty();
    }
  }

  /** Requests a switchover from a page that was loaded from another member. */
  private void switchBack(Browser browser, JvmNode to, JvmNode from) {
    from.execute("CREATE UNLOGGED TABLE \"<b>carts\" AS SELECT 1");
    browser.click("#member-%s button[data-order=switchover]".formatted(to.name()));
    browser.awaitText("#dialog-title", "Switch over to %s?".formatted(to.name()));
    browser.value("document.querySelector('dialog input[name=reason]').focus()");
    browser.type("a <b>new</b> kernel");
    assertThat(from.rest().isPrimary()).as("nothing happens before it is confirmed").isTrue();
    browser.click("dialog .go");
    browser.awaitText("dialog .trouble", "Authentication is required");
    browser.type("admin");
    browser.value("document.querySelector('dialog input[name=password]').focus()");
    browser.type("wörd");
    browser.click("dialog .go");
    browser.awaitText("dialog .trouble", "unlogged tables: postgres.public.\"<b>carts\"");
    assertThat(from.rest().isPrimary()).as("the loss needs a confirmation of its own").isTrue();
    browser.click("dialog .go");
    browser.awaitText(".leads h3", to.name());
    browser.awaitText("#said", "Successfully switched over");
    assertThat(cluster.awaitHealthy()).isEqualTo(to);
    assertThat(cluster.nodes().stream().flatMap(it -> it.log().stream()))
        .anyMatch(it ->
            it.contains("POST /switchover requested from 127.0.0.1 (authenticated as admin)")
                && it.endsWith("reason: a <b>new</b> kernel"));
  }

  /** The UI shows the diff before it sends the change, and remembers the login. */
  private void changeASetting(Browser browser) {
    browser.click("#orders button[data-order=settings]");
    browser.value(
        "(it => it.value = it.value.replace('\"ttl\": 5', '\"ttl\": 7'))"
            + "(document.querySelector('dialog textarea'))");
    browser.click("dialog .go");
    browser.awaitText("dialog .diff .new", "\"ttl\": 7");
    assertThat(browser.text("dialog .diff .gone")).contains("\"ttl\": 5");
    assertThat(browser.text("dialog .go")).isEqualTo("Apply changes");
    browser.click("dialog .go");
    browser.awaitText("#said", "The configuration was changed");
    browser.awaitText("#happened", "A request to change the configuration was accepted on ");
    browser.awaitText("#facts", "(ttl 7 s)");
  }

  /** Saves a screenshot for developers of the web UI. */
  private static void keep(Browser browser, String name) throws IOException {
    var folder = Path.of(System.getProperty("basedir", ""), "target/page");
    Files.createDirectories(folder);
    Files.write(folder.resolve(name + ".png"), browser.picture());
  }
}
