package dev.matriarch.postgres.conf;

import dev.matriarch.protocol.model.Lsn;
import java.util.Locale;
import java.util.SortedMap;

/** Restricts a standby's {@code restore_command} to WAL that is in the leader's history. */
public final class RestoreCommand {
  private RestoreCommand() {}

  /**
   * Prefixes the command with a check of the segment name, whose first eight hexadecimal digits are
   * the timeline. A forbidden segment is reported as missing, by exit status 1 (PostgreSQL
   * documentation, "restore_command").
   *
   * @param command an empty command stays empty
   * @param ends the last allowed position of each timeline; a segment that extends beyond it is
   *     forbidden
   * @param segmentBytes the WAL segment size
   */
  public static String limited(String command, SortedMap<Integer, Lsn> ends, long segmentBytes) {
    if (command.isBlank()) {
      return "";
    }
    var text = new StringBuilder(String.format(Locale.ROOT, "case %%f in"));
    ends.forEach((timeline, end) ->
        text.append(
            String.format(
                Locale.ROOT,
                " %08X????????????????) [ %%f \\< %s ] || exit 1;;",
                timeline,
                fileName(timeline, end, segmentBytes))));
    return text.append(" esac; ").append(command).toString();
  }

  /**
   * The name of the segment that contains {@code lsn} (PostgreSQL documentation, "WAL Internals").
   */
  private static String fileName(int timeline, Lsn lsn, long segmentBytes) {
    return String.format(
        Locale.ROOT,
        "%08X%08X%08X",
        timeline,
        lsn.bytes() >>> Integer.SIZE,
        (lsn.bytes() & 0xFFFF_FFFFL) / segmentBytes);
  }
}
