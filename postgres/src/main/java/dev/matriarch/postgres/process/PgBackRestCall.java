package dev.matriarch.postgres.process;

import dev.matriarch.protocol.backup.RefusalRules.Command;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Finds pgBackRest in an {@code archive_command}. */
public final class PgBackRestCall {
  private static final Pattern CALL =
      Pattern.compile("([\\w./+-]*pgbackrest)(\\s[^;&|]*\\barchive-push\\b[^;&|]*)");

  /** One call, or the command of {@code backup.repository}, which repeats it after some errors. */
  private static final Pattern ALONE =
      Pattern.compile(
          "%1$s(\\|\\| \\{ s=\\$\\?; case \\$s in [0-9|]+\\) %1$s;; \\*\\) exit \\$s;; esac; })?"
              .formatted(CALL.pattern()));

  /** The options that name the archive. The others may be invalid for another command. */
  private static final Pattern OPTION =
      Pattern.compile(
          "--(?:stanza|config[a-z-]*|repo\\d*-[a-z0-9-]+|pg\\d*-path|log-level-file)"
              + "[= ]+(?:[^\\s\"']|\"[^\"]*\"|'[^']*')+");

  private PgBackRestCall() {}

  /**
   * A {@code restore_command} for the archive that the command fills; empty unless pgBackRest does.
   *
   * @param stanza of the cluster's backups, for a command that hides pgBackRest in a script
   */
  public static Optional<String> restoreCommand(String archiveCommand, Optional<String> stanza) {
    return CALL.matcher(archiveCommand)
        .results()
        .findFirst()
        .map(it -> it.group(1) + " " + options(it.group(2)))
        .or(() -> stanza.map(it -> "pgbackrest --stanza=" + it))
        .map(it -> it + " --no-archive-async archive-get %f \"%p\"");
  }

  /** The arguments are those of {@link #restoreCommand}. */
  public static Command kind(String archiveCommand, Optional<String> stanza) {
    var text = archiveCommand.strip();
    if (text.lines().count() == 1 && ALONE.matcher(text).matches()) {
      return Command.PGBACKREST;
    }
    return restoreCommand(text, stanza).isPresent() ? Command.WITH_PGBACKREST : Command.OTHER;
  }

  private static String options(String arguments) {
    return OPTION
        .matcher(arguments)
        .results()
        .map(MatchResult::group)
        .collect(Collectors.joining(" "));
  }
}
