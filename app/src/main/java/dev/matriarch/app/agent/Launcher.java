package dev.matriarch.app.agent;

import static java.lang.foreign.ValueLayout.ADDRESS;

import dev.matriarch.config.program.ProgramRun;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.NativeFunction;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.Priority;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/**
 * The script {@code bin/matriarch}, by the path with which this agent was started. After an upgrade
 * that path leads to the new version.
 *
 * @param file the argument of {@code run}
 */
record Launcher(Path program, Optional<Path> file) {
  /** A start takes longer than the validation, and there is no failover until the agent is back. */
  private static final Duration VALIDATION_TIMEOUT = Duration.ofSeconds(45);

  /**
   * Closes inherited file descriptors: Java's sockets and its lock on the voter state file would
   * survive execv(2).
   */
  private static final String CLOSE_AND_RUN =
      """
      trap '' HUP
      for fd in /proc/$$/fd/*; do
        fd=${fd##*/}
        ((fd <= 2)) || exec {fd}>&-
      done
      [[ -z $1 ]] || export NOTIFY_SOCKET=$1
      exec "${@:2}"
      """;

  /** Empty if Java was started without the launcher. */
  static Optional<Launcher> of(Optional<Path> file) {
    return Optional.ofNullable(System.getProperty("matriarch.launcher"))
        .map(it -> new Launcher(Path.of(it), file));
  }

  private List<String> command(String action) {
    return Stream.concat(Stream.of(program.toString(), action), file.map(Path::toString).stream())
        .toList();
  }

  /** Why the installed version would not start with the configuration; empty if it would. */
  Optional<String> validate() throws InterruptedException {
    var command = new ArrayList<>(Priority.leavingAutogroup());
    command.addAll(PgCommand.asUser(Optional.empty(), command("--validate-config")));
    try {
      // With the agent's own directory and environment, which are part of its configuration.
      var builder = ProgramRun.builder(command).directory(null).redirectErrorStream(true);
      var check = Priority.startWithout(builder);
      try (var output = check.getInputStream()) {
        // A program whose output is not read stops once the pipe is full.
        var printed = new FutureTask<>(output::readAllBytes);
        BackgroundTask.start("validate", printed);
        if (!ProgramRun.await(check, VALIDATION_TIMEOUT, _ -> false)) {
          return Optional.of(
              "--validate-config did not finish within %d s. Try again when the host is less busy."
                  .formatted(VALIDATION_TIMEOUT.toSeconds()));
        }
        var said = new String(printed.get(), StandardCharsets.UTF_8).strip();
        return check.exitValue() == 0
            ? Optional.empty()
            : Optional.of("--validate-config failed:\n" + said);
      }
    } catch (IOException | ExecutionException e) {
      return Optional.of("could not run %s: %s".formatted(program, e.getMessage()));
    }
  }

  /**
   * Replaces this process with a new agent. The pid stays, so a service manager notices nothing.
   *
   * @throws IllegalStateException if that fails; the method never returns
   */
  void replaceAgent() {
    var notify = System.getProperty("matriarch.notify", "");
    var argv = new ArrayList<>(List.of("/bin/bash", "-c", CLOSE_AND_RUN, "matriarch", notify));
    argv.addAll(command("run"));
    try (var arena = Arena.ofConfined()) {
      var pointers = arena.allocate(ADDRESS, argv.size() + 1L);
      for (var i = 0; i < argv.size(); i++) {
        pointers.setAtIndex(ADDRESS, i, arena.allocateFrom(argv.get(i)));
      }
      var execv = NativeFunction.named("execv");
      var _ = execv.call(pointers.get(ADDRESS, 0).address(), pointers.address());
    }
    throw new IllegalStateException("could not execute /bin/bash");
  }

  /**
   * Waits for the children of the replaced agent, such as the guardian, which would otherwise
   * remain as zombies. Must be called before this agent starts a program.
   */
  static void reapInheritedChildren() {
    ProcessHandle.current()
        .children()
        .forEach(it -> BackgroundTask.start("reap", () -> reap((int) it.pid())));
  }

  private static void reap(int pid) {
    var waitpid = NativeFunction.named("waitpid");
    var _ = waitpid.call(pid, 0, 0);
  }
}
