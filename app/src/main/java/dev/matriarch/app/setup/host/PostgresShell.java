package dev.matriarch.app.setup.host;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.file.PostgresUser;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.program.ProgramRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Runs scripts as user postgres, who controls the server's directories and may log in by peer
 * authentication.
 */
public final class PostgresShell {
  public static final String ORIGINAL = ".before-matriarch";

  private static final String REPLACE =
      """
      set -e; umask 077; new=$1.matriarch-new
      if [ -e "$1" ] && [ ! -e "$1$2" ]; then cp -pP "$1" "$1$2"; sync "$1$2"; fi
      rm -f "$new"
      if [ -n "$3" ]; then
        ln -s "$3" "$new"
      else
        cat >"$new"
        [ ! -e "$1" ] || chmod --reference="$1" "$new"
      fi
      sync "$new"; mv -fT "$new" "$1"; sync "${1%/*}"
      """;

  private PostgresShell() {}

  /** Replaces a file atomically, and keeps its first original beside it. */
  public static void replace(Path file, String text) {
    var _ = run("write " + file, REPLACE, text, List.of(file.toString(), ORIGINAL, ""));
  }

  public static void replaceByLink(Path file, Path target) {
    var _ =
        run("write " + file, REPLACE, "", List.of(file.toString(), ORIGINAL, target.toString()));
  }

  /** Returns the standard output. Secrets belong in {@code input}, which other users cannot see. */
  public static String run(String task, String script, String input, List<String> arguments) {
    var command = Stream.concat(Stream.of("sh", "-c", script, "sh"), arguments.stream()).toList();
    try {
      var run =
          ProgramRun.of(
              ProgramRun.builder(RootAccess.isRoot() ? PostgresUser.command(command) : command),
              input);
      if (!run.succeeded()) {
        throw new CliFailure("could not %s: %s".formatted(task, run.errors()));
      }
      return run.output();
    } catch (IOException e) {
      throw new CliFailure("could not %s: %s".formatted(task, e.getMessage()));
    }
  }
}
