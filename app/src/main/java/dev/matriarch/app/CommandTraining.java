package dev.matriarch.app;

import java.util.List;
import java.util.stream.Stream;

/**
 * Runs the everyday commands in one JVM, from which {@code matriarch prepare} builds their AOT
 * cache. None of them changes the cluster. Each class in that cache slows all commands down a
 * little, so rare commands are left out.
 */
final class CommandTraining {
  private static final List<String> COMMANDS =
      List.of(
          "list",
          "--help",
          "topology",
          "history",
          "show-config",
          "dsn",
          "dsn --for libpq --route host-list",
          // Without --force, it ends at the prompt.
          "edit-config --pg work_mem=5MB",
          "doctor");

  private CommandTraining() {}

  /** The arguments are the options that locate the agent. */
  static void main(String[] options) {
    Main.setLocale();
    for (var command : COMMANDS) {
      var _ =
          Matriarch.execute(
              Stream.concat(Stream.of(options), Stream.of(command.split(" ")))
                  .toArray(String[]::new));
    }
    System.exit(0);
  }
}
