package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.golden.Golden;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code top} in a terminal that {@code script} makes, and without one. */
class TopTest {
  private static final String IN_PROGRESS =
      """
      {"code": "procedure_running", "severity": "note", "subject": "switchover", "text": "slow"}
      """;

  private static final String PICTURE =
      """
      event: cluster
      data: {"wellbeing": {"headline": "All is well"}, "seen_by": "db1", "lease": {"holder": "db1"}, \
      "cluster": {"scope": "main", "members": [{"name": "db1"}, {"name": "db2", "api_url": "http://AGENT/patroni"}]}}

      """;

  @Test
  void withoutATerminalItSaysWhatToDo() {
    var invoked = Invoked.run("top", "--url", "127.0.0.1:1");
    assertThat(invoked.status()).isEqualTo(1);
    assertThat(invoked.err()).contains("top requires a terminal", "ssh -t", "matriarch list -W");
    assertThat(invoked.out()).isEmpty();
  }

  /**
   * The keys select the second member, request a slow switchover and a restart, confirm each, and
   * quit.
   */
  @Test
  void anOrderIsConfirmedAndTheTerminalIsLeftAsItWas(@TempDir Path folder) throws Exception {
    try (var agent =
        RecordedAgent.start(
            Map.of(
                "/events",
                PICTURE,
                "/cluster",
                cluster("db1", ""),
                "/patroni",
                Golden.read("patroni.json"),
                "POST /switchover",
                "503 [no_result_yet] Switchover status unknown",
                "POST /restart",
                "503 the member has a different role"))) {
      agent.after("/switchover", Map.of("/cluster", cluster("db2", "")));
      agent.meanwhile(cluster("db1", IN_PROGRESS), cluster("db1", IN_PROGRESS));
      var screen = folder.resolve("screen");
      var shell =
          "stty -g; '%s/bin/java' -cp '%s' dev.matriarch.app.Matriarch top --url %s; stty -g"
              .formatted(
                  System.getProperty("java.home"),
                  System.getProperty("java.class.path"),
                  agent.url());
      var process =
          new ProcessBuilder("script", "-qfec", shell, screen.toString())
              .redirectErrorStream(true)
              .redirectOutput(folder.resolve("output").toFile())
              .start();
      try (var keys = process.getOutputStream()) {
        await(screen, "live from db1");
        for (var it : new String[][] {{"\033[B", ""}, {"l", "Switch over to db2, demoting db1?"}}) {
          keys.write(it[0].getBytes(StandardCharsets.US_ASCII));
          keys.flush();
          await(screen, it[1]);
        }
        assertThat(agent.posted()).isEmpty();
        keys.write('y');
        keys.flush();
        await(screen, "done: Successfully switched over");
        keys.write('r');
        keys.flush();
        await(screen, "Restart PostgreSQL on db2?");
        keys.write('y');
        keys.flush();
        await(screen, "rejected: the member has a different role");
        keys.write('q');
        keys.flush();
        assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
      } finally {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
      }
      assertThat(agent.posted())
          .hasSize(2)
          .endsWith("/restart {\"role\":\"replica\"}")
          .first()
          .asString()
          .startsWith("/switchover ")
          .contains("\"candidate\":\"db2\"", "\"leader\":\"db1\"");
      var settings =
          Files.readString(screen)
              .lines()
              .flatMap(it -> it.replaceAll(".*\033\\[\\?1049l", "").strip().lines())
              .filter(it -> it.matches("[0-9a-f]+(:[0-9a-f]+)+"))
              .toList();
      assertThat(settings).hasSize(2);
      assertThat(settings.getFirst()).isEqualTo(settings.getLast());
    }
  }

  private static String cluster(String leader, String condition) {
    return """
    {"scope": "main", "conditions": [%s], "members": [
      {"name": "%s", "role": "leader", "state": "running", "host": "h", "api_url": "http://AGENT"}]}
    """
        .formatted(condition, leader);
  }

  private static void await(Path screen, String text) throws IOException {
    var end = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    while (!Files.exists(screen) || !Files.readString(screen).contains(text)) {
      assertThat(System.nanoTime()).as("waiting for " + text).isLessThan(end);
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
    }
  }
}
