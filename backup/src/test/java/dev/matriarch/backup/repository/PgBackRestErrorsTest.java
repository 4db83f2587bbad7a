package dev.matriarch.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.ChildJvm;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.os.PgCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The configuration has a colon instead of an equals sign before the passphrase. */
@Tag("postgres")
class PgBackRestErrorsTest {
  @TempDir private Path folder;
  private Map<String, String> environment;

  static final class Info {
    private Info() {}

    static void main() throws IOException {
      try (var host = new TestHost("a")) {
        var _ = new PgBackRest(host.postgres, "main").info();
      } catch (PgBackRest.Failure e) {
        System.out.println("published: " + e.getMessage());
      }
    }
  }

  @BeforeEach
  void configure() throws IOException {
    assertThat(folder.toFile().setExecutable(true, false)).isTrue();
    var file = Files.writeString(folder.resolve("conf"), "[global]\nrepo1-cipher-pass: sesame\n");
    environment = Map.of("PGBACKREST_CONFIG", file.toString());
  }

  @Test
  void onlyTheStatusAndItsMeaningArePublished() {
    assertThat(ChildJvm.run(Info.class, environment, List.of()))
        .doesNotContain("sesame")
        .endsWith("status 29 (a file has invalid syntax). See the agent's log on a");
  }

  @Test
  void theFailureOfAScriptNamesTheLineWithoutQuotingIt() {
    var script = new PgCommand(Optional.empty(), List.of("pgbackrest", "info"), environment);

    assertThat(script.runToSuccess(TestHost.PATIENCE).toString())
        .contains("at line 2")
        .doesNotContain("sesame");
  }
}
