package dev.matriarch.postgres.process;

import dev.matriarch.postgres.os.ProcessId;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The bytes that pgBackRest's processes have transferred for a restore. Its own output names only
 * finished files, and one file can take minutes.
 *
 * @param read from the repository, and from files that a delta restore compares
 */
public record RestoreTraffic(long read, long written) {
  private static final Pattern COUNTERS = Pattern.compile("rchar: (\\d+)\\nwchar: (\\d+)\\n");

  /** Empty if no process of this agent restores into that directory, or Linux does not tell. */
  public static Optional<RestoreTraffic> into(Path dataDir) {
    var argument = "\0--pg1-path=" + dataDir + "\0";
    return ProcessHandle.current()
        .descendants()
        .flatMap(it -> ProcessId.of((int) it.pid()).stream())
        .filter(it -> it.commandLine().orElse("").contains(argument))
        .flatMap(it -> COUNTERS.matcher(it.read("io").orElse("")).results())
        .map(it -> new RestoreTraffic(Long.parseLong(it.group(1)), Long.parseLong(it.group(2))))
        .reduce((a, b) -> new RestoreTraffic(a.read + b.read, a.written + b.written));
  }
}
