package dev.matriarch.multijvm.planted;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The output and exit status of {@code multi-jvm-tests/chaos}.
 *
 * @param status 0 if it passed, 1 if it found a problem
 */
record ChaosOutcome(int status, List<String> lines, Duration took) {
  private static final Pattern ROUND = Pattern.compile("\\d\\d:\\d\\d:\\d\\d round \\d+: .*");
  private static final String PROBLEM = "PROBLEM: ";

  ChaosOutcome {
    lines = List.copyOf(lines);
  }

  /**
   * Runs chaos in a source tree, which is built first if necessary.
   *
   * @param log receives all output
   * @param rounds receives one line per round
   */
  static ChaosOutcome of(Path tree, List<String> words, Path log, Consumer<String> rounds)
      throws IOException {
    var begun = System.nanoTime();
    var command =
        Stream.concat(
                Stream.of(tree.resolve("multi-jvm-tests/chaos").toAbsolutePath().toString()),
                words.stream())
            .toList();
    var builder = new ProcessBuilder(command).redirectErrorStream(true);

    var process = builder.start();
    process.getOutputStream().close();
    var lines = new ArrayList<String>();
    try (var reader = process.inputReader();
        var writer = Files.newBufferedWriter(log)) {
      for (var line = reader.readLine(); line != null; line = reader.readLine()) {
        lines.add(line);
        writer.write(line);
        writer.newLine();
        writer.flush();
        if (ROUND.matcher(line).matches()) {
          rounds.accept(line);
        }
      }
    }
    var status = awaitEnd(process);
    return new ChaosOutcome(status, lines, Duration.ofNanos(System.nanoTime() - begun));
  }

  private static int awaitEnd(Process process) {
    try {
      return process.waitFor();
    } catch (InterruptedException e) {
      process.destroy();
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }

  /** The number of rounds in the output. */
  long rounds() {
    return lines.stream().filter(it -> ROUND.matcher(it).matches()).count();
  }

  List<String> problems() {
    return lines.stream()
        .filter(it -> it.startsWith(PROBLEM))
        .map(it -> it.substring(PROBLEM.length()))
        .toList();
  }

  /** The phrases that occur in a reported problem. */
  List<String> found(List<String> phrases) {
    return status == 1
        ? phrases.stream()
            .filter(it -> problems().stream().anyMatch(problem -> problem.contains(it)))
            .toList()
        : List.of();
  }

  /** The first problem, or else the last line of output. */
  String summary() {
    return problems().stream()
        .findFirst()
        .or(() -> lines.isEmpty() ? Optional.empty() : Optional.of(lines.getLast()))
        .orElse("it said nothing");
  }
}
