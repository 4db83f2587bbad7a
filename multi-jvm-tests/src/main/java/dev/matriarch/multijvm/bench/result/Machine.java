package dev.matriarch.multijvm.bench.result;

import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Path;
import java.util.List;

/**
 * The environment of a measurement.
 *
 * @param processors the number of CPUs available to the JVM
 */
public record Machine(
    String matriarch, String postgres, String java, String kernel, int processors) {
  public static Machine here() {
    return new Machine(
        lastWord(OsProcess.require(List.of(Distribution.program().toString(), "--version"))),
        PostgresPrograms.usual().version(),
        Runtime.version().toString(),
        System.getProperty("os.version", "?"),
        Runtime.getRuntime().availableProcessors());
  }

  private static String lastWord(String text) {
    var stripped = text.strip();
    return stripped.substring(stripped.lastIndexOf(' ') + 1);
  }

  /** The load averages over 1, 5 and 15 minutes. */
  public static List<Double> load() {
    var words = UncheckedFiles.read(Path.of("/proc/loadavg")).split(" ", -1);
    return List.of(words).subList(0, 3).stream().map(Double::valueOf).toList();
  }

  public String text() {
    return "Matriarch %s, PostgreSQL %s, Java %s, Linux %s, %d processors"
        .formatted(matriarch, postgres, java, kernel, processors);
  }
}
