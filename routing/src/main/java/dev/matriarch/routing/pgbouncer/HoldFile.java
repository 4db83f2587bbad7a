package dev.matriarch.routing.pgbouncer;

import dev.matriarch.config.program.ProgramRun;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.Priority;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Records that a pause is the agent's. The first line has the number of the hold and the deadline,
 * in milliseconds since boot; the others are the console commands that end the pause.
 *
 * @param script runs those commands at the deadline, if the file is still the same
 */
record HoldFile(Path path, Path script) {
  record Content(long hold, Duration deadline, List<String> commands) {
    String firstLine() {
      return hold + " " + deadline.toMillis();
    }
  }

  Optional<Content> read() {
    try {
      var lines = Files.readAllLines(path);
      var words = lines.getFirst().split(" ", -1);
      return Optional.of(
          new Content(
              Long.parseLong(words[0]),
              Duration.ofMillis(Long.parseLong(words[1])),
              lines.stream().skip(1).map(it -> it.replaceFirst(";$", "")).toList()));
    } catch (IOException | RuntimeException absentOrIncomplete) {
      return Optional.empty(); // nothing is paused before the file is complete
    }
  }

  void write(Content content, List<String> psql) throws IOException {
    var commands = content.commands().stream().map(it -> it + ";\n").collect(Collectors.joining());
    Files.writeString(path, content.firstLine() + "\n" + commands);
    var wait = content.deadline().minus(HostClock.now()).toMillis();
    var command =
        new ArrayList<>(
            List.of(
                "setsid",
                "--",
                script.toString(),
                path.toString(),
                content.firstLine(),
                BigDecimal.valueOf(Math.max(0, wait), 3).toPlainString()));
    command.addAll(psql);
    var _ =
        Priority.startWithout(
            Console.withOwnEnvironment(ProgramRun.builder(command))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectErrorStream(true));
  }

  void remove() throws IOException {
    Files.deleteIfExists(path);
  }
}
