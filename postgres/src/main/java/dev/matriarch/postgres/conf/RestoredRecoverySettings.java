package dev.matriarch.postgres.conf;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Reads the recovery parameters that a restore tool such as pgBackRest has written. */
public final class RestoredRecoverySettings {
  private static final Pattern SETTING =
      Pattern.compile(
          "(?im)^[ \\t]*(recovery_end_command|recovery_target\\w*|restore_command)[ \\t]*=?[ \\t]*"
              + "(?:'((?:[^'\\\\\\n]|''|\\\\.)*)'|([^\\s#']+))");

  private RestoredRecoverySettings() {}

  /** Must be called before the agent writes its own configuration. */
  public static SortedMap<String, String> in(Path dataDir) throws IOException {
    var settings = new TreeMap<String, String>();
    for (var file : List.of("postgresql.conf", "postgresql.auto.conf")) {
      if (Files.exists(dataDir.resolve(file))) {
        var text = new String(Files.readAllBytes(dataDir.resolve(file)), StandardCharsets.UTF_8);
        var found = SETTING.matcher(text);
        while (found.find()) {
          var value =
              found.group(2) == null
                  ? found.group(3)
                  : found.group(2).replace("''", "'").replaceAll("\\\\(.)", "$1");
          settings.put(found.group(1).toLowerCase(Locale.ROOT), value);
        }
      }
    }
    settings.values().removeIf(String::isEmpty);
    return settings;
  }
}
