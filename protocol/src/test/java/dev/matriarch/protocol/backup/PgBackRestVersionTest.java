package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.settings.BackupSettings;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PgBackRestVersionTest {
  @ParameterizedTest
  @CsvSource({
    "pgBackRest 2.32,      abc, 13, '',                         2.33",
    "pgBackRest 2.33,      abc, 13, '',                         ''",
    "pgBackRest 2.45,      abc, 16, '',                         2.46",
    "pgBackRest 2.45,      abc, 16, pg-version-force=15,        ''",
    "pgBackRest 2.53,      abc, 17, '',                         2.53.1",
    "pgBackRest 2.57.0,    a.c, 18, '',                         2.58",
    "pgBackRest 2.57.0,    a.c, 18, repo1-storage-verify-tls=n, ''",
    "pgBackRest 2.59.1,    abc, 19, '',                         2.59.2",
    "pgBackRest 2.59.2,    abc, 19, '',                         ''",
    "pgBackRest 2.58.0dev, a.c, 18, '',                         ''"
  })
  void aRefusalNamesTheVersionThatIsNeeded(
      String output, String bucket, int major, String options, String needed) {
    var repository =
        new BackupSettings.Repository(
            "/", Optional.of(new BackupSettings.Bucket(bucket, "r", Optional.empty())), 2, false);

    var refusal =
        PgBackRestVersion.parse(output)
            .orElseThrow()
            .refusal(repository, Optional.of(major), options);

    assertThat(refusal.orElse("").replaceFirst(".* Install (\\S+) or later.*", "$1"))
        .isEqualTo(needed);
  }
}
