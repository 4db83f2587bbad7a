package dev.matriarch.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.ChildJvm;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code edit-config} says about a new bucket; pgBackRest fails before it connects. */
@Tag("archive")
class RepositoryTrialTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          2.45   | a.b.c | ''                          | 2.45 rejects the bucket a.b.c, because its name has a dot. Install 2.58
          newest | a.b.c | ''                          | requires option: repo1-s3-key-secret
          2.33   | abc   | repo1-s3-key-type=sesame    | for 'repo1-s3-key-type' option
          2.45   | abc   | repo1-s3-key=sesame         | option 'repo1-s3-key' cannot be set multiple times
          newest | abc   | repo1-s3-key-type=sesame    | for 'repo1-s3-key-type' option
          """)
  void theReasonIsGivenWithoutASecret(String version, String bucket, String option, String reason)
      throws IOException {
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.writeString(
        folder.resolve("own.conf"), "[global]\nrepo1-s3-key=sesame\n" + option + "\n");
    var program = TestPrograms.unpacked("pgbackrest", version);
    var environment =
        Map.of(
            "PATH",
            program.getParent() + ":" + System.getenv("PATH"),
            "PGBACKREST_CONFIG_INCLUDE_PATH",
            folder.toString());

    var printed = ChildJvm.run(Change.class, environment, List.of(bucket));

    assertThat(printed.lines().toList().getLast()).contains(reason).doesNotContain("sesame");
  }

  static final class Change {
    private Change() {}

    static void main(String[] arguments) throws IOException {
      var before = Map.of("stanza", "main", "repository", "/backup");
      var after =
          Map.of(
              "stanza", "main", "repository", "s3://" + arguments[0], "s3_endpoint", "127.0.0.1:1");
      try (var host = new TestHost("a")) {
        var refusal =
            new RepositoryTrial(host.postgres)
                .refusal(
                    DynamicSettingsReader.read(Map.of("backup", before)).settings(),
                    DynamicSettingsReader.read(Map.of("backup", after)).settings());
        System.out.println(refusal.orElse("accepted"));
      }
    }
  }
}
