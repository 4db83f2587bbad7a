package dev.matriarch.app.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.app.Main;
import dev.matriarch.app.tls.Authority;
import dev.matriarch.protocol.golden.Golden;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a command loads in a JVM of its own, which takes most of its time. */
class CommandStartTest {
  @TempDir private Path folder = Path.of("");

  private record Run(String output, List<String> classes) {
    boolean hasLoaded(String name) {
      return classes.stream().anyMatch(it -> it.contains(name));
    }
  }

  private Run run(String mainClass, String... words) throws Exception {
    var log = folder.resolve("classes");
    var command =
        new ArrayList<>(
            List.of(
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-Xlog:class+load:file=" + log + "::filecount=0",
                "-cp",
                System.getProperty("java.class.path"),
                mainClass));
    command.addAll(List.of(words));
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    process.getOutputStream().close();
    var output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return new Run(output, Files.readAllLines(log));
  }

  private static RecordedAgent agent() throws Exception {
    return RecordedAgent.start(
        Map.of(
            "/cluster",
            Golden.read("cluster.json").replace("http://127.0.0.1:1", "http://AGENT"),
            "/patroni",
            Golden.read("patroni.json"),
            "/history",
            Golden.read("history.json"),
            "/config",
            "{\"ttl\": 30}"));
  }

  private String memberFile(RecordedAgent agent) throws Exception {
    return Files.writeString(
            folder.resolve("matriarch.yml"),
            """
            {scope: main, name: db1, restapi: {connect_address: '127.0.0.1:%d'},
             cluster: {data_dir: %s, tls: {cafile: %s}}}
            """
                .formatted(agent.port(), folder, Authority.root(folder, "root").certificate()))
        .toString();
  }

  @Test
  void listSetsUpNeitherLoggingNorActors() throws Exception {
    try (var agent = agent()) {
      var list = run(Main.class.getName(), "-c", memberFile(agent), "list");

      assertThat(list.output()).contains("| db1 ");
      assertThat(list.hasLoaded("dev.matriarch.app.tls.MemberTrust")).isTrue();
      assertThat(List.of("ch.qos.logback.", "org.apache.pekko.")).noneMatch(list::hasLoaded);
    }
  }

  @Test
  void helpBuildsOnlyTheCommandsThatItDescribes() throws Exception {
    for (var words : List.of(new String[] {"--help"}, new String[] {"help", "member", "list"})) {
      var help = run(Main.class.getName(), words);

      assertThat(help.output()).isEqualTo(Invoked.run(words).out());
      assertThat(help.hasLoaded("dev.matriarch.app.setup.cluster.ClusterOptions")).isFalse();
    }
  }

  @Test
  void theTrainingOfTheCacheRunsItsCommandsAndChangesNothing() throws Exception {
    try (var agent = agent()) {
      var training = run("dev.matriarch.app.CommandTraining", "-c", memberFile(agent));

      assertThat(training.output())
          .containsSubsequence(
              "| db1 ", "Monitor:", "| TL ", "ttl: 30", "host=", "Apply these changes?", "Errors: ")
          .containsOnlyOnce("Usage:");
      assertThat(agent.posted()).allMatch(it -> it.matches("/(liveness|doctor) .*"));
    }
  }
}
