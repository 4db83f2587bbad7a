package dev.matriarch.postgres.process;

import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Finds pgBackRest in an {@code archive_command}. */
public final class PgBackRestCall {
  private static final Pattern CALL =
      Pattern.compile("([\\w./+-]*pgbackrest)(\\s[^;&|]*\\barchive-push\\b[^;&|]*)");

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

  private static String options(String arguments) {
    return OPTION
        .matcher(arguments)
        .results()
        .map(MatchResult::group)
        .collect(Collectors.joining(" "));
  }
}
