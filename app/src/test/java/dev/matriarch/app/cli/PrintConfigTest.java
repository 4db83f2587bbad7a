package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** HAProxy and Prometheus check what {@code print-config} prints. */
final class PrintConfigTest {
  private static final String CLUSTER =
      """
      {"scope": "main", "members": [
        {"name": "db1", "host": "127.0.0.1", "port": 5432, "api_url": "http://127.0.0.1:8008/patroni"},
        {"name": "db2", "host": "127.0.0.2", "port": 5433, "api_url": "https://[::1]:8009/patroni"},
        {"name": "witness", "api_url": "http://127.0.0.3:8008/patroni"}]}
      """;

  @TempDir private Path folder = Path.of("");

  @BeforeAll
  static void findExamples() {
    System.setProperty("matriarch.home", "../deploy/src/main/dist");
  }

  @AfterAll
  static void forgetExamples() {
    System.clearProperty("matriarch.home");
  }

  @Test
  void haproxyGetsEachServerWithItsOwnHealthCheck() throws Exception {
    var text = run(CLUSTER, "haproxy --pgbouncer 6433").out();

    assertThat(text)
        .contains(
            "server db1 127.0.0.1:5432 check port 8008\n",
            "server db1 127.0.0.1:6433 check",
            "server db2 127.0.0.2:5433 check port 8009 addr [::1]:8009 check-ssl verify none\n",
            "srv_is_up(agents/db2)")
        .doesNotContain("witness", "node");
    accepts("/usr/sbin/haproxy -c -f", text);
  }

  @Test
  void haproxyGetsThePooledPortOnlyForAClusterWithPgBouncer() throws Exception {
    var sockets = "{\"pgbouncer\": {\"socket\": [\"/a/.s.PGSQL.6500\", \"/b/.s.PGSQL.6500\"]}}";
    var configured = run(Map.of("/cluster", CLUSTER, "/config", sockets), "haproxy");
    assertThat(configured.out()).contains("bind 127.0.0.1:5002", "server db1 127.0.0.1:6500\n");
    assertThat(configured.err()).doesNotContain("--pgbouncer");

    var reported = run(CLUSTER.replace("5433,", "5433, \"pgbouncer\": [\"open\"],"), "haproxy");
    assertThat(reported.out()).contains("server db1 127.0.0.1:6432\n");
    assertThat(reported.err()).contains("add --pgbouncer PORT");

    var without = run(CLUSTER, "haproxy").out();
    assertThat(without).contains("bind 127.0.0.1:5003").doesNotContain("5002");
    accepts("/usr/sbin/haproxy -c -f", without);
  }

  @Test
  void haproxyListensOnLoopbackUnlessAskedOtherwise() throws Exception {
    var local = run(CLUSTER, "haproxy --pgbouncer 6432");
    assertThat(binds(local)).hasSize(5).allMatch(it -> it.startsWith("127.0.0.1:"));
    assertThat(local.err()).contains("add --haproxy-bind ADDRESS");

    var shared = run(CLUSTER, "haproxy --pgbouncer 6432 --haproxy-bind ::");
    assertThat(binds(shared))
        .containsExactlyInAnyOrder(":::5000", ":::5001", ":::5002", ":::5003", "127.0.0.1:7000");
    assertThat(shared.err()).isEmpty();
    accepts("/usr/sbin/haproxy -c -f", shared.out());
  }

  private static List<String> binds(Invoked printed) {
    return printed
        .out()
        .lines()
        .map(String::strip)
        .filter(it -> it.startsWith("bind "))
        .map(it -> it.substring("bind ".length()))
        .toList();
  }

  @Test
  void prometheusGetsWitnessesToo() throws Exception {
    var text = run(CLUSTER, "prometheus").out();

    assertThat(text)
        .contains("'127.0.0.1:8008'", "'[::1]:8009'", "'127.0.0.3:8008'")
        .contains("evaluation_interval: 5s", "alertmanagers:")
        .contains("honor_labels: true", "labels: {scope: 'main', name: 'witness'}")
        .containsOnlyOnce("https");
    accepts("promtool check config --syntax-only", text);
  }

  @Test
  void prometheusGetsAnExporterForEachServerOnRequest() throws Exception {
    var without = run(CLUSTER, "prometheus").out();
    var text = run(CLUSTER.replace("127.0.0.2", "::2"), "prometheus --exporter").out();

    assertThat(without).doesNotContain("9187");
    assertThat(text)
        .isEqualTo(
            without
                + """
                  - job_name: matriarch-postgres
                    scrape_interval: 30s
                    static_configs:
                      - targets: ['127.0.0.1:9187']
                        labels: {scope: 'main', name: 'db1'}
                      - targets: ['[::2]:9187']
                        labels: {scope: 'main', name: 'db2'}
                """);
    accepts("promtool check config --syntax-only", text);
    refused(CLUSTER, "haproxy --exporter", "requires prometheus");
  }

  @Test
  void anIncompleteOrInvalidFileIsNotPrinted() throws IOException {
    refused(CLUSTER.replaceFirst("api_url", "x"), "prometheus", "db1 is unreachable");
    refused(CLUSTER.replace("db1", "db 1"), "haproxy", "cannot be used in haproxy.cfg");
    refused(CLUSTER, "haproxy --pgbouncer 0", "a port from 1 to 65535");
    refused(CLUSTER, "haproxy --haproxy-bind 0.0.0.0:5000", "is not an IP address");
    refused(CLUSTER, "prometheus --haproxy-bind 0.0.0.0", "requires haproxy");
  }

  private static void refused(String cluster, String arguments, String reason) throws IOException {
    var result = run(cluster, arguments);
    assertThat(result.status()).isEqualTo(1);
    assertThat(result.out()).isEmpty();
    assertThat(result.err()).contains(reason);
  }

  private static Invoked run(String cluster, String arguments) throws IOException {
    return run(Map.of("/cluster", cluster), arguments);
  }

  private static Invoked run(Map<String, String> answers, String arguments) throws IOException {
    try (var agent = RecordedAgent.start(answers)) {
      return Invoked.run(
          "print-config --url %s %s".formatted(agent.url(), arguments).split(" ", -1));
    }
  }

  private void accepts(String command, String text) throws Exception {
    Files.writeString(folder.resolve("file"), text);
    var check =
        new ProcessBuilder((command + " file").split(" ", -1))
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .start();
    var output = new String(check.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(check.waitFor()).as(output).isZero();
  }
}
