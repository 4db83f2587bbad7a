package dev.matriarch.postgres.conf;

import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.file.TimelineFiles;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.timeline.RestoreLimit;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Restricts a standby's {@code restore_command} to WAL that is in the leader's history. */
public final class RestoreCommandSetting {
  private static final Pattern PLACEHOLDER = Pattern.compile("%[fpr%]");
  private static final String NO_SEGMENT = "0".repeat(24);

  /**
   * Before version 16, PostgreSQL truncates the expanded command at 1,023 bytes. The rest is for
   * the agent's traps.
   */
  private static final int BYTES_MAX = 970;

  /** In the data directory, where PostgreSQL runs the command. */
  private static final String LIMIT_SCRIPT = "matriarch.restore-limit";

  private RestoreCommandSetting() {}

  /**
   * The command for a standby that is on timeline {@code own}; an empty command stays empty.
   *
   * <p>PostgreSQL tries the history files number by number, and follows the last one that it finds.
   * Those above the leader's are therefore reported as missing. A skipped number may be another
   * server's timeline, so its file passes only if the search will continue beyond it.
   *
   * <p>The ends of many timelines do not fit into the command, and are written to a script.
   */
  public static String within(
      String command, RestoreLimit limit, int own, long segmentBytes, Path dataDir)
      throws IOException {
    if (command.isBlank()) {
      return command;
    }
    var ends = forksToReplay(dataDir, own);
    if (limit.timeline() == 0) {
      return ends.isEmpty() ? command : limited(command, ends, segmentBytes);
    }
    ends.putAll(limit.endsFrom(own));
    var head =
        "case %%f in *.history) [ %%f \\< %08X ] || exit 1"
            .formatted(Math.max(own, limit.timeline()) + 1);
    var gap = limit.lastGap(own).map(it -> gapCheck(command, it)).orElse("");
    var tail = ";; esac; " + (ends.isEmpty() ? command : limited(command, ends, segmentBytes));
    if (!ends.isEmpty() && !fits(head + gap + tail)) {
      var script = limitScript(ends, segmentBytes);
      var _ =
          OwnedFile.replace(
              dataDir.resolve(LIMIT_SCRIPT), script.getBytes(StandardCharsets.UTF_8), dataDir);
      tail = ";; esac; /bin/sh %s %%f || exit 1; %s".formatted(LIMIT_SCRIPT, command);
    }
    return fits(head + gap + tail) ? head + gap + tail : head + tail;
  }

  /** A shell script that fails if its argument is a segment that extends beyond these ends. */
  public static String limitScript(SortedMap<Integer, Lsn> ends, long segmentBytes) {
    return limited("exit 0\n", ends, segmentBytes).replace("%f", "$1");
  }

  /**
   * Rewound data is on the leader's timeline by its control file, but recovery begins before the
   * fork. If one request for the new timeline's segment fails, PostgreSQL asks for the old
   * timeline's, and would replay what the rewind has undone. The history file has the exact forks,
   * so this applies in every mode.
   */
  private static SortedMap<Integer, Lsn> forksToReplay(Path dataDir, int own) {
    var forks = new TreeMap<Integer, Lsn>();
    if (ControlFile.awaitsBackupEnd(dataDir)) {
      var start =
          ControlFile.backupStart(dataDir)
              .or(() -> ControlFile.read(dataDir).map(ControlData::checkpointRedo))
              .orElse(Lsn.ZERO);
      TimelineFiles.history(dataDir, own).orElse(TimelineHistory.EMPTY).ancestors().stream()
          .filter(it -> it.forkLsn().compareTo(start) >= 0)
          .forEach(it -> forks.put(it.timeline(), it.forkLsn()));
    }
    return forks;
  }

  private static String gapCheck(String command, RestoreLimit.Gap gap) {
    var fetchChild = expanded(command, Map.of("%f", WalName.history(gap.child())));
    return "; [ %%f \\< %08X ] || [ %%f \\> %08X ] || { (eval '%s') && rm %%p; } || exit 1"
        .formatted(gap.parent() + 1, gap.child(), fetchChild.replace("'", "'\\''"));
  }

  private static boolean fits(String command) {
    return PLACEHOLDER
            .matcher(command)
            .replaceAll(NO_SEGMENT)
            .getBytes(StandardCharsets.UTF_8)
            .length
        <= BYTES_MAX;
  }

  /** The shell command with which PostgreSQL would restore a file to {@code target}. */
  public static String forFile(String command, String name, Path target) {
    return expanded(
        command, Map.of("%f", name, "%p", target.toString(), "%r", NO_SEGMENT, "%%", "%"));
  }

  private static String expanded(String command, Map<String, String> values) {
    return PLACEHOLDER
        .matcher(command)
        .replaceAll(it -> Matcher.quoteReplacement(values.getOrDefault(it.group(), it.group())));
  }

  /**
   * Prefixes the command with a check of the segment name, whose first eight hexadecimal digits are
   * the timeline. A forbidden segment is reported as missing, by exit status 1 (PostgreSQL
   * documentation, "restore_command").
   *
   * @param ends the last allowed position of each timeline; a segment that extends beyond it is
   *     forbidden
   * @param segmentBytes the WAL segment size
   */
  static String limited(String command, SortedMap<Integer, Lsn> ends, long segmentBytes) {
    return "case %f in" + cases(ends, segmentBytes) + " esac; " + command;
  }

  static String cases(SortedMap<Integer, Lsn> ends, long segmentBytes) {
    var text = new StringBuilder();
    ends.forEach((timeline, end) ->
        text.append(
            String.format(
                Locale.ROOT,
                " %08X????????????????) [ %%f \\< %s ] || exit 1;;",
                timeline,
                WalName.segment(timeline, end.bytes(), segmentBytes))));
    return text.toString();
  }
}
