package dev.matriarch.config.takeover;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.matriarch.config.yaml.Quantity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The parameters in a {@code postgresql.conf} that Patroni or an agent wrote: PostgreSQL ran with
 * them, wherever they came from.
 */
record GeneratedConf(Map<String, String> parameters) {
  /** So both begin. */
  private static final String HEADER = "# Do not edit";

  private static final Pattern LINE =
      Pattern.compile("(?m)^([A-Za-z_][\\w$.]*) = '((?:[^'\\\\\n]|''|\\\\.)*)'$");

  /** They follow from the role, from the member's addresses, or from where its files are. */
  private static final Set<String> OF_AGENT =
      Set.of(
          "cluster_name",
          "data_directory",
          "hba_file",
          "hot_standby",
          "ident_file",
          "listen_addresses",
          "port",
          "primary_conninfo",
          "primary_slot_name",
          "promote_trigger_file",
          "recovery_target_timeline",
          "synchronous_standby_names",
          "wal_keep_segments");

  /** Without any where there is no such file, or somebody else wrote it. */
  static GeneratedConf in(Path dataDir) {
    var parameters = new TreeMap<String, String>();
    try {
      var text = new String(Files.readAllBytes(dataDir.resolve("postgresql.conf")), UTF_8);
      var lines = LINE.matcher(text.startsWith(HEADER) ? text : "");
      while (lines.find()) {
        parameters.put(
            lines.group(1).toLowerCase(Locale.ROOT),
            lines.group(2).replace("''", "'").replace("\\\\", "\\"));
      }
    } catch (IOException e) {
      // Then there is nothing to compare with.
    }
    return new GeneratedConf(parameters);
  }

  /** What a server would lose with its next start, in sentences. */
  List<String> changes(Map<String, String> next) {
    var changes = new ArrayList<String>();
    parameters.forEach((name, before) -> {
      var after = Optional.ofNullable(next.get(name));
      if (!before.isBlank()
          && !OF_AGENT.contains(name)
          && after.filter(it -> isSame(before, it)).isEmpty()) {
        changes.add(
            "postgresql.parameters.%s was '%s' on this member and will change to %s"
                .formatted(
                    name, before, after.map("'%s'"::formatted).orElse("the PostgreSQL default")));
      }
    });
    return changes;
  }

  private static boolean isSame(String before, String after) {
    var truth = Quantity.truth(before);
    return before.equals(after) || (truth.isPresent() && truth.equals(Quantity.truth(after)));
  }
}
