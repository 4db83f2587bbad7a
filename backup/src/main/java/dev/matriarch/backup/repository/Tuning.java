package dev.matriarch.backup.repository;

import dev.matriarch.protocol.settings.BackupSettings;
import java.util.List;
import java.util.regex.Pattern;

/**
 * pgBackRest's parallelism and compression. It rejects an option that is twice in one section, so
 * the agent leaves out those that the operator sets anywhere, and uses the least common sections.
 */
public final class Tuning {
  private static final Pattern PROCESSES = Pattern.compile("(?m)^\\s*process-max\\s*=");
  private static final Pattern COMPRESSION =
      Pattern.compile("(?m)^\\s*compress(-type|-level)?\\s*=");

  private Tuning() {}

  /**
   * For a restore on a member whose server is stopped. A process waits for the disk after each
   * file, so there are more of them than CPUs.
   */
  public static PgBackRest forStoppedMember(PgBackRest pgBackRest, BackupSettings settings) {
    if (settings.repository().isEmpty()
        || System.getenv(PgBackRest.variable("process-max")) != null
        || PROCESSES.matcher(BackupKey.allIncluded()).find()) {
      return pgBackRest;
    }
    var processes = Math.clamp(2L * Runtime.getRuntime().availableProcessors(), 4, 16);
    return pgBackRest.with("process-max", Integer.toString(processes));
  }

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
