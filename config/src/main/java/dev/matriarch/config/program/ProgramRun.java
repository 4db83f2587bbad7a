package dev.matriarch.config.program;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs programs, and is the result of one that has exited.
 *
 * <p>A command waits without a limit, by {@link #of} or {@link #onTerminal}. The agent must not: it
 * starts a {@link #builder} without its own priority, and then calls {@link #await}.
 */
public final class ProgramRun {
  private static final Duration END_WAIT = Duration.ofSeconds(5);

  private final List<String> command;
  private final int status;
  private final byte[] output;
  private final CompletableFuture<String> errors;

  private ProgramRun(
      List<String> command, int status, byte[] output, CompletableFuture<String> errors) {
    this.command = command;
    this.status = status;
    this.output = output;
    this.errors = errors;
  }

  /** A program without input, in {@code /}: its user may have no access to our directory. */
  public static ProcessBuilder builder(List<String> command) {
    return new ProcessBuilder(command)
        .directory(new File("/"))
        .redirectInput(new File("/dev/null"));
  }

  /** Runs it with its error messages in its output; empty if it could not be started. */
  public static Optional<ProgramRun> of(List<String> command, Path directory) {
    try {
      return Optional.of(
          of(builder(command).directory(directory.toFile()).redirectErrorStream(true), ""));
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /**
   * Runs a program to its end, also in an interrupted thread.
   *
   * @param input the place for secrets, because other users can see the arguments. If it is empty,
   *     the builder's input applies
   */
  public static ProgramRun of(ProcessBuilder builder, String input) throws IOException {
    var process = (input.isEmpty() ? builder : builder.redirectInput(Redirect.PIPE)).start();
    var errors =
        CompletableFuture.supplyAsync(
            () -> process.errorReader(UTF_8).lines().collect(Collectors.joining("\n")),
            Thread.ofPlatform().daemon().name("stderr")::start);
    try (var in = process.outputWriter(UTF_8)) {
      in.write(input);
    } catch (IOException _) {
      // The program has ended, and its own message says why.
    }
    try (var out = process.getInputStream()) {
      var output = out.readAllBytes();
      return new ProgramRun(builder.command(), process.onExit().join().exitValue(), output, errors);
    }
  }

  /** Runs a program with our terminal and directory, and returns its exit status. */
  public static int onTerminal(List<String> command) throws IOException, InterruptedException {
    return builder(command).directory(null).inheritIO().start().waitFor();
  }

  /**
   * Waits for a program, and kills it with its descendants after a timeout or an interrupt.
   *
   * @param mayContinue is asked after each {@code timeout} whether to wait for another
   * @return false if the program has timed out
   */
  public static boolean await(
      Process process, Duration timeout, Predicate<ProcessHandle> mayContinue)
      throws InterruptedException {
    var ended = false;
    try {
      do {
        ended = process.waitFor(timeout.toNanos(), TimeUnit.NANOSECONDS);
      } while (!ended && mayContinue.test(process.toHandle()));
      return ended;
    } finally {
      if (!ended) {
        end(process);
      }
    }
  }

  /**
   * Kills the process tree and waits for it, because the caller may delete its files next. Parents
   * go first, or a script would continue with its next command.
   */
  private static void end(Process process) {
    var all = Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList();
    all.forEach(ProcessHandle::destroyForcibly);
    for (var handle : all) {
      handle.onExit().completeOnTimeout(handle, END_WAIT.toMillis(), TimeUnit.MILLISECONDS).join();
    }
  }

  public boolean succeeded() {
    return status == 0;
  }

  public byte[] bytes() {
    return output.clone();
  }

  public String output() {
    return new String(output, UTF_8);
  }

  /** Waits for the end of stderr, which a server that the program has started may keep open. */
  public String errors() {
    return errors.join();
  }

  /** The message for the operator, which shows the arguments; empty after a success. */
  public Optional<String> failure() {
    return succeeded()
        ? Optional.empty()
        : Optional.of("\"%s\" failed: %s".formatted(String.join(" ", command), output().strip()));
  }
}
