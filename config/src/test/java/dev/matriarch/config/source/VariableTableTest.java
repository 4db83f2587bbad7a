package dev.matriarch.config.source;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Checks the manual's table of environment variables. {@code -Dkeys.update} regenerates it. */
class VariableTableTest {
  private static final Path PAGE = Path.of("../docs/reference/environment-variables.md");
  private static final Pattern ROWS = Pattern.compile("(?:\\| `PATRONI_\\w+` \\| `.*\n)+");

  /** Sections left out of the table, because their rows would be repetitive. */
  private static final Set<String> OF_STORES =
      Set.of("etcd", "etcd3", "consul", "zookeeper", "exhibitor", "kubernetes", "raft", "citus");

  @Test
  void everyVariableIsInTheManual() throws IOException {
    var expected =
        KnownVariables.byName().values().stream()
            .filter(it -> !OF_STORES.contains(it.keys().getFirst()))
            .map(it -> "| `%s` | `%s`%s |\n".formatted(it.name(), it.path(), format(it.form())))
            .collect(Collectors.joining());
    var page = Files.readString(PAGE);
    if (System.getProperty("keys.update") != null) {
      Files.writeString(PAGE, ROWS.matcher(page).replaceFirst(expected.replace("$", "\\$")));
      page = Files.readString(PAGE);
    }

    assertThat(page).contains(expected);
  }

  private static String format(Variable.Form form) {
    return form == Variable.Form.TEXT
        ? ""
        : " (%s)".formatted(form.name().toLowerCase(Locale.ROOT));
  }
}
