package dev.matriarch.config.source;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Checks the manual's table of environment variables. {@code -Dkeys.update} regenerates it. */
class VariableTableTest {
  private static final Path PAGE = Path.of("../docs/reference/configuration-file.md");
  private static final Pattern ROWS = Pattern.compile("(?:\\| `PATRONI_\\w*` \\| .*\n)+");

  /** Sections left out of the table, because their rows would be repetitive. */
  private static final Set<String> OF_STORES =
      Set.of("etcd", "etcd3", "consul", "zookeeper", "exhibitor", "kubernetes", "raft", "citus");

  @Test
  void everyVariableIsInTheManual() throws IOException {
    var rows = new LinkedHashMap<String, StringJoiner>();
    var irregular = new ArrayList<String>();
    for (var variable : KnownVariables.byName().values()) {
      if (OF_STORES.contains(variable.keys().getFirst())) {
        continue;
      }
      var key = variable.keys().getLast();
      if (variable.name().endsWith("_" + key.toUpperCase(Locale.ROOT))) {
        rows.computeIfAbsent(rowStart(variable), it -> new StringJoiner(", ", it, " |\n"))
            .add("`%s`%s".formatted(key, format(variable.form())));
      } else {
        irregular.add("`%s`".formatted(variable.name()));
      }
    }
    var expected = rows.values().stream().map(StringJoiner::toString).collect(Collectors.joining());
    var page = Files.readString(PAGE);
    if (System.getProperty("keys.update") != null) {
      Files.writeString(PAGE, ROWS.matcher(page).replaceFirst(expected.replace("$", "\\$")));
      page = Files.readString(PAGE);
    }

    assertThat(page).contains(expected).contains(irregular);
  }

  /** The cells that the variables of one section share. */
  private static String rowStart(Variable variable) {
    var keys = variable.keys();
    var prefix = variable.name().substring(0, variable.name().length() - keys.getLast().length());
    var section = String.join(".", keys.subList(0, keys.size() - 1));
    return "| `%s` | %s | "
        .formatted(prefix, section.isEmpty() ? "top level" : "`" + section + "`");
  }

  private static String format(Variable.Form form) {
    return form == Variable.Form.TEXT
        ? ""
        : " (%s)".formatted(form.name().toLowerCase(Locale.ROOT));
  }
}
