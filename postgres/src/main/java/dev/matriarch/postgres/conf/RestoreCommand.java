package dev.matriarch.postgres.conf;

import dev.matriarch.protocol.model.Lsn;
import java.util.Locale;
import java.util.SortedMap;

/** {@code restore_command} of a standby that may not have all that the archive has. */
public final class RestoreCommand {
  private RestoreCommand() {}

  /**
   * Begins with a look at the name of the file: 24 hexadecimal digits for WAL, the first eight of
   * them its timeline. What may not come is answered like what is not there, by status 1
   * (PostgreSQL documentation, "restore_command").
   *
   * @param command empty: there is none, and there will be none
   * @param ends by timeline, where the WAL ends that may come; a file may not go beyond
   * @param segmentBytes the size of a file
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

  /** Of the file that has the byte at {@code lsn} (PostgreSQL documentation, "WAL Internals"). */
  private static String fileName(int timeline, Lsn lsn, long segmentBytes) {
    return String.format(
        Locale.ROOT,
        "%08X%08X%08X",
        timeline,
        lsn.bytes() >>> Integer.SIZE,
        (lsn.bytes() & 0xFFFF_FFFFL) / segmentBytes);
  }
}
