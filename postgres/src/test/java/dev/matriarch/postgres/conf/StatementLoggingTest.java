package dev.matriarch.postgres.conf;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.ProfileQuery;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class StatementLoggingTest {
  private static final String NAME = "log_min_error_statement";

  @Test
  void aFailedStatementIsLoggedOnlyIfTheOperatorAsksForIt() throws Exception {
    try (var host = new TestHost("a")) {
      var plain = host.dynamic();
      assertThat(host.postgres.initialise(plain, () -> HostClock.bootMillis() + 600_000, _ -> {}))
          .isInstanceOf(Outcome.Done.class);
      var log = host.postgres.resources().guardian().serverLog();

      assertThat(applied(host)).isEqualTo("panic");
      assertThatThrownBy(() -> host.execute("ALTER ROLE missing PASSWORD 'hunter2'"))
          .hasMessageContaining("does not exist");
      TestHost.eventually("the error", () -> Files.readString(log).contains("does not exist"));
      assertThat(log).content().doesNotContain("hunter2");
      assertThat(new ProfileQuery(host.postgres).read(plain).exempt())
          .as("a member with an older agent has another value")
          .contains(NAME);

      Files.writeString(host.dataDir().resolve("own.conf"), NAME + " = fatal\n");
      Files.writeString(
          host.dataDir().resolve(ConfLocation.BASE),
          "include 'own.conf'\n",
          StandardOpenOption.APPEND);
      assertThat(host.postgres.configure(plain, RestoreLimit.NONE))
          .isInstanceOf(Outcome.Done.class);
      assertThat(applied(host)).isEqualTo("fatal");

      var verbose =
          DynamicSettingsReader.read(
                  Map.of("postgresql", Map.of("parameters", Map.of(NAME, "error"))))
              .settings();
      assertThat(host.postgres.configure(verbose, RestoreLimit.NONE))
          .isInstanceOf(Outcome.Done.class);
      assertThat(applied(host)).isEqualTo("error");
    }
  }

  private static String applied(TestHost host) throws Exception {
    return host.query(
        "SELECT setting FROM pg_file_settings WHERE applied AND name = '%s'".formatted(NAME));
  }
}
