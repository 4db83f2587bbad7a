package dev.matriarch.postgres.os;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Tells a slow program from one that is blocked, as on a file system that no longer responds. */
final class Activity {
  private List<String> last = List.of();

  /** Whether the process or a descendant has run since the previous call. */
  boolean continues(ProcessHandle process) {
    var previous = last;
    last =
        Stream.concat(Stream.of(process), process.descendants())
            .map(Activity::counters)
            .sorted()
            .toList();
    return !last.equals(previous);
  }

  private static String counters(ProcessHandle process) {
    try (var lines = Files.lines(Path.of("/proc/" + process.pid() + "/status"))) {
      return "%d %s %s"
          .formatted(
              process.pid(),
              process.info().totalCpuDuration(),
              lines.filter(it -> it.contains("ctxt_switches")).toList());
    } catch (IOException | UncheckedIOException _) {
      return "";
    }
  }
}
