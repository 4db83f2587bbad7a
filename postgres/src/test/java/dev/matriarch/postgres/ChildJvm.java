package dev.matriarch.postgres;

import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Runs a main class in a JVM with a small heap, and with its own environment. */
public final class ChildJvm {
  private ChildJvm() {}

  /** Returns the output, and fails unless the exit status is 0. */
  public static String run(Class<?> main, Map<String, String> environment, List<String> arguments) {
    return run(List.of(), main, environment, arguments);
  }

  /** As above, through the command {@code prefix}. */
  public static String run(
      List<String> prefix, Class<?> main, Map<String, String> environment, List<String> arguments) {
    return run(prefix, TestPrograms.BINARIES.directory(), main, environment, arguments);
  }

  /** As above, with these binaries as those of {@link TestPrograms}. */
  public static String run(
      Path postgres, Class<?> main, Map<String, String> environment, List<String> arguments) {
    return run(List.of(), postgres, main, environment, arguments);
  }

  private static String run(
      List<String> prefix,
      Path postgres,
      Class<?> main,
      Map<String, String> environment,
      List<String> arguments) {
    var argv = new ArrayList<>(prefix);
    argv.addAll(
        List.of(
            "env",
            "--chdir=" + System.getProperty("user.dir"),
            System.getProperty("java.home") + "/bin/java",
            "-Xmx32m",
            "-XX:+UseSerialGC",
            "-XX:+ExitOnOutOfMemoryError",
            "-XX:TieredStopAtLevel=1",
            "--enable-native-access=ALL-UNNAMED",
            "-Dtests.postgresql=" + postgres,
            "-cp",
            System.getProperty("java.class.path"),
            main.getName()));
    argv.addAll(arguments);
    return switch (new PgCommand(Optional.empty(), argv, environment)
        .runToSuccess(Duration.ofMinutes(10))) {
      case Outcome.Done(var output) -> output;
      case Outcome.Failed(var reason) -> throw new AssertionError(reason);
    };
  }
}
