package dev.matriarch.multijvm.bench.busy;

import dev.matriarch.multijvm.cluster.NodeFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A program that causes load. It works in the cluster's folder, so it ends with the cluster. */
final class Load implements AutoCloseable {
  private final List<String> command;
  private final Path output;
  private final Process process;

  Load(List<String> command, Path folder) {
    this.command = List.copyOf(command);
    try {
      output = Files.createTempFile(folder, "load", ".log");
      var builder =
          new ProcessBuilder(command)
              .directory(folder.toFile())
              .redirectErrorStream(true)
              .redirectInput(Path.of("/dev/null").toFile())
              .redirectOutput(output.toFile());
      builder.environment().put("PGPASSWORD", NodeFile.PASSWORD);
      process = builder.start();
    } catch (IOException e) {
      throw new UncheckedIOException("could not run " + command, e);
    }
  }

  /**
   * Waits for the program, at most for {@code time}, and returns whether it has finished.
   *
   * @throws IllegalStateException if it has failed
   */
  boolean runFor(Duration time) {
    try {
      var finished = process.waitFor(time);
      if (finished && process.exitValue() != 0) {
        throw new IllegalStateException(
            "%s exited with status %d: %s"
                .formatted(command, process.exitValue(), Files.readString(output).strip()));
      }
      return finished;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
