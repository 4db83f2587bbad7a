package dev.matriarch.app;

import dev.matriarch.config.yaml.NearestKey;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Answers an unknown command with what was probably meant. A command that changes the leader is
 * suggested only for a slight misspelling.
 */
final class UnknownCommand implements IParameterExceptionHandler {

  private static final List<String> CHANGE_THE_LEADER = List.of("failover", "switchover");

  private static final Map<String, String> SYNONYMS =
      Map.of(
          "status",
          "list",
          "members",
          "list",
          "ls",
          "list",
          "start",
          "run FILE",
          "remove",
          "member remove");

  private final IParameterExceptionHandler otherwise;

  UnknownCommand(IParameterExceptionHandler otherwise) {
    this.otherwise = otherwise;
  }

  @Override
  public int handleParseException(ParameterException failure, String[] arguments) throws Exception {
    var command = failure.getCommandLine();
    if (command.getParent() != null
        || !(failure instanceof UnmatchedArgumentException unmatched)
        || unmatched.isUnknownOption()) {
      return otherwise.handleParseException(failure, arguments);
    }
    var name = unmatched.getUnmatched().getFirst();
    command
        .getErr()
        .println(
            "Error: unknown command '%s'. %s"
                .formatted(name, closest(name, command.getSubcommands().keySet())));
    return CommandLine.ExitCode.USAGE;
  }

  private static String closest(String name, Set<String> commands) {
    var isFile = name.matches(".*(/.*|[.]ya?ml)");
    return Optional.ofNullable(isFile ? "run " + name : SYNONYMS.get(name))
        .or(() -> NearestKey.of(name, CHANGE_THE_LEADER, 2))
        .or(() -> NearestKey.of(name, commands).filter(it -> !CHANGE_THE_LEADER.contains(it)))
        .map("Did you mean '%s'?"::formatted)
        .orElse("Run `matriarch --help` for a list of commands.");
  }
}
