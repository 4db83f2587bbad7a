package dev.matriarch.routing.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Includes 1.21 to 1.23, which have the default 0, and which Debian does not package. */
class StatementIsolationTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # version | default | the operator's line     | the agent's setting               | named statements
          1.18.0 |     |                               | server_reset_query=DEALLOCATE ALL | false
          1.18.0 |     | pool_mode = session           | server_reset_query=DISCARD ALL    | false
          1.18.0 |     | server_reset_query_always = 1 | {}                                | false
          1.21.0 | 0   |                               | server_reset_query=DEALLOCATE ALL | false
          1.21.0 | 0   | max_prepared_statements = 50  | {server_reset_query=;,            | true
          1.22.1 | 0   |                               | =200, server_reset_query=;,       | true
          1.22.1 | 0   | max_prepared_statements = 50  | {server_reset_query=;,            | true
          1.22.1 | 0   | server_reset_query_always = 1 | {max_prepared_statements=200}     | false
          1.24.1 | 200 |                               | {server_reset_query=;,            | true
          1.24.1 | 200 | server_reset_query_always = 0 | {}                                | true
          1.24.1 | 200 | pool_mode = session           | {}                                | true
          1.24.1 | 200 | max_prepared_statements = 0   | server_reset_query_always=1       | false
          """)
  void statementsAreTrackedOrElseDropped(
      String version,
      @Nullable String byDefault,
      @Nullable String line,
      String setting,
      boolean keeps) {
    var own =
        OperatorFile.parse(
            List.of("[pgbouncer]", "pool_mode = transaction", Optional.ofNullable(line).orElse("")),
            new LoginFiles(Path.of("/nonexistent")));

    var isolation = StatementIsolation.of(version, Optional.ofNullable(byDefault), own, List.of());

    assertThat(isolation.required().toString()).contains(setting);
    var config = new HashMap<String, String>();
    Optional.ofNullable(byDefault).ifPresent(it -> config.put("max_prepared_statements", it));
    config.putAll(own.settings());
    config.putAll(isolation.required());
    assertThat(StatementIsolation.keepsStatements(config)).isEqualTo(keeps);
  }
}
