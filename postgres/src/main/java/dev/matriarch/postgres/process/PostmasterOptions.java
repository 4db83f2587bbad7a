package dev.matriarch.postgres.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.matriarch.postgres.file.OwnedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** The command line of the last start, from {@code postmaster.opts}. */
public record PostmasterOptions(Path dataDir) {
  /** The file name of the commit guard. */
  public static final String COMMIT_GUARD = "commit_guard.so";

  /** PostgreSQL does not escape quotes in a value. */
  private static final Pattern PARAMETER = Pattern.compile("\"-c\" \"(\\w+=.*?)\"(?= \"-|$)");

  /** {@link PgStart} passes it last. */
  private static final Pattern GUARDED_LIST =
      Pattern.compile(
          " \"-c\" \"shared_preload_libraries=(?:(?!\" \"-c\" \").)*/"
              + Pattern.quote(COMMIT_GUARD)
              + ".*");

  /**
   * The parameters that overrode the configuration files, as {@code name=value}; none if unknown.
   * The list with the commit guard is left out: the rest of it repeats another source.
   */
  public List<String> overrides() {
    try {
      return PARAMETER
          .matcher(withoutGuard(Files.readString(file())))
          .results()
          .map(it -> it.group(1))
          .toList();
    } catch (IOException _) {
      return List.of();
    }
  }

  /**
   * {@code pg_ctl restart} repeats this command line. It would fail once an upgrade has removed the
   * library's directory, and would ignore changes of the user's list.
   */
  public void removeCommitGuard() throws IOException {
    var text = withoutGuard(Files.readString(file(), ISO_8859_1));
    OwnedFile.replace(file(), text.getBytes(ISO_8859_1), dataDir);
  }

  private static String withoutGuard(String text) {
    return GUARDED_LIST.matcher(text).replaceFirst("");
  }

  private Path file() {
    return dataDir.resolve("postmaster.opts");
  }
}
