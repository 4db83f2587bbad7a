package dev.matriarch.multijvm.os;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** How to run a program: without input, and with its errors merged into its output. */
public final class Launch {
  private final ProcessBuilder builder;

  public Launch(List<String> words) {
    builder =
        new ProcessBuilder(new ArrayList<>(words))
            .redirectInput(Path.of("/dev/null").toFile())
            .redirectErrorStream(true);
  }

  /** In a network namespace; empty means that of this process. */
  public Launch inside(Optional<String> namespace) {
    namespace.ifPresent(it -> builder.command().addAll(0, List.of("ip", "netns", "exec", it)));
    return this;
  }

  /** In its own session, as under a service manager: the kernel shares CPU time by session. */
  public Launch asService() {
    builder.command().addFirst("setsid");
    return this;
  }

  public Launch from(Path folder) {
    builder.directory(folder.toFile());
    return this;
  }

  /** With a file as its standard input. */
  public Launch reading(Path input) {
    builder.redirectInput(input.toFile());
    return this;
  }

  /** With its errors in this file instead of its output. */
  public Launch errorsTo(Path file) {
    builder.redirectErrorStream(false).redirectError(file.toFile());
    return this;
  }

  public Launch with(Map<String, String> environment) {
    builder.environment().putAll(environment);
    return this;
  }

  /** Starts it in the background, and appends its output to a file. */
  public ChildProcess start(Path log) {
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    try {
      return new ChildProcess(builder.command(), builder.start(), new LogFile(log));
    } catch (IOException e) {
      throw new UncheckedIOException("could not run " + builder.command(), e);
    }
  }

  /** Runs it to its end and returns its output, whatever its exit status. */
  public String run() {
    return finish().output();
  }

  /**
   * As {@link #run}.
   *
   * @throws IllegalStateException if it fails
   */
  public String require() {
    var end = finish();
    if (end.status() != 0) {
      throw new IllegalStateException(
          "%s ended with status %d: %s".formatted(builder.command(), end.status(), end.output()));
    }
    return end.output();
  }

  private record End(int status, String output) {}

  private End finish() {
    try {
      var process = builder.start();
      var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return new End(process.waitFor(), output);
    } catch (IOException e) {
      throw new UncheckedIOException("could not run " + builder.command(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }
}
