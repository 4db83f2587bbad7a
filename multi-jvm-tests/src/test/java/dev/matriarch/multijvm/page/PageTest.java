package dev.matriarch.multijvm.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.browser.Browser;
import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.OsProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * The web UI in a browser on the clients' host, with the cluster of the production tutorial: TLS, a
 * login and encrypted backups. Each test begins on the leader's page of a healthy cluster.
 */
@Tag("operations")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PageTest {
  private static final String HEADLINE = "#wellbeing h1";
  private static final String GO = "dialog .go";
  private static final String CLOSE = "dialog [data-close]";
  private static final String TROUBLE = "dialog .trouble";
  private static final String PASSWORD = "wörd";
  private static final String STARTED = "SELECT pg_postmaster_start_time()";

  private TestCluster cluster;
  private Browser browser;
  private Path announced;
  private JvmNode leader;
  private JvmNode standby;

  @BeforeAll
  void start() throws IOException, GeneralSecurityException {
    assumeTrue(Browser.program().isPresent(), "needs Debian's package chromium");
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/pgbackrest")), "init needs pgbackrest");
    assumeTrue(Network.isPossible(), "network namespaces need root");
    cluster = TestCluster.asShipped("page", Network.Family.IPV4);
    Initialized.setUpWithBackups(cluster);
    announced = Files.createFile(cluster.folder().resolve("announced"));
    Files.setPosixFilePermissions(announced, PosixFilePermissions.fromString("rw-rw-rw-"));
    for (var node : cluster.nodes()) {
      node.edit(it -> it.replaceFirst("(username: admin\\s+password:) .*", "$1 " + PASSWORD));
      node.edit(it -> it + "\nevents: {command: tee -a %s}\n".formatted(announced));
    }
    cluster.startAll();
    browser =
        Browser.start(
            Optional.of(cluster.network().clients()),
            Files.createDirectory(cluster.folder().resolve("browser")),
            "--host-resolver-rules=MAP localhost " + cluster.node(1).place().host(),
            Browser.trusting(
                cluster.nodes().stream()
                    .map(it -> it.folder().resolve("etc/member.crt"))
                    .toList()));
    open(page(cluster.awaitHealthy()));
    cluster.await(
        "the first backup",
        TestCluster.TIMEOUT,
        () -> browser.text("#backups table").contains("full"));
  }

  @BeforeEach
  void openTheLeadersPage() {
    cluster.startAll();
    leader = cluster.awaitHealthy();
    cluster.awaitQuorum(leader, 2);
    standby = cluster.others(leader).getFirst();
    browser.resize(1200, 1100);
    open(page(leader));
    browser.value("sessionStorage.clear()");
    browser.awaitText(HEADLINE, "Healthy");
  }

  @AfterEach
  void thePageHasThrownNothingAndKeptToItsSecurityPolicy() {
    assertThat(browser.complaints()).isEmpty();
  }

  @AfterAll
  void end() {
    try {
      Optional.ofNullable(browser).ifPresent(Browser::close);
    } finally {
      Optional.ofNullable(cluster).ifPresent(TestCluster::close);
    }
  }

  @Test
  void thePageIsNeverGreenAfterItHasLostAFrozenLeader() throws IOException {
    assertThat(browser.text("#wellbeing"))
        .contains("If %s failed now, ".formatted(leader), "no acknowledged commit");
    keep("well");
    browser.value(
        """
        window.weights = [];
        new MutationObserver(() => weights.push(document.body.dataset.weight))
          .observe(document.body, { attributeFilter: ['data-weight'] });
        """);
    var timeline = cluster.awaitTimeline(leader);
    OsProcess.signal("STOP", cluster.processes(leader));
    try {
      var next = cluster.awaitPrimary(cluster.others(leader), TestCluster.TIMEOUT);
      browser.awaitText("#wellbeing", "%s took over from %s".formatted(next, leader));
      assertThat(browser.value("weights.slice(weights.indexOf('unknown')).join()").asText())
          .startsWith("unknown")
          .doesNotContain("well", "note");
      browser.awaitText(".leads h3", next.name());
      browser.awaitText("#failovers", "promotion");
      browser.awaitText("#wellbeing", leader + " is unreachable");
      browser.awaitText(
          "#happened", next + " was promoted to primary on timeline " + (timeline + 1));
      browser.awaitText("#happened", "Events of %s may be missing".formatted(leader));
      keep("lost");
    } finally {
      leader.crash();
    }
  }

  @Test
  void aSwitchoverShowsItsReasonAndItsMessageGoesWithTheNewLeader() throws IOException {
    var earlier = Files.readString(announced).length();
    browser.resize(390, 800);
    leader.execute("CREATE UNLOGGED TABLE \"<b>carts\" AS SELECT 1");
    try {
      browser.click("#switchover-" + standby);
      browser.awaitText("#dialog-title", "Switch over to %s?".formatted(standby));
      browser.click("dialog input[name=reason]");
      browser.type("a <b>new</b> kernel");
      browser.click(GO);
      answerLoginPrompt();
      browser.awaitText(TROUBLE, "unlogged tables: postgres.public.\"<b>carts\"");
      assertThat(leader.rest().isPrimary()).as("the loss needs its own confirmation").isTrue();
    } finally {
      leader.execute("DROP TABLE \"<b>carts\"");
    }
    browser.click(GO);
    browser.awaitText("#said", "Successfully switched over");
    browser.await("document.activeElement.id === 'member-%s'".formatted(standby));
    browser.await(
        "document.querySelector('#said').getBoundingClientRect().bottom"
            + " <= document.querySelector('.leads').getBoundingClientRect().top");
    keep("switched-phone");

    var reason = "user: admin; address: 10.77.0.200; reason: a <b>new</b> kernel";
    browser.awaitText("#happened", reason);
    assertThat(cluster.awaitHealthy()).isEqualTo(standby);
    cluster.awaitQuorum(standby, 2);
    assertThat(Files.readString(announced).substring(earlier))
        .containsOnlyOnce(standby + " was promoted to primary")
        .containsOnlyOnce("POST /switchover on %s was accepted".formatted(leader))
        .contains("a <b>new</b> kernel");
    assertThat(leader.operate("events", "-f", "tsv")).contains("a <b>new</b> kernel");
    assertThat(leader.log())
        .anyMatch(it ->
            it.contains("POST /switchover requested from 10.77.0.200 (authenticated as admin)")
                && it.endsWith("reason: a <b>new</b> kernel"));

    standby.crash();
    browser.await("document.querySelector('.leads')?.id !== 'member-%s'".formatted(standby));
    assertThat(browser.text("#said")).isEmpty();

    open(page(leader));
    browser.awaitText("#happened", reason);
    cluster.awaitPrimary(cluster.others(standby), TestCluster.TIMEOUT);
  }

  @Test
  void aSwitchoverThatOutlastsItsAnswerIsFollowedToItsEnd() {
    logIn();
    var checkpointer =
        Long.parseLong(
            leader
                .query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'")
                .getFirst());
    browser.click("#switchover-" + awaitCandidate(standby));
    OsProcess.signal("STOP", checkpointer);
    try {
      browser.click(GO);
      cluster.await(
          "the progress in the dialog, after the agent's answer at 50 s",
          TestCluster.TIMEOUT.multipliedBy(2),
          () -> browser.text("dialog").contains("is waiting for a checkpoint"));
      assertThat(browser.text(TROUBLE)).isEmpty();
    } finally {
      OsProcess.signal("CONT", checkpointer);
    }
    browser.awaitText("#said", standby + " is now the leader");
  }

  @Test
  void aLeaderThatHasNotReadTheRepositoryYetIsNotShownAsWithoutBackups() {
    var shown =
        browser.value(
            """
            import('./backups.js').then(({ backups }) =>
              backups({ takes_backups: true, cluster: { members: [{ role: 'leader' }] } })[0].textContent)
            """);
    assertThat(shown.asText()).contains("unknown");
  }

  @Test
  void aStandbysRestartIsRefusedOnceItIsTheLeader() {
    logIn();
    var started = standby.query(STARTED);
    delay("/restart");
    browser.click("#restart-" + standby);
    browser.awaitText("dialog", "The leader keeps running");
    browser.click(GO);
    browser.awaitText("dialog", "The request was sent");
    leader.operate("switchover", "--force", "--candidate", standby.name());

    browser.value("deliver()");
    browser.awaitText(TROUBLE, "the member has a different role");
    browser.awaitText(".leads h3", standby.name());
    browser.click(GO);
    browser.awaitText(TROUBLE, "The cluster has changed since this dialog was opened");
    assertThat(standby.query(STARTED)).isEqualTo(started);

    browser.click(CLOSE);
    browser.click("#switchover-" + awaitCandidate(leader));
    browser.click(CLOSE);
    browser.await("document.activeElement.id === 'switchover-%s'".formatted(leader));
    standby.operate("switchover", "--force", "--candidate", leader.name());
    browser.awaitText(".leads h3", leader.name());
    assertThat(browser.value("document.activeElement.id").asText())
        .as("the focus is on no other action")
        .isIn("member-" + leader, "members-section");
  }

  @Test
  void underAnotherNameThePageControlsItsOwnMemberAndNamesTheOthersAddresses() {
    var own = cluster.node(1);
    var other = cluster.node(2);
    open("https://localhost:8008/ui/");
    logIn();
    browser.awaitText("#happened", "For all members, open " + page(own));

    browser.click("#restart-" + other);
    browser.click(GO);
    browser.awaitText(TROUBLE, "nothing was sent. Continue at " + page(other));
    browser.click(CLOSE);

    var started = own.query(STARTED);
    browser.click("#restart-" + own);
    browser.click(GO);
    browser.awaitText("#said", "restarted successfully");
    assertThat(own.query(STARTED)).isNotEqualTo(started);
    cluster.awaitQuorum(cluster.awaitHealthy(), 2);

    own.crash();
    browser.awaitText("#wellbeing", "Web UI of %s: %s".formatted(other, page(other)));
    cluster.awaitPrimary(cluster.others(own), TestCluster.TIMEOUT);
  }

  @Test
  void anEditIsReviewedInViewAndSurvivesAnotherOperatorsChange() throws IOException {
    logIn();
    browser.resize(390, 800);
    edit("it.postgresql.parameters = { ...it.postgresql.parameters, work_mem: '7MB' }");
    browser.await(
        """
        [...document.querySelectorAll('dialog .diff .new')].some((it) => {
          const { left, top, height } = it.getClientRects()[0];
          return it.innerText.includes('7MB') && document.elementFromPoint(left + 2, top + height / 2) === it;
        })
        """);
    assertThat(browser.text("dialog .diff")).contains("postgresql").doesNotContain("synchronous");
    keep("review-phone");

    standby.operate("edit-config", "--force", "-p", "temp_buffers=9MB", "-p", "work_mem=6MB");
    browser.click(GO);
    browser.awaitText(TROUBLE, "The configuration was changed meanwhile");
    assertThat(browser.text(TROUBLE))
        .contains("replaces the other change of postgresql.parameters.work_mem.");
    assertThat(browser.text("dialog .diff")).contains("7MB").doesNotContainPattern("(?s)9MB.*9MB");
    browser.click(GO);
    browser.awaitText("#said", "The configuration was changed");
    assertThat(leader.operate("show-config")).contains("work_mem: 7MB", "temp_buffers: 9MB");
    browser.awaitText("#happened", "A request to change the configuration was accepted on ");
  }

  @Test
  void aSentPauseCannotBeCanceledAndItsAnswerLeavesTheNextDialogOpen() {
    logIn();
    delay("/config");
    browser.click("#pause");
    assertThat(browser.text(CLOSE)).isEqualTo("Cancel");
    browser.click(GO);
    browser.awaitText(CLOSE, "Close");
    browser.click(CLOSE);
    browser.click("#restart-" + standby);
    browser.value("deliver()");
    try {
      browser.awaitText("#said", "The configuration was changed");
      assertThat(browser.text("dialog[open] h2")).startsWith("Restart PostgreSQL");
      browser.await("document.querySelector('%s').innerText === 'Paused'".formatted(HEADLINE));
    } finally {
      leader.operate("resume", "--wait");
    }
  }

  @Test
  void aStandbyThatCannotLowerALimitYetPointsToTheLeader() {
    logIn();
    var before = leader.query("SHOW max_connections").getFirst();
    leader.operate("edit-config", "--force", "-p", "max_connections=90");
    browser.awaitText("#member-" + standby, "Pending restart: max_connections");
    browser.click("#restart-" + standby);
    browser.click(GO);
    browser.awaitText("#said", "restarted successfully");
    browser.await(
        """
        [...document.querySelectorAll('.concerns li')].some((it) =>
          it.innerText.startsWith('%s has a pending restart') && it.innerText.includes('only after the leader %s'))
        """
            .formatted(standby, leader));
    leader.operate("edit-config", "--force", "-p", "max_connections=" + before);
  }

  private static String page(JvmNode node) {
    return "https://%s/ui/".formatted(node.place().rest());
  }

  private void open(String address) {
    browser.value("window.isLeft = true");
    browser.open(address);
    browser.await("!window.isLeft && document.getElementById('settings')");
  }

  private JvmNode awaitCandidate(JvmNode node) {
    cluster.awaitQuorum(cluster.awaitHealthy(), 2);
    browser.awaitText(HEADLINE, "Healthy");
    browser.awaitText("#switchover-" + node, "Switch over");
    return node;
  }

  private void logIn() {
    browser.click("#settings");
    browser.click(GO);
    answerLoginPrompt();
    browser.awaitText(GO, "Review changes");
    browser.click(CLOSE);
  }

  private void answerLoginPrompt() {
    browser.awaitText(TROUBLE, "Authentication is required");
    browser.type("admin");
    browser.click("dialog input[name=password]");
    browser.type(PASSWORD);
    browser.click(GO);
  }

  /** Changes the configuration {@code it} in the editor, and asks for the review. */
  private void edit(String statement) {
    browser.click("#settings");
    browser.click(GO);
    browser.awaitText(GO, "Review changes");
    browser.value(
        """
        (field => {
          const it = JSON.parse(field.value);
          %s;
          field.value = JSON.stringify(it, null, 2);
        })(document.querySelector('dialog textarea'))
        """
            .formatted(statement));
    browser.click(GO);
    browser.awaitText(GO, "Apply changes");
  }

  /** A slow network: the page's requests for this path arrive after {@code deliver()}. */
  private void delay(String path) {
    browser.value(
        """
        ((real, { promise, resolve }) => {
          window.deliver = resolve;
          window.fetch = (url, options) => url.pathname === '%s' ? promise.then(() => real(url, options)) : real(url, options);
        })(fetch, Promise.withResolvers())
        """
            .formatted(path));
  }

  /** Saves a screenshot for developers of the web UI. */
  private void keep(String name) throws IOException {
    var folder = Path.of(System.getProperty("basedir", ""), "target/page");
    Files.createDirectories(folder);
    Files.write(folder.resolve(name + ".png"), browser.picture());
  }
}
