package dev.matriarch.multijvm.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.matriarch.multijvm.browser.Browser;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One member from {@code init}, on which {@code security.restapi_tls} is turned on. */
@Tag("operations")
class SecurePageTest {
  private static final String COMMAND = "PGPASSWORD=s3cr3t true";

  @Test
  void theLoginMovesToTlsAndASecretSurvivesAnEditWithoutBeingShown() throws Exception {
    assumeThat(Browser.program()).as("Debian's package chromium").isPresent();
    try (var cluster = TestCluster.onLoopback("secure-page", 1)) {
      var node = cluster.node(1);
      var made = cluster.folder().resolve("init");
      var etc = node.folder().resolve("etc");
      node.launch(List.of("init", "trial", "--dir", "" + made, "192.0.2.1")).require();
      node.launch(List.of("install", "--force", "--to", "" + etc, made + "/node1")).require();
      node.edit(
          "\ncluster:\n",
          "\ncluster:\n  tls: {certfile: %1$s/member.crt, keyfile: %1$s/member.key, cafile: %1$s/ca.crt}\n"
              .formatted(etc));
      node.edit("restapi:\n", "restapi:\n  authentication: {username: admin, password: word}\n");
      cluster.startAll();
      cluster.awaitHealthy();
      assertThat(node.operate("edit-config", "--force", "-p", "archive_command=" + COMMAND))
          .contains("archive_command contains a secret");
      assertThat(node.rest().get("/config").body()).contains("PGPASSWORD=(hidden) true");
      assertThat(node.operate("doctor"))
          .contains("`matriarch edit-config --force -s security.restapi_tls=true`");
      node.operate("edit-config", "--force", "-s", "security.restapi_tls=true");
      cluster.await(
          "the stored requirement",
          TestCluster.TIMEOUT,
          () -> Files.exists(node.stateDir().resolve("restapi-tls")));
      assertThat(node.rest().get("/config").status()).isEqualTo(403);
      assertThat(node.rest().isPrimary()).isTrue();

      try (var browser =
          Browser.start(
              Files.createDirectory(cluster.folder().resolve("browser")),
              Browser.trusting(List.of(etc.resolve("member.crt"))))) {
        changeTtl(browser, node);
      }
      assertThat(node.operate("show-config")).contains(COMMAND, "ttl: 17");
      assertThat(node.log())
          .noneMatch(it -> it.contains("s3cr3t"))
          .anyMatch(it ->
              it.endsWith(
                  "PUT /config requested from 127.0.0.1 (authenticated as admin); result: 200;"
                      + " request: ttl=17"));
    }
  }

  private static void changeTtl(Browser browser, JvmNode node) {
    var secure = "https://%s/ui/".formatted(node.place().rest());
    browser.open("http://%s/ui".formatted(node.place().rest()));
    requestSettings(browser);
    browser.awaitText("dialog .trouble a", secure);
    browser.value("document.getElementById('orders').remove()");
    browser.open(secure);
    requestSettings(browser);
    browser.awaitText("dialog .trouble", "Authentication is required");
    browser.type("admin");
    browser.value("document.querySelector('dialog input[name=password]').focus()");
    browser.type("word");
    browser.click("dialog .go");
    browser.awaitText("dialog .go", "Review changes");
    browser.value(
        "(it => it.value = it.value.replace(/\"ttl\": \\d+/, '\"ttl\":"
            + " 17'))(document.querySelector('dialog textarea'))");
    browser.click("dialog .go");
    browser.awaitText("dialog .go", "Apply changes");
    browser.click("dialog .go");
    browser.awaitText("#said", "The configuration was changed");
  }

  private static void requestSettings(Browser browser) {
    browser.awaitText("#orders", "Configuration");
    browser.click("#orders button[data-order=settings]");
    browser.click("dialog .go");
  }
}
