package dev.matriarch.postgres.conf;

import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.protocol.postgres.LoadedFiles;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The configuration files in a backup from another host.
 *
 * @param isCopy the original keeps running, so this server must not archive or run its jobs
 */
public record RestoredFiles(Path dataDir, boolean isCopy) {
  private static final Logger LOG = LoggerFactory.getLogger(RestoredFiles.class);
  private static final Pattern SETTING =
      Pattern.compile(
          "(?m)^[ \\t]*([\\w.]+)[ \\t=]+(?:'((?:[^'\\\\\\n]|''|\\\\.)*+)'|([^\\s#']+))");

  /** The parameters in the text of a file, without those of included files. */
  public static SortedMap<String, String> parameters(String text) {
    var parameters = new TreeMap<String, String>();
    SETTING
        .matcher(text)
        .results()
        .filter(it -> !name(it).startsWith("include") && !LoadedFiles.PARAMETERS.contains(name(it)))
        .forEach(it -> parameters.put(name(it), value(it)));
    return parameters;
  }

  /** The rules in the text of a {@code pg_hba.conf}, one on each line. */
  public static List<String> hbaRules(String text) {
    return HbaRule.records(text).stream().map(String::strip).toList();
  }

  /** Comments out what ties the files to the old host. The agent then writes its own settings. */
  public void detach() throws IOException {
    new ConfLocation(dataDir, dataDir, Optional.empty()).settle();

    var main = dataDir.resolve(ConfLocation.MAIN);
    if (read(main).startsWith("# Do not edit") || read(main).contains(ConfLocation.BASE)) {
      Files.delete(main);
    } else if (Files.exists(main)) {
      Files.move(main, dataDir.resolve(ConfLocation.BASE), StandardCopyOption.REPLACE_EXISTING);
    }

    // The last lines also override included files.
    rewrite(
        ConfLocation.BASE, isCopy ? "\narchive_mode = off\ncron.launch_active_jobs = off\n" : "");
    rewrite(PgConf.AUTO, "");
  }

  private void rewrite(String name, String end) throws IOException {
    var file = dataDir.resolve(name);
    var text =
        SETTING
            .matcher(read(file))
            .replaceAll(it -> isKept(name, name(it), value(it)) ? "$0" : "# $0");
    var _ = OwnedFile.replace(file, (text + end).getBytes(StandardCharsets.ISO_8859_1), dataDir);
  }

  private boolean isKept(String file, String name, String value) {
    var misfit =
        name.startsWith("include")
                && (value.startsWith("/") || !new File(dataDir.toFile(), value).exists())
            ? Optional.of("it is not in the backup")
            : HostBoundParameters.misfit(name, value);
    misfit.ifPresent(it -> LOG.warn("commenting out {} = {} in {}: {}", name, value, file, it));
    return misfit.isEmpty()
        && !HostBoundParameters.isReplaced(name)
        && !(isCopy && name.equals("cron.launch_active_jobs"));
  }

  /** Byte by byte, as it may be in any encoding. */
  private static String read(Path file) throws IOException {
    return Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
  }

  private static String name(MatchResult setting) {
    return setting.group(1).toLowerCase(Locale.ROOT);
  }

  private static String value(MatchResult setting) {
    return setting.group(2) == null
        ? setting.group(3)
        : setting.group(2).replace("''", "'").replaceAll("\\\\(.)", "$1");
  }
}
