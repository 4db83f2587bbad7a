package dev.matriarch.multijvm.bench.footprint;

import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.browser.Browser;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.os.Launch;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;

/** How long the commands, the REST API and the web UI take on the leader. */
final class Requests {
  private static final int RUNS = 5;
  private static final int REST_RUNS = 25;

  private final Site site;
  private final JvmNode leader;

  Requests(Site site) {
    this.site = site;
    leader = site.primary();
  }

  void measure() {
    for (var path : List.of("/cluster", "/patroni", "/metrics")) {
      for (var run = 0; run < REST_RUNS; run++) {
        site.time("GET " + path, () -> get(path));
      }
    }
    for (var name : List.of("--help", "list", "topology", "history", "show-config", "dsn")) {
      time(name, _ -> site.cluster().command(leader, name));
    }
    time("edit-config", run -> edit("work_mem=%dMB".formatted(5 + run)));
    if (site.product() == Product.MATRIARCH) {
      for (var run = 0; run < RUNS; run++) {
        site.time("doctor", this::runDoctor);
      }
      openPage();
    }
  }

  private void get(String path) {
    var answer = leader.rest().get(path);
    if (!answer.ok()) {
      throw new IllegalStateException("GET %s failed: %s".formatted(path, answer));
    }
  }

  /** Its exit status depends on the services of this machine. */
  private void runDoctor() {
    var output = site.cluster().command(leader, "doctor").run();
    if (!output.contains("not checked: 0")) {
      throw new IllegalStateException("doctor has not checked everything: " + output);
    }
  }

  private Launch edit(String parameter) {
    return site.cluster().command(leader, "edit-config", "--force", "--pg", parameter);
  }

  private void time(String name, IntFunction<Launch> command) {
    for (var run = 0; run < RUNS; run++) {
      site.time(name, command.apply(run)::require);
    }
  }

  /** The browser keeps its connections and its cache after the first run. */
  private void openPage() {
    var hosts = site.hosts();
    try (var browser =
        Browser.start(
            Optional.of(hosts.network().clients()),
            hosts.directory("browser-" + site.size()),
            Browser.trusting(List.of(leader.folder().resolve("etc/member.crt"))))) {
      for (var run = 0; run < RUNS; run++) {
        browser.value("window.isLeft = true");
        site.time(
            "page",
            () -> {
              browser.open("https://%s/ui/".formatted(leader.place().rest()));
              browser.await("!window.isLeft && document.getElementById('settings')");
            });
      }
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException("could not read the certificate of " + leader, e);
    }
  }
}
