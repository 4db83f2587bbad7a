package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;

/** Runs the operator's commands, and keeps each with its output in {@code commands.log}. */
final class Terminal {
  /** Longer than the commands' own time limits. */
  private static final Duration TIMEOUT = Duration.ofMinutes(6);

  private record Result(int status, String output) {}

  private final TestCluster cluster;

  Terminal(TestCluster cluster) {
    this.cluster = cluster;
  }

  /**
   * Runs {@code matriarch} with these words on a host, confirms its questions, and requires
   * success.
   */
  String matriarch(JvmNode node, String words) {
    return matriarch(node, words, "y\n".repeat(3));
  }

  String matriarch(JvmNode node, String words, String input) {
    return require(node + "# matriarch " + words, launch(node, words), input);
  }

  void patronictl(JvmNode node, String words, String input) {
    require(
        node + "# patronictl " + words,
        launch(node, words).with(Map.of("MATRIARCH_PROGRAM", "patronictl")),
        input);
  }

  /** Runs {@code matriarch top} in a pseudo-terminal, and returns its screen as plain text. */
  String top(JvmNode node) {
    var script =
        """
        set -o pipefail
        : >"$SCREEN"
        { timeout 60 sh -c 'until grep -q MEMBER "$SCREEN"; do sleep 0.2; done'; echo q; } |
          TERM=xterm script -qfec 'stty cols 110 rows 24; "$PROGRAM" top' "$SCREEN" |
          sed -z 's/.*\\x1b\\[H//; s/\\x1b\\[[0-9;?]*[a-zA-Z]//g; s/ *\\r//g; s/$/\\n/' | cat -s
        """;
    var variables =
        Map.of(
            "SCREEN",
            cluster.folder().resolve("screen").toString(),
            "PROGRAM",
            Distribution.program().toString(),
            "PATRONICTL_CONFIG_FILE",
            node.file().toString());
    return require(
        node + "# matriarch top", node.onHost(List.of("bash", "-c", script)).with(variables), "");
  }

  /** Runs {@code matriarch}, whatever its exit status. */
  String attempt(JvmNode node, String words) {
    return run(node + "# matriarch " + words, launch(node, words), "").output();
  }

  /** Runs another program on a host as the user {@code postgres}, and requires success. */
  String asPostgres(JvmNode node, String... command) {
    var launch =
        cluster
            .asPostgres(command)
            .inside(node.place().namespace())
            .from(node.folder())
            .with(Map.of("PGHOST", node.folder().toString()));
    return require(node + "$ " + String.join(" ", command), launch, "");
  }

  private static Launch launch(JvmNode node, String words) {
    return node.launch(List.of(words.split(" ", -1)))
        .with(Map.of("PATRONICTL_CONFIG_FILE", node.file().toString()));
  }

  private String require(String line, Launch launch, String input) {
    var result = run(line, launch, input);
    if (result.status() != 0) {
      throw new AssertionError(
          "%s%n%sexit status %d".formatted(line, result.output(), result.status()));
    }
    return result.output();
  }

  private Result run(String line, Launch launch, String input) {
    var in = cluster.folder().resolve("input");
    var out = cluster.folder().resolve("output");
    UncheckedFiles.write(in, input);
    UncheckedFiles.write(out, "");
    var transcript =
        new StringBuilder("%tT %s%n".formatted(LocalTime.now(ZoneId.systemDefault()), line));
    try (var process = launch.reading(in).start(out)) {
      return new Result(
          process.awaitExit(TIMEOUT.plus(cluster.copyTime())), UncheckedFiles.read(out));
    } finally {
      // The output of curl does not end with a newline.
      UncheckedFiles.read(out).lines().forEach(it -> transcript.append(it).append('\n'));
      UncheckedFiles.append(cluster.logs().resolve("commands.log"), transcript.toString());
    }
  }
}
