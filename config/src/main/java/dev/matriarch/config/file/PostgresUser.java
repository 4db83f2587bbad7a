package dev.matriarch.config.file;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.matriarch.config.program.ProgramRun;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Lets root act with only the rights of the user {@code postgres}. */
public final class PostgresUser {
  public static final String NAME = "postgres";
  private static final Path IMAGE = Path.of("/usr/lib/matriarch/container/entrypoint");
  private static final Path ETC = Path.of("/etc/matriarch");

  private PostgresUser() {}

  /** That user can take the process over, so it gets neither root's terminal nor its variables. */
  public static List<String> command(List<String> argv) {
    var prefix =
        Stream.of(
            "env",
            "-i",
            "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
            "setsid",
            "--wait",
            "setpriv",
            "--reuid=" + NAME,
            "--regid=" + id("-g"),
            groups(),
            "--");
    return Stream.concat(prefix, argv.stream()).toList();
  }

  /** Whether {@code test OPTION PATH} succeeds for that user; false if it does not exist. */
  public static boolean passes(String option, Path path) {
    return output(command(List.of("test", option, path.toAbsolutePath().toString()))).isPresent();
  }

  /** In the container image, the user also has the group of the mounted folder. */
  private static String groups() {
    try {
      return Files.exists(IMAGE)
          ? "--groups=%s,%s"
              .formatted(id("-G").replace(' ', ','), Files.getAttribute(ETC, "unix:gid"))
          : "--init-groups";
    } catch (IOException _) {
      return "--init-groups";
    }
  }

  private static String id(String option) {
    return output(List.of("id", option, NAME))
        .map(it -> new String(it, UTF_8).strip())
        .orElse(NAME);
  }

  /** Empty if the command fails. */
  static Optional<byte[]> output(List<String> command) {
    try {
      var run = ProgramRun.of(ProgramRun.builder(command).redirectError(Redirect.DISCARD), "");
      return Optional.of(run).filter(ProgramRun::succeeded).map(ProgramRun::bytes);
    } catch (IOException _) {
      return Optional.empty();
    }
  }
}
