package dev.matriarch.postgres.os;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Looks up the program of a shell command such as {@code archive_command}, without running it. */
public final class ShellProgram {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /**
   * Matches the program after the traps and the checks that the agent prepends. Other shell syntax,
   * such as a variable, is not checked.
   */
  private static final Pattern PROGRAM =
      Pattern.compile(
          "\\s*(?:(?:trap '[^']*' \\w+; )+(?:case %f in .*?;; esac;"
              + " )*)?(/[\\w./+-]+|[\\w.+-]+)(?:\\s|$)");

  private ShellProgram() {}

  /**
   * The command's program, if the user cannot execute it.
   *
   * @param user empty for the user of this process
   */
  public static Optional<String> missing(String command, Optional<String> user) {
    var found = PROGRAM.matcher(command);
    if (!found.lookingAt()) {
      return Optional.empty();
    }
    var program = found.group(1);
    var test = program.contains("/") ? "test -x \"$0\"" : "command -v -- \"$0\"";
    return PgCommand.of(user, List.of("sh", "-c", test, program)).run(TIMEOUT)
                instanceof PgCommand.Result.Exited it
            && it.code() != 0
        ? Optional.of(program)
        : Optional.empty();
  }
}
