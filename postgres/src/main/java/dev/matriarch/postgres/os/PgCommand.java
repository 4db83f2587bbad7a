package dev.matriarch.postgres.os;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.program.ProgramRun;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.BufferedReader;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs a program for the agent, with a timeout and bounded output, optionally as PostgreSQL's user.
 *
 * <p>An interrupt of the calling thread kills the program and its descendants.
 *
 * @param osUser the user to switch to when the agent runs as root; empty for the agent's own user
 * @param environment added to the agent's environment, without the {@link AgentVariables}
 */
public record PgCommand(
    Optional<String> osUser, List<String> argv, Map<String, String> environment) {
  /** The message for a program that failed without any output. */
  public static final String SILENT = "no output";

  private static final int TAIL_LINES_MAX = 20;
  private static final int OUTPUT_LINES_MAX = 100_000;
  private static final int OUTPUT_CHARS_MAX = 2 << 20;
  private static final Duration END_WAIT = Duration.ofSeconds(5);

  /** pgBackRest, which any script may run, quotes a malformed line even if it has a passphrase. */
  private static final Pattern QUOTED_LINE = Pattern.compile("(\\[029]: .*? at line \\d+): .*");

  /** The result of running a program. */
  public sealed interface Result {
    /**
     * The program has exited.
     *
     * @param outputTail the last lines of stderr. For a failure without any, those of stdout, or
     *     {@link PgCommand#SILENT}
     */
    record Exited(int code, String stdout, String outputTail) implements Result {}

    /** The program was killed after the timeout; its output is reported as in {@link Exited}. */
    record TimedOut(Duration after, String outputTail) implements Result {}

    /** It could not be started, or the operation was cancelled. */
    record NotRun(String reason) implements Result {}
  }

  /** Receives a program's output while it runs, on a reader thread. */
  public interface Listener {
    Listener NONE = _ -> false;

    /**
     * Receives a line of stderr. Returns true for a progress line, which is left out of the result.
     */
    boolean consumeProgress(String line);

    /** A line of its standard output. */
    default void printed(String line) {}

    /** Called when stderr has been read to its end. */
    default void outputEnded() {}
  }

  public static PgCommand of(Optional<String> osUser, List<String> argv) {
    return new PgCommand(osUser, argv, Map.of());
  }

  /**
   * The argument list that runs a program as {@code osUser} and without the agent's capabilities;
   * the pid stays that of the program.
   */
  public static List<String> asUser(Optional<String> osUser, List<String> argv) {
    var full = new ArrayList<>(Priority.droppingCapabilities());
    if (osUser.isPresent() && RootAccess.isRootsCommand() && hasTerminal()) {
      // That user could take the process over, and type into the terminal of root's command.
      full.addAll(List.of("setsid", "--wait", "--"));
    }
    osUser.ifPresent(user ->
        full.addAll(
            List.of(
                "setpriv",
                "--reuid=" + user,
                "--regid=" + OsUser.groupOf(user),
                "--init-groups",
                "--")));
    full.addAll(argv);
    return List.copyOf(full);
  }

  private static boolean hasTerminal() {
    try (var _ = Files.newInputStream(Path.of("/dev/tty"))) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /** Times out only once neither the program nor its children have run for {@code idle}. */
  public Result runWhileActive(Duration idle, Listener listener) {
    return run(idle, listener, new Activity()::continues, Redirect.PIPE);
  }

  /**
   * As {@link #runWhileActive}, with the standard output in a file. This process opens it, so the
   * program needs no access to it.
   */
  public Result runInto(Path output, Duration idle, Listener listener) {
    return run(idle, listener, new Activity()::continues, Redirect.to(output.toFile()));
  }

  public Result run(Duration timeout) {
    return run(timeout, Listener.NONE);
  }

  /** As {@link #run(Duration)}, with a listener for the output. */
  public Result run(Duration timeout, Listener listener) {
    return run(timeout, listener, _ -> false, Redirect.PIPE);
  }

  private Result run(
      Duration timeout, Listener listener, Predicate<ProcessHandle> mayContinue, Redirect output) {
    var command = new ArrayList<>(Priority.leavingAutogroup());
    command.addAll(asUser(osUser, argv));
    var builder = ProgramRun.builder(command).redirectOutput(output);
    builder.environment().keySet().removeIf(AgentVariables::contains);
    builder.environment().put("LC_ALL", "C");
    // libpq gives up on TLS if it may not look for a certificate in the home directory.
    osUser
        .flatMap(OsUser::homeDirectory)
        .ifPresent(it -> builder.environment().put("HOME", it.toString()));
    builder.environment().putAll(environment);
    Process process;
    try {
      process = Priority.startWithout(builder);
    } catch (IOException e) {
      return new Result.NotRun("could not run %s: %s".formatted(argv.getFirst(), e.getMessage()));
    }
    var stdout = new Lines(OUTPUT_LINES_MAX);
    var stderr = new Lines(TAIL_LINES_MAX);
    var out =
        BackgroundTask.start(
            "stdout",
            () ->
                readLines(
                    ShortLines.of(process.getInputStream()),
                    line -> {
                      listener.printed(line);
                      return true;
                    },
                    stdout));
    var err = BackgroundTask.start("stderr", () -> listen(process, listener, stderr));
    try {
      var ended = ProgramRun.await(process, timeout, mayContinue);
      out.join(Duration.ofSeconds(5));
      err.join(Duration.ofSeconds(5));
      if (!ended) {
        return new Result.TimedOut(timeout, lastOutput(stderr, stdout));
      }
      var code = process.exitValue();
      return new Result.Exited(
          code, stdout.joined(), code == 0 ? stderr.joined() : lastOutput(stderr, stdout));
    } catch (InterruptedException e) {
      awaitAll(err);
      Thread.currentThread().interrupt();
      return new Result.NotRun("canceled: " + argv.getFirst());
    }
  }

  /** Waits for the remaining output, which may show what a canceled program has changed. */
  private static void awaitAll(BackgroundTask reader) {
    try {
      reader.join(END_WAIT);
    } catch (InterruptedException e) {
      // The listener then sees the output as incomplete.
    }
  }

  private static void listen(Process process, Listener listener, Lines messages) {
    var reader = ShortLines.of(process.getErrorStream());
    if (readLines(reader, line -> !listener.consumeProgress(line), messages)) {
      listener.outputEnded();
    }
  }

  /** As {@link #run}, where only exit code 0 is success. */
  public Outcome runToSuccess(Duration timeout) {
    return runToSuccess(timeout, Listener.NONE);
  }

  /** As {@link #runToSuccess(Duration)}, with a listener for the output. */
  public Outcome runToSuccess(Duration timeout, Listener listener) {
    return outcome(run(timeout, listener));
  }

  /** Done if the program exited with 0. */
  public Outcome outcome(Result result) {
    var program = Path.of(argv.getFirst()).getFileName();
    return switch (result) {
      case Result.Exited(var code, var stdout, _) when code == 0 ->
          new Outcome.Done(stdout.strip());
      case Result.Exited(var code, _, var tail) ->
          new Outcome.Failed("%s exited with status %d: %s".formatted(program, code, tail));
      case Result.TimedOut(var after, var tail) ->
          new Outcome.Failed("%s timed out after %s: %s".formatted(program, after, tail));
      case Result.NotRun(var reason) -> new Outcome.Failed(reason);
    };
  }

  private static String lastOutput(Lines stderr, Lines stdout) {
    return Stream.of(stderr, stdout)
        .map(it -> it.tail(TAIL_LINES_MAX))
        .filter(it -> !it.isBlank())
        .findFirst()
        .map(it -> QUOTED_LINE.matcher(it).replaceAll("$1"))
        .orElse(SILENT);
  }

  /** Returns whether the stream was read to its end. */
  private static boolean readLines(BufferedReader reader, Predicate<String> wanted, Lines lines) {
    try (reader) {
      for (var line = reader.readLine(); line != null; line = reader.readLine()) {
        if (wanted.test(line)) {
          lines.add(line);
        }
      }
      return true;
    } catch (IOException e) {
      lines.add("could not read the output: " + e.getMessage());
      return false;
    }
  }

  /** The newest lines of an output; the reader may still be adding when the caller gives up. */
  private static final class Lines {
    @GuardedBy("this")
    private final ArrayDeque<String> lines = new ArrayDeque<>();

    private final int max;

    @GuardedBy("this")
    private int chars;

    Lines(int max) {
      this.max = max;
    }

    synchronized void add(String line) {
      lines.addLast(line);
      chars += line.length();
      while (lines.size() > max || chars > OUTPUT_CHARS_MAX) {
        chars -= lines.removeFirst().length();
      }
    }

    synchronized String tail(int count) {
      return lines.stream()
          .skip(Math.max(0, lines.size() - count))
          .collect(Collectors.joining("\n"));
    }

    synchronized String joined() {
      return String.join("\n", lines);
    }
  }
}
