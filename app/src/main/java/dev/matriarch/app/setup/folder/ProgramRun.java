package dev.matriarch.app.setup.folder;

import dev.matriarch.app.client.CliFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The result of an external program. */
public record ProgramRun(List<String> command, int status, String output) {
  /** Runs it to its end; empty if it could not be started. */
  public static Optional<ProgramRun> of(List<String> command, Path directory) {
    try {
      var process =
          new ProcessBuilder(command)
              .directory(directory.toFile())
              .redirectInput(Path.of("/dev/null").toFile())
              .redirectErrorStream(true)
              .start();
      var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return Optional.of(new ProgramRun(command, process.onExit().join().exitValue(), output));
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  public void requireSuccess() {
    if (status != 0) {
      throw new CliFailure(
          "\"%s\" failed: %s".formatted(String.join(" ", command), output.strip()));
    }
  }
}
