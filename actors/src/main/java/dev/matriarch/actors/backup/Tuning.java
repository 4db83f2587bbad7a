package dev.matriarch.actors.backup;

import java.util.List;
import java.util.regex.Pattern;

/**
 * pgBackRest's parallelism and compression. It rejects an option that is twice in one section, so
 * the agent leaves out those that the operator sets anywhere, and uses the least common sections.
 */
final class Tuning {
  private static final Pattern PROCESSES = Pattern.compile("(?m)^\\s*process-max\\s*=");
  private static final Pattern COMPRESSION =
      Pattern.compile("(?m)^\\s*compress(-type|-level)?\\s*=");

  private Tuning() {}

  /**
   * The sections to append to the agent's file. WAL keeps pgBackRest's default, gzip: members that
   * disagree could archive a segment under two names, which stops the archiver.
   *
   * @param operators the text of all included files
   */
  static String sections(String stanza, String operators, int cpus) {
    var text = new StringBuilder();
    for (var command : List.of("archive-push", "backup", "archive-get", "restore")) {
      text.append("\n[%s:%s]\n".formatted(stanza, command));
      if (!PROCESSES.matcher(operators).find()) {
        var share = command.equals("restore") ? cpus / 2 : cpus / 4;
        text.append("process-max=").append(Math.clamp(share, 2, 8)).append('\n');
      }
      if (command.equals("backup") && !COMPRESSION.matcher(operators).find()) {
        text.append("compress-type=zst\n");
      }
    }
    return text.toString();
  }
}
