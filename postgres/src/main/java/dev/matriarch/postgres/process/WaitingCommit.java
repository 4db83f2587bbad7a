package dev.matriarch.postgres.process;

import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A commit that waits for a synchronous standby.
 *
 * @param position the WAL position that it waits for
 */
public record WaitingCommit(int pid, String position) {
  private static final Pattern TITLE =
      Pattern.compile("(?s)postgres: .* waiting for (\\p{XDigit}+/\\p{XDigit}+)[ \\x00]*");

  /**
   * Reads the process titles, because a login could hang on a failing server. It finds none with
   * {@code update_process_title = off}.
   */
  public static Set<WaitingCommit> in(Path dataDir) {
    return RunningPostmaster.find(dataDir).stream()
        .flatMap(it -> ServerProcesses.eachChild(it.process()))
        .map(child ->
            child
                .commandLine()
                .map(TITLE::matcher)
                .filter(Matcher::matches)
                .map(it -> new WaitingCommit(child.pid(), it.group(1))))
        .flatMap(Optional::stream)
        .collect(Collectors.toSet());
  }
}
